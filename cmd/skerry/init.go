package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"skerry/api"
	"skerry/cluster"
	"skerry/cmd/skerry/client"
	"skerry/cmd/skerry/enroll"
	"skerry/fsm"
)

const (
	// startPatience is how long a gateway may take to start after it entered a site.
	startPatience = 2 * time.Minute
	startEvery    = 200 * time.Millisecond
	// agentPatience is how long an agent may take to open or close its socket.
	agentPatience = 3 * time.Second
)

func initCommand() *cli.Command {
	return &cli.Command{
		Name:  "init",
		Usage: "have the gateway on this machine begin a site",
		Description: "The agent is to run, with an empty data directory. What is printed is shown once: the\n" +
			"recovery key belongs on paper, away from the gateways. Without it nobody can open a\n" +
			"snapshot file of the site.",
		Flags:  []cli.Flag{&cli.StringFlag{Name: "site", Usage: "`NAME` of the site: lower-case letters, digits and '-'"}},
		Action: atHome(begin),
	}
}

func joinCommand() *cli.Command {
	return &cli.Command{
		Name:      "join",
		Usage:     "have the gateway on this machine join the site of another one",
		ArgsUsage: "GATEWAY TOKEN",
		Description: "GATEWAY is the name or the address of any gateway of the site, as gw-1 or 10.0.0.1. There\n" +
			"sudo skerry token create --role gateway makes a TOKEN. With --dev nodes join by --join.",
		Flags:  []cli.Flag{yesFlag()},
		Action: atHome(join, "GATEWAY", "TOKEN"),
	}
}

// atHome is asks for a command that is for the gateway of this machine alone: it goes through
// that one's socket, unless --addr names another socket.
func atHome(do func(ctx context.Context, c *call) (v any, rows func(*table), err error), names ...string) cli.ActionFunc {
	return func(c *cli.Context) error {
		switch addr := c.String("addr"); {
		case !c.IsSet("addr"):
			if err := c.Set("addr", "unix:"+defaultData+"/"+api.SocketName); err != nil {
				return err
			}
		case !strings.HasPrefix(addr, "unix:"):
			return usagef("skerry %sis for the gateway of the machine where it is typed: run it there, without --addr", commandWords(c))
		}
		return asks(do, names...)(c)
	}
}

// awaitAgent waits a moment until the agent's answer is as wanted. A script types the next
// command sooner than an agent starts.
func awaitAgent(ctx context.Context, c *call, wanted func(state string, err error) bool) {
	for end := time.Now().Add(agentPatience); time.Now().Before(end) && ctx.Err() == nil; {
		if s, err := c.node.Status(ctx); wanted(s.State, err) {
			return
		}
		_ = sleep(ctx, startEvery, nil) // an error is ctx's
	}
}

// listens tells awaitAgent that somebody is at the socket.
func listens(_ string, err error) bool { return !errors.Is(err, client.ErrNoNode) }

// notYet is nil where the agent of this machine is in no site.
func notYet(ctx context.Context, c *call) error {
	s, err := c.node.Status(ctx)
	switch {
	case errors.Is(err, client.ErrNoNode):
		return fmt.Errorf("%w on this machine: start skerry agent (as a service: sudo systemctl start skerry), and type this again", client.ErrNoNode)
	case err != nil:
		return err
	case s.State != enroll.Empty:
		return fmt.Errorf("%s is in site %s already, and nothing was changed: skerry token create --role gateway lets others join it, skerry leave takes this one out", s.Node, s.Site)
	}
	return nil
}

