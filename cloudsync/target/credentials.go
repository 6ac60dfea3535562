package target

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"
)

// roleTime bounds the search for the role of a machine in AWS: elsewhere nobody
// answers there.
const roleTime = 5 * time.Second

// keyring finds credentials where the tools of AWS have them: in the environment,
// in a file, with the role of the machine. It looks anew for each request, so new
// keys count at once.
type keyring struct {
	file string // with the credentials, "" for the usual places
	role aws.CredentialsProvider

	mu      sync.Mutex
	command string // the program of process; guarded by mu, as the next
	process aws.CredentialsProvider
}

func newKeyring(file string) *keyring {
	return &keyring{file: file, role: aws.NewCredentialsCache(ec2rolecreds.New())}
}

// Retrieve is aws.CredentialsProvider's. Its errors are ErrRefused.
func (k *keyring) Retrieve(ctx context.Context) (aws.Credentials, error) {
	c, err := k.find(ctx)
	if err != nil && ctx.Err() == nil {
		err = fmt.Errorf("%w, as it gets no credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or write credentials=FILE in the cloud URL: %w", ErrRefused, err)
	}
	return c, err
}

func (k *keyring) find(ctx context.Context) (aws.Credentials, error) {
	if key, secret := os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_SECRET_ACCESS_KEY"); k.file == "" && key != "" && secret != "" {
		return aws.Credentials{AccessKeyID: key, SecretAccessKey: secret, SessionToken: os.Getenv("AWS_SESSION_TOKEN")}, nil
	}
	home, _ := os.UserHomeDir() // services have none
	path := cmp.Or(k.file, os.Getenv("AWS_SHARED_CREDENTIALS_FILE"), filepath.Join(home, ".aws", "credentials"))
	profile := cmp.Or(os.Getenv("AWS_PROFILE"), "default")
	settings, err := readProfile(path, profile)
	switch {
	case err != nil && (k.file != "" || !errors.Is(err, fs.ErrNotExist)):
		return aws.Credentials{}, err
	case settings["aws_access_key_id"] != "" && settings["aws_secret_access_key"] != "":
		return aws.Credentials{
			AccessKeyID: unquoted(settings["aws_access_key_id"]), SecretAccessKey: unquoted(settings["aws_secret_access_key"]),
			SessionToken: unquoted(settings["aws_session_token"]),
		}, nil
	case settings["credential_process"] != "":
		return k.run(ctx, settings["credential_process"])
	case k.file != "":
		return aws.Credentials{}, fmt.Errorf("%s has no aws_access_key_id and aws_secret_access_key under [%s]", path, profile)
	}
	ctx, cancel := context.WithTimeout(ctx, roleTime)
	defer cancel()
	return k.role.Retrieve(ctx)
}

// run asks a program for credentials, once until they expire.
func (k *keyring) run(ctx context.Context, command string) (aws.Credentials, error) {
	k.mu.Lock()
	if k.command != command {
		k.command, k.process = command, aws.NewCredentialsCache(processcreds.NewProvider(command))
	}
	process := k.process
	k.mu.Unlock()
	c, err := process.Retrieve(ctx)
	if err != nil {
		// Its own error may have the output in it, and so the secret.
		err = errors.New("its credential_process gives none: run that by hand")
	}
	return c, err
}

// readProfile reads the settings below [profile] of a file as the tools of AWS
// write it.
func readProfile(path, profile string) (map[string]string, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	found, ours := map[string]string{}, false
	lines := bufio.NewScanner(f)
	for lines.Scan() {
		line := strings.TrimSpace(strings.TrimPrefix(lines.Text(), "\ufeff"))
		if strings.HasPrefix(line, "[") {
			ours = strings.Trim(line, "[] ") == profile
		} else if name, value, ok := strings.Cut(line, "="); ok && ours && line[0] != '#' && line[0] != ';' {
			found[strings.TrimSpace(name)] = strings.TrimSpace(value)
		}
	}
	return found, lines.Err()
}

// unquoted is a value without the quotes around it, which other programs that read the file allow.
func unquoted(value string) string {
	if last := len(value) - 1; last > 0 && value[0] == value[last] && (value[0] == '"' || value[0] == '\'') {
		return value[1:last]
	}
	return value
}
