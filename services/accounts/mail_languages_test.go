package accounts_test

import (
	"net/http"
	"strings"
	"testing"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// reading sends requests as a browser with an Accept-Language header does.
type reading struct {
	languages string
	next      http.RoundTripper
}

func (l reading) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Accept-Language", l.languages)
	return l.next.RoundTrip(r)
}

func TestMailIsInItsRecipientsLanguage(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx := w.T.Context()
		in := func(languages, name string) *client.Client {
			return client.New("http://node", client.WithToken(w.Tokens[name]), client.WithHTTPClient(&http.Client{Transport: reading{languages, w.Nodes[0]}}))
		}
		says := func(want string) (code string) {
			w.T.Helper()
			messages := w.Mailed()
			if len(messages) != 1 || !strings.Contains(messages[0].Text, want) {
				w.T.Fatalf("got %+v, want a message with %q", messages, want)
			}
			return messages[0].Code
		}
		moderate := func(act social.Act, user string) {
			testenv.Must(in("ja", "mia").Moderate(ctx, social.NewAction{Action: act, User: user, Reason: "the rules"}))
		}

		testenv.Must(in("ko, de-AT;q=0.8", simcluster.Visitor).SignUp(ctx, client.SignUp{Username: "eve", Password: simcluster.Password, Email: "eve@example.org"}))
		w.Succeeds(w.As(simcluster.Visitor, 0).ConfirmEmail(ctx, says("Jemand hat diese Adresse")))
		w.Succeeds(in("fr", simcluster.Visitor).AskForReset(ctx, client.LostPassword{Username: "eve"}))
		says("Quelqu’un a demandé")
		w.Succeeds(w.As(simcluster.Visitor, 0).AskForReset(ctx, client.LostPassword{Username: "eve"}))
		says("Jemand möchte das Passwort")
		moderate(social.ActDelete, "@eve")
		says("Dein Konto wurde gelöscht.")

		// Without the language of a request, that of the member's posts applies.
		w.Succeeds(w.As("ada", 0).SetEmail(ctx, "ada@example.org", simcluster.Password))
		w.Succeeds(w.As(simcluster.Visitor, 0).ConfirmEmail(ctx, says("Someone added this address")))
		testenv.Must(w.As("ada", 0).SetPostingDefaults(ctx, social.PostingDefaultsPatch{Language: new("es")}))
		moderate(social.ActWarn, "@ada")
		says("Has recibido una advertencia")
		w.Succeeds(in("en", "ada").SetEmail(ctx, "ada@example.net", simcluster.Password))
		says("Someone added this address")
		moderate(social.ActSilence, "@ada")
		says("Your account was silenced")
	})
}
