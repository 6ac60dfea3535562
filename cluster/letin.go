package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"skerry/cluster/transport"
	"skerry/fsm"
)

// ErrNotLetIn: a gateway may not enter the site. The text says why, and what to do.
var ErrNotLetIn = errors.New("this gateway is not let in")

// ErrNoToken is ErrNotLetIn for who shows no token for gateways.
var ErrNoToken error = saidError{ErrNotLetIn, "the site knows no such token for gateways: make one at a gateway of the site with skerry token create"}

// Newcomer is a gateway that is to enter a secured site.
type Newcomer struct {
	ID      string        `json:"id"`      // the ServerID that it will prove
	Address string        `json:"address"` // host:port for the other gateways
	Level   fsm.Level     `json:"level"`   // that it knows
	Token   fsm.TokenHash `json:"token"`
}

// Welcome is what a newcomer needs to know.
type Welcome struct {
	Site    string        `json:"site"`
	Servers []raft.Server `json:"servers"`
	Index   uint64        `json:"index"`  // where the site's log ends
	Gossip  [][]byte      `json:"gossip"` // keys
	Version uint64        `json:"version"`
	Join    []string      `json:"join"` // where gateways gossip
}

// LetIn uses a token to take a gateway into the site, as a server without a vote. From then on
// it may connect. Asked again for the same server it answers the same. Errors: ErrNotLetIn,
// ErrNoLeader and others of Propose.
func (n *Node) LetIn(ctx context.Context, c Newcomer) (w Welcome, err error) {
	deadline := time.Now().Add(leaderPatience)
	to, err := n.leader.await(ctx, deadline)
	if err != nil {
		return w, err
	}
	if to.self {
		return n.letInHere(ctx, c)
	}
	body, err := json.Marshal(c)
	if err != nil {
		return w, err
	}
	b, err := n.peers.Call(ctx, to.peer, callLetIn, body)
	if err != nil {
		return w, err
	}
	return w, json.Unmarshal(b, &w)
}

func (n *Node) letInHere(ctx context.Context, c Newcomer) (w Welcome, err error) {
	l, err := n.leads()
	if err != nil {
		return w, err
	}
	s := raft.Server{ID: raft.ServerID(c.ID), Address: raft.ServerAddress(c.Address), Suffrage: raft.Nonvoter}
	now, err := l.peers.servers()
	if err != nil {
		return w, err
	}
	if err := l.mayEnter(now, s, c.Level); err != nil {
		return w, err
	}
	if err := l.commit(ctx, fsm.UseTokenCommand{Hash: c.Token, Server: c.ID}); err != nil {
		return w, notLetIn(err)
	}
	if err := l.enter(now, s); err != nil {
		return w, err
	}
	l.log.Info("a gateway enters the site", "peer", transport.NodeName(s.ID), "id", s.ID, "address", s.Address)
	return l.Welcome(), nil
}

// Welcome is what this node knows that a newcomer has to know.
func (n *Node) Welcome() Welcome {
	secrets := n.secrets()
	servers, _ := n.peers.servers() // raft has no error here
	w := Welcome{Site: n.cfg.Site, Servers: servers, Index: n.raft.LastIndex(), Gossip: secrets.Gossip, Version: secrets.Version}
	host, _, hostErr := net.SplitHostPort(string(n.network.Address()))
	_, port, portErr := net.SplitHostPort(n.cfg.Gossip)
	if hostErr == nil && portErr == nil {
		w.Join = []string{net.JoinHostPort(host, port)}
	}
	return w
}

// notLetIn gives the refusal of a token its own error, whose text gets through to the newcomer.
func notLetIn(err error) error {
	switch {
	case errors.Is(err, fsm.Refusal(fsm.NotFound)):
		return ErrNoToken
	case errors.Is(err, fsm.Refusal(fsm.TokenExpired)), errors.Is(err, fsm.Refusal(fsm.TokenUsed)):
		return saidError{ErrNotLetIn, err.Error()}
	}
	return err
}

// mayEnter refuses a newcomer before its token is used.
func (l *leadership) mayEnter(now []raft.Server, s raft.Server, knows fsm.Level) error {
	name := transport.NodeName(s.ID)
	if level := l.replica.SiteLevel(); knows < level {
		return saidError{ErrNotLetIn, fmt.Sprintf("%s knows level %d and the site is at %d: upgrade it first", name, knows, level)}
	}
	if len(now) >= fsm.MaxSeen {
		return saidError{ErrNotLetIn, fmt.Sprintf("the site has %d gateways, as many as it takes: remove those that are gone with skerry members remove", len(now))}
	}
	for _, o := range now {
		if o.ID != s.ID && transport.NodeName(o.ID) == name && l.peers.alive(o.ID) {
			return saidError{ErrNotLetIn, fmt.Sprintf("a gateway named %q is in the site and alive, at %s: give this one another name (skerry agent --name), or remove that one first", name, o.Address)}
		}
	}
	return nil
}

// enter adds a server to the configuration, and first removes the one that had its name.
func (l *leadership) enter(now []raft.Server, s raft.Server) error {
	for range 8 { // others may change it, too
		var change func() raft.IndexFuture
		name := transport.NodeName(s.ID)
		was := slices.IndexFunc(now, func(o raft.Server) bool { return o.ID != s.ID && transport.NodeName(o.ID) == name })
		there := slices.IndexFunc(now, func(o raft.Server) bool {
			return o.ID != s.ID && o.Address == s.Address && transport.NodeName(o.ID) != name
		})
		switch {
		case has(now, s.ID) && was < 0:
			return nil
		case there >= 0: // raft takes no address twice
			moved := now[there]
			moved.Address = raft.ServerAddress("nowhere:" + moved.ID)
			change = func() raft.IndexFuture { return l.set(moved) }
		case was >= 0:
			if err := l.mayRemove(now, now[was].ID); err != nil {
				return saidError{ErrNotLetIn, err.Error()}
			}
			change = func() raft.IndexFuture { return l.replace(now[was].ID, s) }
		default:
			change = func() raft.IndexFuture { return l.set(s) }
		}
		if err := l.revise(now, change); err != nil {
			return err
		}
		var err error
		if now, err = l.peers.servers(); err != nil {
			return err
		}
	}
	return saidError{ErrNotLetIn, "others change the site's gateways at the same time: try again"}
}
