package main

import (
	"io"

	"github.com/urfave/cli/v2"
)

// newApp is the command line: one file of this package for each command.
func newApp(stdout, stderr io.Writer) *cli.App {
	app := &cli.App{
		Name:            "skerry",
		Usage:           "makes a few edge gateways into one dependable store",
		UsageText:       "skerry COMMAND [flags] [operands]",
		Version:         version,
		Writer:          stdout,
		ErrWriter:       stderr,
		HideHelpCommand: true,
		Flags:           append(globalFlags(), toFlag()),
		Action:          noSuchCommand,
		OnUsageError:    badFlags,
		// An address of a camera may hold a comma.
		DisableSliceFlagSeparator: true,
		// main alone decides the exit code.
		ExitErrHandler: func(*cli.Context, error) {},
		Commands: []*cli.Command{
			demoCommand(),
			agentCommand(),
			initCommand(),
			joinCommand(),
			membersCommand(),
			leadCommand(),
			statusCommand(),
			loginCommand(),
			tokenCommand(),
			postCommand(),
			getCommand(),
			watchCommand(),
			exportCommand(),
			leaveCommand(),
			recoverCommand(),
			cloudCommand(),
			deviceCommand(),
			retentionCommand(),
			taskCommand(),
			snapshotCommand(),
			benchCommand(),
			doctorCommand(),
			versionCommand(),
		},
	}
	for _, c := range app.Commands {
		complete(c)
	}
	return app
}

// complete gives a command, or the commands of a group, what all of them share.
// Global flags are parsed by the command itself: arrange has moved them there.
func complete(c *cli.Command) {
	c.HideHelpCommand = true
	c.OnUsageError = badFlags
	if c.Name == "ls" {
		c.Aliases = []string{"list"}
	}
	// The agent asks nobody: it would seem that --addr is where it listens, and that --token has it join.
	if c.Name != "agent" && (len(c.Subcommands) == 0 || c.Action != nil) {
		c.Flags = append(c.Flags, globalFlags()...)
	}
	if len(c.Subcommands) > 0 && c.Action == nil {
		c.Action = noSuchCommand
	}
	for _, sub := range c.Subcommands {
		complete(sub)
	}
}
