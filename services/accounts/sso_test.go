package accounts_test

import (
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/testnet/signintest"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// campus is a sharded community with a real OpenID provider, whose clock is decades ahead of the simulation's.
type campus struct {
	*simcluster.Simulation
	provider signintest.Provider
	visitor  *client.Client
}

func withProvider(t *testing.T, test func(campus)) {
	t.Parallel()
	provider := signintest.StartProvider(t, site)
	synctest.Test(t, func(t *testing.T) {
		w := simcluster.Sharded.Open(t, simcluster.LAN, nil)
		w.Configure = func(cfg *config.Config, _ *node.Deps) { cfg.PublicURL = site }
		w.Run(func() {
			w.Succeeds(w.Operator().SetProvider(t.Context(), provider.Provider))
			w.Join("bob")
			test(campus{w, provider, w.As(simcluster.Visitor, 0)})
		})
	})
}

func (w campus) callback(name string) client.SignOnCallback {
	return w.provider.LogIn(testenv.Must(w.As(simcluster.Visitor, 1).BeginSignOn(w.T.Context(), false)), name)
}

func (w campus) signOn(name string) client.SignOnResult {
	return testenv.Must(w.As(simcluster.Visitor, 2).FinishSignOn(w.T.Context(), w.callback(name)))
}

func TestSingleSignOnLinksByIssuerAndSubjectAlone(t *testing.T) {
	withProvider(t, func(w campus) {
		ctx, first := w.T.Context(), w.signOn("ada")
		var names atomic.Int32
		w.Equal("ada 1", first.Username, successes(w.Simulation, func(c *client.Client) error {
			return simcluster.ErrorOf(c.SignUpExternally(ctx, client.ExternalSignUp{Identity: first.Identity, Username: fmt.Sprint("ada", names.Add(1))}))
		}))
		again := w.signOn("ada")
		w.Succeeds(w.visitor.LogIn(ctx, client.Login{Username: again.Username, Password: again.Ticket}))
		w.Equal("", w.signOn("ada+2").Ticket+w.signOn("bob").Ticket)

		callback := w.callback("ada")
		w.Refused(401, "another browser")(w.visitor.FinishSignOn(ctx, client.SignOnCallback{Flow: w.callback("bob").Flow, Query: callback.Query}))
		w.Succeeds(w.visitor.FinishSignOn(ctx, callback))
		w.Refused(401, "start again")(w.As(simcluster.Visitor, 3).FinishSignOn(ctx, callback))
		w.Equal("[]", w.Remains([]string{w.provider.ClientSecret}))
	})
}

func TestSingleSignOnCanBeTheOnlyWayAndSessionsOutlastTheProvider(t *testing.T) {
	withProvider(t, func(w campus) {
		ctx := w.T.Context()
		w.provider.Only, w.provider.ClientSecret = true, ""
		w.Succeeds(w.Operator().SetProvider(ctx, w.provider.Provider))
		w.Settle()
		w.Refused(403, "Campus")(w.visitor.LogIn(ctx, client.Login{Username: "bob", Password: simcluster.Password}))
		w.Refused(403, "Campus")(w.visitor.SignUp(ctx, client.SignUp{Username: "new", Password: simcluster.Password}))
		link := func(person, password string) (social.Session, error) {
			return w.visitor.LinkIdentity(ctx, client.NewIdentityLink{Identity: w.signOn(person).Identity, Credentials: social.Credentials{Username: "bob", Password: password}})
		}
		w.Refused(401, "")(link("robert", "a wrong password"))
		w.Succeeds(link("robert", simcluster.Password))
		w.Refused(409, "another single sign-on")(link("bob", simcluster.Password))
		login := client.Login{Username: "bob", Password: w.signOn("robert").Ticket}
		w.Tokens["bob"] = testenv.Must(w.visitor.LogIn(ctx, login)).Token

		callback := w.callback("robert")
		w.provider.Stop()
		w.Refused(503, "Campus is not working")(w.visitor.BeginSignOn(ctx, false))
		w.Refused(503, "Campus is not working")(w.visitor.FinishSignOn(ctx, callback))
		w.PostText("bob", 0, "Still here")
		w.Succeeds(w.Operator().RemoveProvider(ctx))
		w.Succeeds(w.visitor.LogIn(ctx, client.Login{Username: "bob", Password: simcluster.Password}))
	})
}

func TestANodeThatCannotReadTheRulesForLoggingInOpensNothing(t *testing.T) {
	withProvider(t, func(w campus) {
		ctx, at := w.T.Context(), 1
		for w.OwnsSlot(at, schema.ProviderSetting().Slot) {
			at++
		}
		var names []string // which that node can log in by itself
		for i := 0; len(names) < 2; i++ {
			if name := fmt.Sprint("member", i); w.OwnsSlot(at, schema.Name(name).Slot) {
				if w.Join(name); slices.Contains(w.OwnersOf(name), at) {
					names = append(names, name)
				}
			}
		}
		linked, moderator := social.Credentials{Username: names[0], Password: simcluster.Password}, names[1]
		w.Succeeds(w.visitor.LinkIdentity(ctx, client.NewIdentityLink{Identity: w.signOn("ada").Identity, Credentials: linked}))
		w.Succeeds(w.Operator().SetRole(ctx, "@"+moderator, social.RoleModerator))
		w.AllowOneCopy()
		w.Settle()
		for i := range w.Nodes {
			w.Crash(i)
		}
		w.Start(at)
		w.Settle()

		visitor := w.As(simcluster.Visitor, at)
		w.Refused(503, "")(visitor.LogIn(ctx, client.Login{Username: linked.Username, Password: linked.Password}))
		w.Refused(503, "")(visitor.BeginSignOn(ctx, false))
		w.Refused(503, "")(w.As(moderator, at).AuditLogOf(ctx, "@"+linked.Username, social.PageRequest{}))
		w.Succeeds(visitor.LogIn(ctx, client.Login{Username: moderator, Password: simcluster.Password}))
	})
}
