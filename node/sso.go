package node

import (
	"context"

	"github.com/coreos/go-oidc/v3/oidc"

	"grapevine/node/outbound"
	"grapevine/services/accounts/sso"
	"grapevine/services/moderation"
)

func (n *Node) makeSignOn(moderators *moderation.Service) *sso.Service {
	web := outbound.NewTrusted()
	return sso.New(sso.Config{
		Users: moderators.Users, Secrets: n.secrets, PublicURL: n.cfg.PublicURL, Now: n.deps.Now, Load: n.policy.Provider, Store: moderators.SetProvider, Log: n.log,
		Record: moderators.RecordLinkChange, Version: n.version,
		WithClient: func(ctx context.Context) context.Context { return oidc.ClientContext(ctx, web) },
	})
}
