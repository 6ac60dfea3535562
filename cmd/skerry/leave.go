package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"skerry/cluster"
	"skerry/cmd/skerry/enroll"
)

func leaveCommand() *cli.Command {
	return &cli.Command{
		Name:  "leave",
		Usage: "take the asked node out of its site for good",
		Description: "It asks first. The others go on without the node that --addr names, and keep all readings. What it\n" +
			"held is set aside, and it waits for skerry join or skerry init; with --dev it stops, and its folder\n" +
			"is of no more use.",
		Flags:  []cli.Flag{yesFlag()},
		Action: asks(leave),
	}
}

func leave(ctx context.Context, c *call) (any, func(*table), error) {
	if c.node.Several() {
		return nil, nil, usagef("which node is to leave? Name that one alone with --addr")
	}
	s, err := c.node.Status(ctx)
	if err != nil {
		return nil, nil, err
	}
	members, err := c.node.Members(ctx)
	if err != nil {
		return nil, nil, err
	}
	if len(otherNodes(s.Node, members)) == 0 {
		return nil, nil, fmt.Errorf("%s is the site's last node, there is no other to keep the data: stop its process instead", s.Node)
	}
	what := fmt.Sprintf("%s would leave site %s for good", s.Node, s.Site)
	if err := confirm(c.Context, what+goOn(s.Node, members)); err != nil {
		return nil, nil, err
	}
	if err := c.node.Leave(ctx); err != nil {
		return nil, nil, err
	}
	// Until it has stopped, skerry join would be told that it is in a site.
	awaitAgent(ctx, c, func(state string, err error) bool { return err != nil || state == enroll.Empty })
	return map[string]string{"left": s.Node}, says("%s leaves site %s", s.Node, s.Site), nil
}

// goOn says who is left without a node, and how safe that is.
func goOn(without string, members []cluster.Member) string {
	rest := otherNodes(without, members)
	text := "; " + strings.Join(rest, " and ") + " would go on"
	if len(rest) < 3 {
		text += ", and none of them could fail without harm"
	}
	return text
}

// otherNodes are the nodes of the site beside the named one.
func otherNodes(name string, members []cluster.Member) []string {
	var list []string
	for _, m := range members {
		if m.Name != name && m.Role != "joining" {
			list = append(list, m.Name)
		}
	}
	return list
}
