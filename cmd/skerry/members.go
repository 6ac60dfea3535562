package main

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/urfave/cli/v2"

	"skerry/api"
	"skerry/cluster"
)

func membersCommand() *cli.Command {
	return &cli.Command{
		Name:   "members",
		Usage:  "list the site's nodes and how each of them does, or change them",
		Action: asks(members),
		Subcommands: []*cli.Command{
			{
				Name: "remove", Usage: "take a node out of its site for good, also one that is gone", ArgsUsage: "NODE",
				Description: "It asks first. A node that is up says that it was removed, and comes back by skerry join.\n" +
					"With --stolen all that was on its disk is replaced where it can be: the keys of the site, the\n" +
					"recovery key, and all tokens, yours too. It says what is left to do.",
				Flags: []cli.Flag{yesFlag(), &cli.BoolFlag{Name: "stolen", Usage: "somebody may read its disk: nothing that is on it is to count any more"}}, Action: asks(membersRemove, "NODE"),
			},
			{
				Name: "demote", Usage: "have a node vote no more; it goes on to take readings", ArgsUsage: "NODE",
				Description: "At most five nodes vote, an odd number of them, and the leader chooses which. This holds until\n" +
					"the node is promoted or removed.",
				Action: asks(func(ctx context.Context, c *call) (any, func(*table), error) {
					return api.Vote{}, says("%s is to have no vote, until skerry members promote %[1]s", c.names[0]), c.node.SetVote(ctx, c.names[0], false)
				}, "NODE"),
			},
			{
				Name: "promote", Usage: "let a node vote that was demoted", ArgsUsage: "NODE",
				Action: asks(membersPromote, "NODE"),
			},
		},
	}
}

func membersRemove(ctx context.Context, c *call) (any, func(*table), error) {
	name := c.names[0]
	list, err := c.node.Members(ctx)
	if err != nil {
		return nil, nil, err
	}
	stolen := c.Bool("stolen")
	what := name + " would be removed from the site for good" + goOn(name, list)
	done := name + " is removed, and the keys and tokens that it knew count no more."
	if stolen && !slices.ContainsFunc(list, func(m cluster.Member) bool { return m.Name == name }) {
		// It was removed before, or its name is mistyped: then the thief gets the new keys too.
		what = name + " is no member, so no gateway would be removed, and all in skerry members would get the new keys"
		done = "Keys and tokens are replaced, but no gateway was removed: " + name + " is no member. If skerry members shows the stolen one, do this again with that name."
	}
	if stolen {
		what += "; all operators would have to log in again"
	}
	if err := confirm(c.Context, what); err != nil {
		return nil, nil, err
	}
	removed, err := c.node.RemoveMember(ctx, name, stolen)
	if !stolen {
		return removed, says("%s is removed", name), err
	}
	return removed, func(t *table) {
		t.line(done)
		recoveryRows(t, removed.Recovery)
		t.line("Keep the old one for the files that were made before. Still to do:")
		t.line("")
		t.line("- log in again: sudo skerry token create --role admin on a gateway, skerry login where you work")
		if removed.Exposed > 0 {
			t.line(fmt.Sprintf("- %d devices have keys that were on its disk, and are taken until they are replaced: skerry device key DEVICE --overlap 0", removed.Exposed))
		}
		t.line("- whoever had it may have let in others: remove gateways in skerry members that you do not know, with --stolen too")
		t.line("- what its skerry.toml names: the password of the bucket, those of cameras, the webhook, its own certificates")
		t.line("- delete the site's old certificate from browsers and phones that trust it")
		t.line("- last, skerry snapshot save: restoring an older file brings the stolen keys back")
	}, err
}

func membersPromote(ctx context.Context, c *call) (any, func(*table), error) {
	name := c.names[0]
	if err := c.node.SetVote(ctx, name, true); err != nil {
		return nil, nil, err
	}
	return api.Vote{Vote: true}, says("%s may vote. It does as soon as there is a place: of an odd number of nodes, five at most, and with all data", name), nil
}

func leadCommand() *cli.Command {
	return &cli.Command{
		Name: "lead", Usage: "have another node lead",
		Subcommands: []*cli.Command{{
			Name: "transfer", Usage: "give the lead to a node, or to any other", ArgsUsage: "[NODE]",
			Description: "It returns when that node leads, or says why it does not.",
			Action: asks(func(ctx context.Context, c *call) (any, func(*table), error) {
				to := ""
				if len(c.names) > 0 {
					to = c.names[0]
				}
				leader, err := c.node.TransferLead(ctx, to)
				return api.Lead{To: leader}, says("%s leads", leader), err
			}, "[NODE]"),
		}},
	}
}

func members(ctx context.Context, c *call) (any, func(*table), error) {
	raw, err := c.node.Raw(ctx, "/v1/members")
	if err != nil {
		return nil, nil, err
	}
	var list struct {
		Members []api.Member `json:"members"`
	}
	if err := json.Unmarshal(raw, &list); err != nil {
		return nil, nil, fmt.Errorf("members: %w", err)
	}
	meet(ctx, c)
	return raw, func(t *table) {
		t.row("NAME", "ADDRESS", "ROLE", "HEALTH", "BEHIND", "VERSION", "DISK", "CLOCK", "UP")
		for i := range list.Members {
			m := &list.Members[i]
			behind, version, clock := "-", "-", "-"
			if r := m.Report; r != nil {
				behind, version, clock = fmt.Sprintf("%d entries", m.Behind), r.Version, r.Clock
			}
			t.row(m.Name, m.Address, m.Role, m.Health, behind, version, diskText(m.Report), clock, upText(m.Report))
		}
	}, nil
}

func yesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}
