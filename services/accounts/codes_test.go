package accounts_test

import (
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/signintest"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// refusal provokes an error that an app's server can meet. The application has the account zoe, with the ID 7.
type refusal struct {
	name    string
	code    client.Code
	provoke func(w backend, zoe *client.Client) error
}

var refusals = []refusal{
	{"a suspended user logs in", client.CodeAccountSuspended, func(w backend, _ *client.Client) error {
		club{Simulation: w.Simulation}.suspend("@zoe")
		return simcluster.ErrorOf(w.logIn(0, "7", "zoe"))
	}},
	{"a suspended user posts", client.CodeAccountSuspended, func(w backend, zoe *client.Client) error {
		club{Simulation: w.Simulation}.suspend("@zoe")
		return tryToPost(w, zoe)
	}},
	{"a suspended user is deleted and returns", client.CodeSignUpRefused, func(w backend, _ *client.Client) error {
		club{Simulation: w.Simulation}.suspend("@zoe")
		w.Succeeds(w.at(0).DeleteApplicationUser(w.T.Context(), "7"))
		w.Settle()
		return simcluster.ErrorOf(w.logIn(0, "7", "zed"))
	}},
	{"an applicant posts", client.CodeApprovalPending, func(w backend, _ *client.Client) error {
		return tryToPost(w, signUpUnder(w, social.SettingsPatch{SignUp: new(social.SignUpApproval)}))
	}},
	{"the address is unconfirmed", client.CodeEmailUnconfirmed, func(w backend, _ *client.Client) error {
		return tryToPost(w, signUpUnder(w, social.SettingsPatch{RequireEmail: new(true)}))
	}},
	{"the user has a second factor", client.CodeSecondFactorRequired, func(w backend, _ *client.Client) error {
		w.setPassword("@zoe")
		owner := w.holding(w.session(0, "7", "zoe").Token, 0)
		options := testenv.Must(owner.PasskeyOptions(w.T.Context(), simcluster.Password))
		w.Succeeds(owner.AddPasskey(w.T.Context(), (&signintest.Key{ID: "key", Origin: site}).Create(options)))
		w.Settle()
		return simcluster.ErrorOf(w.logIn(0, "7", "zoe"))
	}},
	{"a token for reading posts", client.CodeScopeMissing, func(w backend, _ *client.Client) error {
		token := registerOAuthApp(w.Simulation).token("", "/oauth/token",
			"grant_type", "password", "username", "ada", "password", simcluster.Password, "scope", "read")
		return tryToPost(w, w.holding(token, 0))
	}},
	{"a new user wants a member's name", client.CodeUsernameTaken, func(w backend, _ *client.Client) error {
		return simcluster.ErrorOf(w.logIn(0, "8", "ada"))
	}},
	{"the token has expired", client.CodeTokenExpired, func(w backend, zoe *client.Client) error {
		w.SkipTime(31 * 24 * time.Hour)
		return tryToPost(w, zoe)
	}},
	{"the key of a login is revoked", client.CodeTokenInvalid, func(w backend, zoe *client.Client) error {
		w.revoke(client.KeyRevocation{ID: w.key.ID})
		w.Settle()
		return tryToPost(w, zoe)
	}},
	{"a token is sent as the key", client.CodeTokenInvalid, func(w backend, zoe *client.Client) error {
		return zoe.LogOutApplicationUser(w.T.Context(), "7")
	}},
	{"the key only reads changes", client.CodeKeyLacksAccounts, func(w backend, _ *client.Client) error {
		n := client.NewApplicationKey{Application: "runners"}
		w.key = testenv.Must(w.Operator().CreateApplicationKey(w.T.Context(), n))
		return simcluster.ErrorOf(w.logIn(0, "7", "zoe"))
	}},
	{"an unknown user is logged out", client.CodeUserNotFound, func(w backend, _ *client.Client) error {
		return w.at(0).LogOutApplicationUser(w.T.Context(), "8")
	}},
	{"a sign-up's key is reused", client.CodeIdempotencyKeyReused, func(w backend, _ *client.Client) error {
		visitor := w.As(simcluster.Visitor, 0)
		in := client.SignUp{Username: "eve", Password: simcluster.Password, Key: "k"}
		w.Succeeds(visitor.SignUp(w.T.Context(), in))
		in.Password = "another long password"
		return simcluster.ErrorOf(visitor.SignUp(w.T.Context(), in))
	}},
	{"a deleted post's key is reused", client.CodeIdempotencyKeyDeleted, func(w backend, zoe *client.Client) error {
		in := client.NewPost{Text: "a run", Key: "k"}
		w.Succeeds(zoe.DeletePost(w.T.Context(), testenv.Must(zoe.Post(w.T.Context(), in)).ID))
		return simcluster.ErrorOf(zoe.Post(w.T.Context(), in))
	}},
}

func tryToPost(w backend, as *client.Client) error {
	return simcluster.ErrorOf(as.Post(w.T.Context(), client.NewPost{Text: "a run"}))
}

// signUpUnder changes the settings, and returns the client of an account that then signs up.
func signUpUnder(w backend, settings social.SettingsPatch) *client.Client {
	w.Succeeds(w.Operator().ChangeSettings(w.T.Context(), settings))
	w.Settle()
	in := client.SignUp{Username: "eve", Password: simcluster.Password, Email: "eve@example.org", Reason: "to run"}
	return w.holding(testenv.Must(w.As(simcluster.Visitor, 0).SignUp(w.T.Context(), in)).Session.Token, 0)
}

func TestTheErrorsThatAnAppsServerMeetsHaveSpecificCodes(t *testing.T) {
	for _, r := range refusals {
		t.Run(r.name, func(t *testing.T) {
			withClub(t, func(c club) {
				w := newBackend(c.Simulation, "runners")
				err := r.provoke(w, w.holding(w.session(0, "7", "zoe").Token, 0))
				if got := client.CodeOf(err); got != r.code {
					w.T.Errorf("got %v with the code %q, want %s", err, got, r.code)
				}
			})
		})
	}
}
