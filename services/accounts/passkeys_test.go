package accounts_test

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/signintest"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// addKey begins on one node, and ends on another.
func addKey(w *simcluster.Simulation, name string, verifiesUser bool) (*signintest.Key, social.Passkey) {
	key := &signintest.Key{ID: "key of " + name, Origin: "http://localhost:7400", VerifiesUser: verifiesUser}
	options := testenv.Must(w.As(name, 0).PasskeyOptions(w.T.Context(), simcluster.Password))
	return key, testenv.Must(w.As(name, 1).AddPasskey(w.T.Context(), key.Create(options)))
}

func useKey(w *simcluster.Simulation, key *signintest.Key, first client.FirstFactor) (client.Ticket, error) {
	return w.As(simcluster.Visitor, 2).PasskeyTicket(w.T.Context(), key.Get(testenv.Must(w.As(simcluster.Visitor, 0).PasskeyChallenge(w.T.Context(), first))))
}

// successes makes a request on all nodes at once.
func successes(w *simcluster.Simulation, request func(*client.Client) error) int32 {
	var all sync.WaitGroup
	var n atomic.Int32
	for i := range w.Nodes {
		all.Go(func() {
			if err := request(w.As(simcluster.Visitor, i)); err != nil {
				w.T.Log(err)
			} else {
				n.Add(1)
			}
		})
	}
	all.Wait()
	return n.Load()
}

func TestAPasskeyLogsInOnAnyNodeAndEachStepWorksOnce(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, visitor, alone := w.T.Context(), w.As(simcluster.Visitor, 0), client.FirstFactor{}
		key, added := addKey(w, "ada", true)
		answer := key.Get(testenv.Must(visitor.PasskeyChallenge(ctx, alone)))
		w.Equal("1", successes(w, func(c *client.Client) error { return simcluster.ErrorOf(c.PasskeyTicket(ctx, answer)) }))
		ticket := testenv.Must(useKey(w, key, alone))
		w.Refused(401, "")(visitor.LogIn(ctx, client.Login{Username: "bob", Password: ticket.Ticket}))
		w.Equal("1", successes(w, func(c *client.Client) error {
			return simcluster.ErrorOf(c.LogIn(ctx, client.Login{Username: ticket.Username, Password: ticket.Ticket}))
		}))

		phished, unverified := *key, *key
		phished.Origin, unverified.VerifiesUser = "https://elsewhere.example", false
		w.Refused(401, "credential")(useKey(w, &phished, alone))
		w.Refused(401, "credential")(useKey(w, &unverified, alone))

		answer, ticket = key.Get(testenv.Must(visitor.PasskeyChallenge(ctx, alone))), testenv.Must(useKey(w, key, alone))
		w.SkipTime(11 * time.Minute)
		w.Refused(401, "expired")(w.As(simcluster.Visitor, 0).PasskeyTicket(ctx, answer))
		w.Refused(401, "")(w.As(simcluster.Visitor, 0).LogIn(ctx, client.Login{Username: "ada", Password: ticket.Ticket}))

		w.Succeeds(w.As("ada", 0).RemovePasskey(ctx, added.ID, testenv.Must(useKey(w, key, alone)).Ticket))
		w.Refused(401, "credential")(useKey(w, key, alone))
		w.Succeeds(w.As(simcluster.Visitor, 0).LogIn(ctx, client.Login{Username: "ada", Password: simcluster.Password}))
	})
}

func TestASecurityKeyIsOnlyASecondFactor(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, visitor, first := w.T.Context(), w.As(simcluster.Visitor, 0), client.FirstFactor{Username: "ada", Password: simcluster.Password}
		logIn := func(code string) (social.Session, error) {
			return visitor.LogIn(ctx, client.Login{Username: "ada", Password: simcluster.Password, Code: code})
		}
		key, added := addKey(w, "ada", false)
		other, _ := addKey(w, "bob", true)
		w.Refused(401, "code")(logIn(""))
		w.Refused(401, "")(visitor.PasskeyChallenge(ctx, client.FirstFactor{Username: "ada", Password: "a wrong password"}))
		w.Refused(401, "credential")(useKey(w, other, first))
		ticket := testenv.Must(useKey(w, key, first)).Ticket
		w.Refused(401, "")(visitor.LogIn(ctx, client.Login{Username: "ada", Password: ticket}))
		w.Succeeds(logIn(ticket))
		w.Refused(401, "")(logIn(ticket))
		w.Succeeds(logIn(added.RecoveryCodes[0]))
	})
}

func TestAfterAResetAPasskeyNoLongerReplacesThePassword(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, visitor := w.T.Context(), w.As(simcluster.Visitor, 0)
		reset := func(twoFactor bool) {
			given := testenv.Must(w.Operator().GiveResetCode(ctx, "@ada", social.StaffReset{TwoFactor: twoFactor}))
			w.Succeeds(visitor.ResetPassword(ctx, given.Code, simcluster.Password))
		}
		key, _ := addKey(w, "ada", true)
		earlier := testenv.Must(useKey(w, key, client.FirstFactor{}))
		reset(false)
		w.Refused(401, "")(visitor.LogIn(ctx, client.Login{Username: "ada", Password: earlier.Ticket}))
		w.Refused(401, "credential")(useKey(w, key, client.FirstFactor{}))
		w.Refused(401, "code")(visitor.LogIn(ctx, client.Login{Username: "ada", Password: simcluster.Password}))
		reset(true)
		w.Succeeds(visitor.LogIn(ctx, client.Login{Username: "ada", Password: simcluster.Password}))
	})
}

func TestStaffCanBeRequiredToHaveASecondFactor(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, mia := w.T.Context(), w.As("mia", 0)
		w.Succeeds(w.Operator().ChangeSettings(ctx, social.SettingsPatch{RequireStaffTwoFactor: new(true)}))
		w.Settle()
		w.Refused(403, "factor")(mia.AuditLog(ctx, social.PageRequest{}))
		w.PostText("mia", 0, "Still a member")
		_, added := addKey(w, "mia", false)
		w.Succeeds(mia.AuditLog(ctx, social.PageRequest{}))
		w.Succeeds(mia.RemovePasskey(ctx, added.ID, simcluster.Password))
		w.Refused(403, "factor")(mia.GiveResetCode(ctx, "@ada", social.StaffReset{}))
	})
}
