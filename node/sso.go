package node

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"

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
		GetJSON: func(ctx context.Context, url, token string, into any) error {
			request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
			if err != nil {
				return err
			}
			request.Header.Set("Authorization", "Bearer "+token)
			return readJSON(web, request, into)
		},
	})
}

func readJSON(web *http.Client, request *http.Request, into any) error {
	response, err := web.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
	const maxBytes = 1 << 20
	return json.NewDecoder(io.LimitReader(response.Body, maxBytes)).Decode(into)
}
