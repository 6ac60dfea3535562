package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"skerry/api"
	"skerry/fsm"
)

func tokenCommand() *cli.Command {
	return &cli.Command{
		Name: "token", Usage: "say who may ask the site, and what for",
		Subcommands: []*cli.Command{
			{
				Name: "create", Usage: "make a token and show it, this once",
				Description: "Somebody types it within an hour: at a new gateway (role gateway, skerry join), or where he works\n" +
					"(skerry login). A viewer reads. An operator also posts readings, and changes devices and tasks.\n" +
					"An admin also changes who is in the site and what is kept, and erases.",
				Flags: []cli.Flag{
					&cli.StringFlag{Name: "role", Usage: "`ROLE`: gateway, viewer, operator or admin"},
					&cli.UintFlag{Name: "uses", DefaultText: "8 gateways, 1 of the others", Usage: "`N` gateways or people may use it"},
					&cli.StringFlag{Name: "name", Usage: "`WHO` it is for, as skerry/changes names them (default: who logs in says it)"},
					&cli.BoolFlag{Name: "lasting", Usage: "for a program, such as Prometheus: nobody logs in, and it counts until it is removed"},
				},
				Action: asks(tokenCreate),
			},
			{
				Name: "ls", Usage: "list the site's tokens, without their secrets",
				Action: asks(tokenList),
			},
			{
				Name: "rm", Usage: "remove a token, or all of a person: who has it is let in no more", ArgsUsage: "ID or NAME",
				Description: "A login is a token of its own. NAME takes all tokens that skerry token ls shows for it, and so\n" +
					"leaves no login behind.",
				Action: asks(tokenRemove, "ID"),
			},
		},
	}
}

func tokenCreate(ctx context.Context, c *call) (any, func(*table), error) {
	wish := api.TokenWish{Name: c.String("name"), Uses: uint32(min(c.Uint("uses"), fsm.MaxTokenUses+1)), Lasting: c.Bool("lasting")}
	if err := wish.Role.UnmarshalText([]byte(c.String("role"))); err != nil {
		return nil, nil, usagef("--role: %w", err)
	}
	if wish.Lasting && (wish.Name == "" || wish.Uses != 0 || wish.Role == fsm.Gateway) {
		return nil, nil, usagef("--lasting goes with --name, without --uses, and for other roles than gateway")
	}
	made, err := c.node.CreateToken(ctx, wish)
	if err != nil {
		return nil, nil, err
	}
	gateway := made.Node
	if members, err := c.node.Members(ctx); err == nil { // else its name has to do
		gateway = knownAs(ctx, gateway, members)
	}
	return made, func(t *table) {
		t.row("token", made.Token+"   (shown this once)")
		switch {
		case wish.Lasting:
			t.row("use it", "on the page, as Authorization: Bearer TOKEN, or with --token-file")
		case wish.Role == fsm.Gateway:
			t.row("use it", fmt.Sprintf("within an hour, on each new gateway: sudo skerry join %s TOKEN", gateway))
		default:
			t.row("use it", fmt.Sprintf("within an hour: skerry login %s TOKEN", gateway))
		}
	}, nil
}

func tokenRemove(ctx context.Context, c *call) (any, func(*table), error) {
	list, err := c.node.Tokens(ctx)
	if err != nil {
		return nil, nil, err
	}
	ids := []string{c.names[0]}
	if !slices.ContainsFunc(list, func(k api.Token) bool { return k.ID == ids[0] }) {
		ids = nil
		for i := range list {
			if list[i].Name == c.names[0] {
				ids = append(ids, list[i].ID)
			}
		}
	}
	if ids == nil {
		return nil, nil, fmt.Errorf("no token has the ID or the name %q: see skerry token ls", c.names[0])
	}
	for _, id := range ids {
		if err := c.node.RemoveToken(ctx, id); err != nil {
			return nil, nil, err
		}
	}
	return map[string][]string{"removed": ids}, func(t *table) {
		for _, id := range ids {
			t.line("token " + id + " is removed")
		}
	}, nil
}

func tokenList(ctx context.Context, c *call) (any, func(*table), error) {
	list, err := c.node.Tokens(ctx)
	return map[string][]api.Token{"tokens": list}, func(t *table) {
		t.row("ID", "ROLE", "NAME", "CREATED", "USED", "EXPIRES")
		for i := range list {
			k := &list[i]
			used, expires := "-", "never"
			if k.Uses > 0 {
				used = fmt.Sprintf("%d of %d", k.Used, k.Uses)
			}
			if k.ExpiresIn != nil {
				expires = "in " + (time.Duration(*k.ExpiresIn) * time.Second).String()
				if *k.ExpiresIn == 0 {
					expires = "has expired"
				}
			}
			t.row(k.ID, k.Role, k.Name, k.Created.String(), used, expires)
		}
	}, err
}
