package main

import (
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/urfave/cli/v2"
)

func agentCommand() *cli.Command {
	return &cli.Command{
		Name:  "agent",
		Usage: "run a node: the daemon",
		Description: "Every flag has an environment variable, SKERRY_ and its name in capitals with _ for -, and a\n" +
			"key of its name in the TOML file that --config names. A flag goes before the environment, and\n" +
			"the environment before the file. skerry.toml in the sources shows all keys.",
		Flags:  agentFlags(),
		Action: agent,
	}
}

func agent(c *cli.Context) error {
	if _, err := operands(c); err != nil {
		return err
	}
	if err := readConfigFile(c, c.String("config")); err != nil {
		return err
	}
	s, err := agentSettings(c)
	if err != nil {
		return err
	}
	if s.dev && !s.devUnsafe {
		if err := s.requireLoopback(); err != nil {
			return err
		}
	}
	// Without this Go ends the process when nobody reads its log any more. signal.Ignore would
	// pass on to the programs that it starts.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	if err := runAgent(c.Context, s, c.App.ErrWriter); err != nil {
		return fmt.Errorf("agent: %w", err)
	}
	return nil
}