func begin(ctx context.Context, c *call) (any, func(*table), error) {
	site := c.String("site")
	if site == "" {
		return nil, nil, usagef("--site is missing: give the site a name, as skerry init --site plant-1")
	}
	awaitAgent(ctx, c, listens)
	if err := notYet(ctx, c); err != nil {
		return nil, nil, err
	}
	begun, err := c.node.Init(ctx, site)
	if err != nil {
		return nil, nil, err
	}
	json, _ := wantsJSON(c.Context)
	if !json { // at once: nobody can ask for it again
		if _, err := fmt.Fprintf(c.App.Writer, "%s begins on %s.\nWrite this recovery key down, it is shown once:\n\n    %s\n\n", begun.Site, begun.Name, begun.Recovery); err != nil {
			return nil, nil, err
		}
	}
	out := struct {
		enroll.Begun
		Gateway string `json:"gateway"`
		Token   string `json:"token"`
	}{Begun: begun}
	s, err := started(ctx, c)
	if err != nil {
		return out, nil, fmt.Errorf("the site has begun, and its first gateway is not ready: see skerry status; then skerry token create makes a token for further gateways: %w", err)
	}
	token, err := firstToken(ctx, c)
	if err != nil {
		return out, nil, fmt.Errorf("the site has begun, and has no token for further gateways yet: skerry token create makes one: %w", err)
	}
	members, err := c.node.Members(ctx)
	if err != nil {
		return out, nil, err
	}
	out.Gateway, out.Token = knownAs(ctx, s.Node, members), token.Token
	return out, func(t *table) {
		t.line("On each further gateway, within an hour:")
		t.line("")
		t.line("    sudo skerry join " + out.Gateway + " " + out.Token)
		t.line("")
		t.line("Until two more have joined, nothing protects the readings of this one.")
	}, nil
}

// firstToken is one for further gateways. The site has its key a moment after it has begun.
func firstToken(ctx context.Context, c *call) (token api.NewToken, err error) {
	for range 50 {
		if token, err = c.node.CreateToken(ctx, api.TokenWish{Role: fsm.Gateway}); err == nil || ctx.Err() != nil {
			break
		}
		_ = sleep(ctx, startEvery, nil) // an error is ctx's
	}
	return token, err
}

// started waits until the gateway serves.
func started(ctx context.Context, c *call) (s cluster.Status, err error) {
	ctx, cancel := context.WithTimeout(ctx, startPatience)
	defer cancel()
	for {
		if s, err = c.node.Status(ctx); err == nil && s.Ready {
			return s, nil
		}
		select {
		case <-ctx.Done():
			if err == nil {
				err = errors.New(s.Unready)
			}
			return s, err
		case <-time.After(startEvery):
		}
	}
}

// knownAs is how other machines find the gateway: by its name, where that means its address
// here too, else by the address.
func knownAs(ctx context.Context, name string, members []cluster.Member) string {
	i := slices.IndexFunc(members, func(m cluster.Member) bool { return m.Name == name })
	if i < 0 {
		return name
	}
	host, _, err := net.SplitHostPort(members[i].Address)
	if err != nil {
		return name
	}
	if found, err := net.DefaultResolver.LookupHost(ctx, name); err == nil && slices.Contains(found, host) {
		return name
	}
	return host
}

func join(ctx context.Context, c *call) (any, func(*table), error) {
	if _, err := typedToken(c.names); err != nil { // before anything is set aside
		return nil, nil, err
	}
	awaitAgent(ctx, c, listens)
	if err := vacated(ctx, c); err != nil {
		return nil, nil, err
	}
	joined, err := c.node.Join(ctx, strings.TrimSuffix(strings.TrimPrefix(c.names[0], "https://"), "/"), c.names[1])
	if err != nil {
		return nil, nil, err
	}
	if _, err := started(ctx, c); err != nil {
		return joined, nil, fmt.Errorf("%s let this gateway in, and it is not ready yet: see skerry status: %w", joined.Site, err)
	}
	return joined, says("%s has joined %s.", joined.Name, joined.Site), nil
}

// vacated is nil where the agent of this machine is in no site. One whose site does without it
// forgets that, if somebody says yes.
func vacated(ctx context.Context, c *call) error {
	s, err := c.node.Status(ctx)
	if err != nil || s.State == enroll.Empty || s.Ready {
		return notYet(ctx, c)
	}
	if err := confirm(c.Context, fmt.Sprintf("%s holds %d readings of %s, and does not take part there (%s). They would be set aside in its data folder, and it would join as a new gateway", s.Node, s.LastSeq, s.Site, s.Unready)); err != nil {
		return err
	}
	if err := c.node.Vacate(ctx); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, startPatience)
	defer cancel()
	for {
		if s, err = c.node.Status(ctx); err == nil && s.State == enroll.Empty {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%s does not start again: see its log", s.Node)
		case <-time.After(startEvery):
		}
	}
}
