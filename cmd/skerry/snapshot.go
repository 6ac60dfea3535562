package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/urfave/cli/v2"

	"skerry/cluster/archive"
	"skerry/cluster/pki"
	"skerry/cluster/sitefile"
)

func snapshotCommand() *cli.Command {
	return &cli.Command{
		Name:  "snapshot",
		Usage: "save a whole site into a file, look into one, make a new site of one",
		Subcommands: []*cli.Command{
			{
				Name: "save", Usage: "write the whole site, as it is now, into a new file", ArgsUsage: "FILE",
				Description: "Any running node writes it; the site goes on meanwhile. The file appears when it is\n" +
					"complete and was checked. Where the site has no leader the file has what the asked node\nhas, and says how old that is.",
				Action: asks(snapshotSave, "FILE"),
			},
			{
				Name: "key", Usage: "make a new recovery key, where the old one was lost or seen",
				Description: "Snapshot files from then on are sealed for it. Those that were made before need the old one.",
				Action:      asks(snapshotKey),
			},
			{
				Name: "inspect", Usage: "check a snapshot file and say what is in it; needs no node", ArgsUsage: "FILE",
				Flags:  []cli.Flag{keyFileFlag()},
				Action: snapshotInspect,
			},
			{
				Name: "restore", Usage: "make a data directory of a snapshot file; needs no node", ArgsUsage: "FILE",
				Description: "Start the node on it: it is the founder of the restored site, and other nodes join it with\n" +
					"empty directories (skerry join). The history is a new one: stop all nodes of the old one for good first.",
				Flags: []cli.Flag{
					keyFileFlag(),
					&cli.StringFlag{Name: "data", EnvVars: []string{"SKERRY_DATA"}, Value: defaultData, Usage: "`DIR` to make"},
					&cli.StringFlag{Name: "name", EnvVars: []string{"SKERRY_NAME"}, Usage: "`NAME` of the node (default: the machine's)"},
					&cli.StringFlag{Name: "site", EnvVars: []string{"SKERRY_SITE"}, Usage: "`NAME` of the site that the file must be of (default: any)"},
				},
				Action: snapshotRestore,
			},
		},
	}
}

// keyFileFlag is for files of a secured site.
func keyFileFlag() cli.Flag {
	return &cli.StringFlag{Name: "key-file", Usage: "`FILE` with the site's recovery key, for a sealed file (default: it is asked for)"}
}

func snapshotSave(ctx context.Context, c *call) (any, func(*table), error) {
	name := c.names[0]
	if _, err := os.Stat(name); !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, fmt.Errorf("%s is there already: name another file, or remove it", name)
	}
	var m archive.Summary
	var size int64
	var sealed bool
	err := newFile(name, 0o600, func(f *os.File) error {
		var err error
		if m, err = c.node.Snapshot(ctx, f); err != nil {
			return err
		}
		size, err = f.Seek(0, io.SeekEnd)
		if sealed = sitefile.IsSealed(f); err == nil && !sealed {
			m, err = sitefile.Inspect(f, size)
		}
		return err
	})
	answer, rows := snapshotRows(name, size, sealed, m)
	return answer, rows, err
}

func snapshotKey(ctx context.Context, c *call) (any, func(*table), error) {
	made, err := c.node.NewRecoveryKey(ctx)
	return made, func(t *table) { recoveryRows(t, made.Key) }, err
}

// recoveryRows show a recovery key, which nobody can ask for again.
func recoveryRows(t *table, key string) {
	t.line("Write this recovery key down, it is shown once:")
	t.line("")
	t.line("    " + key)
	t.line("")
}

func snapshotInspect(c *cli.Context) error {
	return readSnapshot(c, sitefile.Inspect)
}

func snapshotRestore(c *cli.Context) error {
	err := readSnapshot(c, func(f io.ReaderAt, size int64) (archive.Summary, error) {
		return sitefile.Restore(f, size, sitefile.RestoreConfig{Dir: c.String("data"), Name: cmp.Or(c.String("name"), hostName()), Site: c.String("site")})
	})
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(c.App.ErrWriter, "the site is restored into %s: start skerry agent on it, then have the other gateways join with empty folders\n"+
		"its keys and tokens are those of the file: revoke again what you revoked since; if a gateway was stolen, run skerry members remove NAME --stolen, even if you did before\n", c.String("data"))
	return err
}

// readSnapshot opens the snapshot file and shows what read found in it.
func readSnapshot(c *cli.Context, read func(f io.ReaderAt, size int64) (archive.Summary, error)) error {
	names, err := operands(c, "FILE")
	if err != nil {
		return err
	}
	name := names[0]
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	var inside io.ReaderAt = f
	length, sealed := size, sitefile.IsSealed(f)
	if sealed {
		key, err := recoveryKey(c)
		if err != nil {
			return err
		}
		if inside, length, err = sitefile.Unseal(f, size, key); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	m, err := read(inside, length)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	answer, rows := snapshotRows(name, size, sealed, m)
	return show(c, answer, rows)
}

// recoveryKey is that of --key-file, or what is typed at the terminal.
func recoveryKey(c *cli.Context) (key pki.RecoveryKey, err error) {
	var text string
	switch name := c.String("key-file"); {
	case name != "":
		b, err := os.ReadFile(name)
		if err != nil {
			return key, err
		}
		text = string(b)
	case !isTerminal(c.App.Reader):
		return key, usagef("the snapshot file is sealed: name a file with the site's recovery key, --key-file FILE")
	default:
		if _, err := fmt.Fprint(c.App.ErrWriter, "The file is sealed. Recovery key: "); err != nil {
			return key, err
		}
		if text, err = bufio.NewReader(c.App.Reader).ReadString('\n'); err != nil {
			return key, err
		}
	}
	return pki.ParseRecoveryKey(text)
}

func snapshotRows(name string, size int64, sealed bool, m archive.Summary) (any, func(*table)) {
	answer := struct {
		File   string `json:"file"`
		Bytes  int64  `json:"bytes"`
		Sealed bool   `json:"sealed"`
		archive.Summary
	}{name, size, sealed, m}
	state := "whole"
	if sealed {
		state = "whole, sealed for the recovery key"
	}
	return answer, func(t *table) {
		t.row("file", fmt.Sprintf("%s, %d bytes, %s", name, size, state))
		t.row("site", fmt.Sprintf("%s, incarnation %d, lineage %s", m.Site, m.Incarnation, m.Lineage))
		t.row("written", fmt.Sprintf("%s by node %s, version %s", m.Created, m.Node, m.Version))
		t.row("data", dataAge(&m))
		t.row("readings", fmt.Sprintf("%d to %d, %d gaps", m.FirstSeq, m.LastSeq, m.Gaps))
		t.row("frames", fmt.Sprintf("up to %d, %d of them open", m.LastFrame, m.OpenFrames))
		t.row("series", m.Series)
		t.row("devices", fmt.Sprintf("%d registered", m.Devices))
		t.row("cuts", m.Cuts)
		t.row("digest", m.Digest)
		t.row("level", m.Level)
	}
}

// dataAge says how old the newest of a file is, and whether there may be newer elsewhere.
func dataAge(m *archive.Summary) string {
	age := "of a time that no clock knew"
	if m.AsOf != "" {
		age = "as of " + m.AsOf
	}
	if m.Leaderless {
		age += "; the site had no leader, so other gateways may have newer readings"
	}
	return age
}
