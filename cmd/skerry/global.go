package main

import (
	"cmp"
	"context"
	"os"
	"strings"

	"github.com/urfave/cli/v2"

	"skerry/api"
	"skerry/cmd/skerry/client"
)

// Where commands find a node when nothing is said.
const (
	defaultAddr = "https://127.0.0.1:7480"
	// localSocket is that of a node on this machine, in the data directory of the service.
	localSocket = "/var/lib/skerry/" + api.SocketName
	defaultTo   = "coap://127.0.0.1"
)

// globalFlags are taken by every command, before and after its words.
func globalFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "addr", Category: "Global", EnvVars: []string{"SKERRY_ADDR"}, Usage: "name, address or HTTPS `URL` of a node, http:// where it runs with --dev, or unix:/path of its socket; or several with commas between them: where one does not answer the next is asked (default: this machine's node for root, else the gateways of skerry login, else " + defaultAddr + ")"},
		&cli.StringFlag{Name: "token", Category: "Global", EnvVars: []string{"SKERRY_TOKEN"}, Usage: "`TOKEN` that says who asks, and which site is to answer (default: that of skerry login)"},
		&cli.StringFlag{Name: "token-file", Category: "Global", EnvVars: []string{"SKERRY_TOKEN_FILE"}, Usage: "`FILE` with the token"},
		&cli.StringFlag{Name: "ca", Category: "Global", EnvVars: []string{"SKERRY_CA"}, Usage: "PEM `FILE` of the authority that signed the node's certificate, where that is not the site"},
		&cli.StringFlag{Name: "o", Category: "Global", EnvVars: []string{"SKERRY_OUTPUT"}, Usage: "`FORMAT` of what is printed: table or json, and what else the command names"},
	}
}

// toFlag is taken by the commands that speak CoAP. Elsewhere --to is the end of
// a time range.
func toFlag() cli.Flag {
	return &cli.StringFlag{Name: "to", EnvVars: []string{"SKERRY_TO"}, Usage: "CoAP `URL` of a node, or several with commas between them (default: " + defaultTo + ")"}
}

// firstAddr is the first of the addresses that are asked.
func firstAddr(c *cli.Context) string {
	cfg, err := clientConfig(c)
	if err != nil {
		return defaultAddr
	}
	first, _, _ := strings.Cut(cfg.Addr, ",")
	return strings.TrimSpace(first)
}

// connect makes the HTTP client that the global flags describe.
func connect(c *cli.Context) (*client.Client, error) {
	cfg, err := clientConfig(c)
	if err != nil {
		return nil, err
	}
	cl, err := client.New(cfg)
	if err != nil {
		return nil, usageError{err}
	}
	return cl, nil
}

// clientConfig is what the global flags say of the node and of who asks. What they leave out
// is as skerry login noted it.
func clientConfig(c *cli.Context) (client.Config, error) {
	token, err := givenToken(c)
	if err != nil {
		return client.Config{}, err
	}
	cfg := client.Config{Addr: gatewayURLs(c.String("addr")), Token: token, CAFile: c.String("ca")}
	if token != "" || cfg.CAFile != "" {
		cfg.Addr = cmp.Or(cfg.Addr, gatewaysFor(token), defaultAddr)
		return cfg, nil
	}
	login, err := readLogin()
	if err != nil {
		return cfg, err
	}
	cfg.Token = login.Token
	switch {
	case cfg.Addr != "":
	case isOpen(c.Context, localSocket):
		cfg.Addr = "unix:" + localSocket
	case len(login.Gateways) > 0:
		cfg.Addr = strings.Join(login.Gateways, ",")
	default:
		cfg.Addr, cfg.PlainToo = defaultAddr, true
	}
	return cfg, nil
}

// givenToken is the token that the flags give, "" for none.
func givenToken(c *cli.Context) (string, error) {
	token, file := c.String("token"), c.String("token-file")
	if file == "" || token != "" {
		if file != "" {
			return "", usagef("--token and --token-file are both given: give one")
		}
		return token, nil
	}
	b, err := os.ReadFile(file)
	if err != nil {
		return "", usageError{err}
	}
	return strings.TrimSpace(string(b)), nil
}

// isOpen tells that a node serves a socket, and that this user may open it.
func isOpen(ctx context.Context, socket string) bool {
	conn, err := api.DialLocal(ctx, socket)
	if err != nil {
		return false
	}
	_ = conn.Close() // nothing was sent
	return true
}
