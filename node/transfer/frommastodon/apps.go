package frommastodon

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"grapevine/services/accounts/oauth"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/services/transfer/takeover"
	"grapevine/store"
)

func appTables() []table {
	return []table{{
		name: "apps", needs: "oauth_applications", keys: `oauth_applications`, skips: orphans, excludes: repeats("oauth_applications", "uid"), build: from((*Migration).app),
		query: `select id, row(id, created_at, name, website) as app, uid, secret, redirect_uri, scopes from oauth_applications where {{chunk "id"}}`,
	}, {
		name: "tokens", needs: "oauth_access_tokens", keys: `oauth_access_tokens`, skips: "that are revoked or expired, or whose app or member is missing",
		excludes: repeats("oauth_access_tokens where revoked_at is null", "hashtextextended(token, 0)"), build: from((*Migration).token),
		query: `select t.id, t.created_at, t.token, t.scopes, t.expires_in, row(app.id, app.created_at, app.name, app.website) as app, {{account "a"}} as account, push.push
			from oauth_access_tokens t join oauth_applications app on app.id = t.application_id
				left join users u on u.id = t.resource_owner_id left join accounts a on a.id = u.account_id
				left join (select distinct on (access_token_id) access_token_id, json_build_object('id', id, 'created_at', created_at, 'endpoint', endpoint, 'key_p256dh', key_p256dh,
						'key_auth', key_auth, 'data', data, 'standard', {{column "s" "web_push_subscriptions" "standard" "false"}}) as push
					from web_push_subscriptions s where {{chunk "access_token_id"}} order by access_token_id, id desc) push on push.access_token_id = t.id
			where t.revoked_at is null and coalesce(t.created_at + t.expires_in * interval '1 second' > {{now}}, true)
				and (t.resource_owner_id is null or a.id > 0 and a.domain is null) and t.token <> '' and {{chunk "t.id"}}`,
	}}
}

type appRef struct {
	Number  int64  `json:"f1"`
	Created stamp  `json:"f2"`
	Name    string `json:"f3"`
	Website string `json:"f4"`
}

func (a appRef) id() string { return social.ForeignID(uint16(a.Number), a.Number, a.Created.Time) }

// website returns the app's website if pages may link to it.
func (a appRef) website() string {
	if strings.HasPrefix(a.Website, "https://") || strings.HasPrefix(a.Website, "http://") {
		return a.Website
	}
	return ""
}

// knownScopes returns those of some scopes that exist here. As in Mastodon, none means read.
func knownScopes(list string) []string {
	return slices.DeleteFunc(strings.Fields(cmp.Or(list, "read")), func(s string) bool { return !slices.Contains(social.AllScopes(), social.Scope(s)) })
}

func (*Migration) app(in struct {
	App                 appRef
	UID, Secret, Scopes string
	RedirectURIs        string `json:"redirect_uri"`
}, r *record,
) error {
	app := oauth.App{ID: in.App.id(), Name: in.App.Name, Website: in.App.website(), RedirectURIs: strings.Fields(in.RedirectURIs), Scopes: social.Scopes(strings.Join(knownScopes(in.Scopes), " "))}
	r.own(oauth.Imported(app, in.Secret), schema.PutForeign(schema.ForeignClient, in.UID, schema.ForeignEntry{ID: app.ID}))
	return nil
}

type token struct {
	Created       stamp `json:"created_at"`
	Token, Scopes string
	ExpiresIn     int64 `json:"expires_in"`
	App           appRef
	Account       accountRef
	Push          *struct {
		ID        int64
		Created   stamp `json:"created_at"`
		Endpoint  string
		PublicKey string `json:"key_p256dh"`
		Auth      string `json:"key_auth"`
		Standard  bool
		Data      lenient[struct {
			Policy string
			Alerts map[string]loose
		}]
	}
}

func (m *Migration) token(in token, r *record) error {
	user, app := in.Account.id(), social.AuthorizedApp{ID: in.App.id(), Name: in.App.Name, Website: in.App.website(), Scopes: knownScopes(in.Scopes)}
	if len(app.Scopes) == 0 {
		return leftOut("none of whose scopes exists here")
	}
	t := &takeover.Token{Text: in.Token, ID: r.idWith(cmp.Or(user, app.ID), in.Created), User: user, App: app}
	if r.Token = t; in.ExpiresIn > 0 {
		t.Expires = in.Created.Add(time.Duration(in.ExpiresIn) * time.Second)
	}
	if user != "" {
		r.undoWith(store.Mutation{Key: schema.Grant(user, t.ID), Op: store.Remove})
	}
	r.undoWith(store.Mutation{Key: schema.Foreign(schema.ForeignToken, in.Token), Op: store.Remove})
	if p := in.Push; p != nil && user != "" {
		t.Push = &social.PushSubscription{
			ID: idWith(user, p.ID, p.Created), Endpoint: p.Endpoint, PublicKey: p.PublicKey, Auth: p.Auth, Standard: p.Standard, Origin: "https://" + m.cfg.Env.Domain,
			PushSettings: social.PushSettings{Policy: cmp.Or(p.Data.Value.Policy, social.PushAll), Alerts: map[string]bool{}},
		}
		for name, wanted := range p.Data.Value.Alerts {
			t.Push.Alerts[name] = wanted.isTrue()
		}
		r.undoWith(store.Mutation{Key: schema.Push(user, t.ID), Op: store.Remove})
	}
	return nil
}
