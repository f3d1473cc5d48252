package node

import (
	"context"
	"errors"
	"time"

	"grapevine/node/config"
	"grapevine/node/join"
	"grapevine/node/settings"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

const otherClusterAdvice = "to join, start the node with an empty --data and without --secret-file; to keep what it has, remove the token"

// openSettings must precede openStore. Unlike n.cfg, given has the parts that cannot be used.
func (n *Node) openSettings(given config.Config) {
	n.settings = settings.New(settings.Config{
		Node: given, Saved: n.deps.Settings, Save: n.deps.SaveSettings, Secrets: n.secrets,
		Transport: n.deps.Transport, Members: n.deps.Members, Now: n.deps.Now, Log: n.log,
	})
}

func (n *Node) startJoinTokens() {
	n.joinTokens = join.NewServer(join.Config{
		Rows: n.store, View: n.store.RingView, Secrets: n.secrets, Settings: n.settings.Stored,
		Transport: n.deps.Transport, Members: n.deps.Members, Now: n.deps.Now, Log: n.log,
	})
}

// JoinTokens returns the service that issues and redeems join tokens.
func (n *Node) JoinTokens() *join.Server { return n.joinTokens }

// FirstAdminCode returns the invitation with which the first admin signs up, or "" unless the community is new.
func (n *Node) FirstAdminCode(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	if held, _ := n.store.ScanIndexHeld(store.IndexRange{Family: schema.FamilyUser, Limit: 1}); len(held) > 0 || !n.hasNoAccounts(ctx) {
		return ""
	}
	return n.policy.FirstAdminCode(ctx)
}

func (n *Node) hasNoAccounts(ctx context.Context) bool {
	users, coverage, err := n.store.ScanIndex(ctx, store.IndexRange{Family: schema.FamilyUser, Limit: 1})
	return (err == nil || errors.Is(err, store.ErrNotFound)) && len(users) == 0 && coverage.Answered == coverage.Asked
}
