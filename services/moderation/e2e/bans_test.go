package e2e_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/moderation/policy"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// signUp tries to create an account from the address 192.0.2.1.
func signUp(w *simcluster.Simulation, node int, name, address string) (social.Standing, error) {
	made, err := w.As(simcluster.Visitor, node).SignUp(w.T.Context(), client.SignUp{Username: name, Password: simcluster.Password, Email: address})
	return made.Standing, err
}

func setEmail(w *simcluster.Simulation, name, address string) {
	w.Succeeds(w.As(name, 0).SetEmail(w.T.Context(), address, simcluster.Password))
	w.Succeeds(w.As(name, 0).ConfirmEmail(w.T.Context(), onlyMail(w, address, "").Code))
}

func configure(w *simcluster.Simulation, patch social.SettingsPatch) {
	w.Succeeds(w.Operator().ChangeSettings(w.T.Context(), patch))
	w.Settle()
}

func TestASuspensionBlocksItsMailboxForAsLongAsItLasts(t *testing.T) {
	simcluster.WithCommunity(t, 5, func(w *simcluster.Simulation) {
		ctx, visitor := w.T.Context(), w.As(simcluster.Visitor, 0)
		setEmail(w, "ada", "ada@example.org")
		setEmail(w, "bob", "bob@example.org")
		shows(w, "ada", 0, client.NewPost{Text: "my words"})
		heal := w.Split()
		w.Moderate(1, social.NewAction{Action: social.ActSuspend, User: "@ada"})
		w.Moderate(2, social.NewAction{Action: social.ActSuspend, User: "@bob", EndsAt: time.Now().Add(time.Hour)})
		heal()
		for i, address := range []string{"ada@example.org", "ada+2@example.org", "A.da@EXAMPLE.org", "bob@example.org"} {
			w.Refused(422, "not accepted")(signUp(w, i, "eve", address))
		}
		w.Refused(422, "not accepted")(w.As("mia", 4).SetEmail(ctx, "ada+3@example.org", simcluster.Password))
		w.Refused(403, "suspended until")(visitor.LogIn(ctx, client.Login{Username: "bob", Password: simcluster.Password}))

		var own, operators strings.Builder
		ada := social.Credentials{Username: "ada", Password: simcluster.Password}
		w.Refused(401, "")(visitor.ExportSuspended(ctx, social.Credentials{Username: "ada", Password: "a guess"}, &own))
		w.Refused(403, "")(w.As("mia", 0).ExportForOwner(ctx, "@ada", &own))
		w.Refused(403, "")(w.Operator().ExportForOwner(ctx, "@mia", &own))
		w.Succeeds(visitor.ExportSuspended(ctx, ada, &own), w.Operator().ExportForOwner(ctx, "@ada", &operators))
		w.Equal("true true", strings.Contains(own.String(), "my words"), own.Len() == operators.Len())
		w.Succeeds(visitor.DeleteSuspended(ctx, ada))

		w.SkipTime(time.Hour)
		w.Settle()
		w.Refused(404, "")(w.Operator().InspectUser(ctx, "@ada"))
		w.Refused(422, "not accepted")(signUp(w, 3, "eve", "ada@example.org"))
		w.Succeeds(visitor.LogIn(ctx, client.Login{Username: "bob", Password: simcluster.Password}))
		w.Succeeds(signUp(w, 4, "eve", "bob+2@example.org"))
	})
}

func TestRulesDecideWhoSignsUp(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, op := w.T.Context(), w.Operator()
		during := func(list social.SignUpList, value string, effect social.SignUpEffect, check func()) {
			rule := testenv.Must(op.AddSignUpRule(ctx, list, social.NewSignUpRule{Value: value, Effect: effect}))
			time.Sleep(time.Minute)
			check()
			w.Succeeds(op.RemoveSignUpRule(ctx, list, rule.ID))
		}
		w.Refused(403, "admin")(w.As("mia", 0).SignUpRules(ctx, social.BlockedMailboxes, "", social.PageRequest{}))
		during(social.BlockedNetworks, "192.0.2.1", social.EffectNoAccess, func() {
			w.Refused(403, "network")(w.As("ada", 3).Account(ctx, client.Me))
		})
		during(social.BlockedNetworks, "192.0.0.0/18", "", func() { w.Refused(403, "no sign-ups")(signUp(w, 1, "eve", "")) })
		during(social.BlockedMailDomains, "Spam.example", "", func() {
			w.Refused(422, "not accepted")(signUp(w, 2, "eve", "eve@mx.spam.example"))
			w.Equal("", testenv.Must(signUp(w, 2, "eve", "eve@nospam.example")))
		})
		during(social.AllowedMailDomains, "uni.example", "", func() {
			w.Refused(422, "required")(signUp(w, 0, "cyd", ""))
			w.Refused(422, "not accepted")(signUp(w, 0, "cyd", "cyd@nouni.example"))
			w.Equal("pending", testenv.Must(signUp(w, 0, "cyd", "cyd@lab.uni.example")))
		})
		w.Equal("0", len(w.Remains([]string{"192.0.2.1"})))

		configure(w, social.SettingsPatch{IPDays: new(2)})
		during(social.BlockedNetworks, "192.0.2.0/24", social.EffectApproval, func() {
			w.LogIn(3, "ada", simcluster.Password)
			w.Moderate(0, social.NewAction{Action: social.ActSuspend, User: "@ada"})
			w.Equal("pending", testenv.Must(signUp(w, 4, "dan", "")))
		})
		w.Settle()
		link := testenv.Must(op.AccountLinks(ctx, "@dan")).Links[0]
		w.Equal("ada true 192.0.2.1", link.Username, link.Banned, link.IP)
		w.Refused(403, "admin")(w.As("mia", 0).AccountLinks(ctx, "@dan"))
		configure(w, social.SettingsPatch{IPDays: new(0)})
		skipDays(w, 1)
		w.Equal("[]", w.Remains([]string{"192.0.2.1", schema.AddressID("192.0.2.1")}))
	})
}

func TestListsAreImportedAsPeopleSaveThem(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		load := func(list social.SignUpList, file string) (social.ImportedSignUpRules, error) {
			return w.Operator().ImportSignUpRules(w.T.Context(), list, "", strings.NewReader(file))
		}
		for i, file := range []string{
			"# disposable\na.example\n\nb.example # since May\n", "\ufeffDomain;Note\r\n@A.example;x\r\n*.b.example;\r\n", `["a.example", "b.example"]`, "a.example, b.example",
		} {
			done := testenv.Must(load(social.BlockedMailDomains, file))
			w.Equal(fmt.Sprint(2, min(i, 1)*2, 0), done.Added+done.Kept, done.Kept, done.FailedRows)
		}
		done := testenv.Must(load(social.BlockedNetworks, "; a list\n10.1.0.0/16 ; SBL1\n2001:db8::/32\n10.1.2.300\n"))
		w.Equal("2 4", done.Added, done.Failed[0].Line)
		w.Refused(422, "has no networks")(load(social.BlockedNetworks, "a.example"))
	})
}

// solve returns the proof for a challenge, as the API's reference describes it.
func solve(c social.Challenge) string {
	var n int64
	for n < c.MaxNumber && fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, c.Salt, n))) != c.Challenge {
		n++
	}
	return base64.StdEncoding.EncodeToString(schema.Document(struct {
		social.Challenge
		Number int64 `json:"number"`
	}{c, n}))
}

func TestSigningUpCanRequireAnAddressAndAProofOfWork(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, visitor := w.T.Context(), w.As(simcluster.Visitor, 0)
		configure(w, social.SettingsPatch{RequireEmail: new(true)})
		w.Refused(422, "required")(signUp(w, 1, "eve", ""))
		eve := testenv.Must(visitor.SignUp(ctx, client.SignUp{Username: "eve", Password: simcluster.Password, Email: "eve@example.org"}))
		w.Tokens["eve"] = eve.Session.Token
		code := onlyMail(w, "eve@example.org", "").Code
		w.Refused(403, "confirmed")(w.As("eve", 2).Post(ctx, client.NewPost{Text: "early"}))
		w.Succeeds(visitor.ConfirmEmail(ctx, code))
		w.Settle()
		w.PostText("eve", 3, "hello")
		apply(w, 4, "cyd", "cyd@example.org")

		configure(w, social.SettingsPatch{RequireEmail: new(false), ProofOfWork: new(true)})
		c := testenv.Must(w.As(simcluster.Visitor, 1).SignUpChallenge(ctx, "cyd"))
		try := func(name, proof string) (client.SignedUp, error) {
			return w.As(simcluster.Visitor, 0).SignUp(ctx, client.SignUp{Username: name, Password: simcluster.Password, Proof: proof})
		}
		old := solve(c)
		w.Refused(403, "proof of work")(try("dan", ""))
		w.Refused(403, "another username")(try("dan", old))

		advanceClocks(w, social.UnconfirmedDays*24*time.Hour) // which frees the name
		w.Refused(403, "expired")(try("cyd", old))
		fresh := solve(testenv.Must(w.As(simcluster.Visitor, 2).SignUpChallenge(ctx, "cyd")))
		configure(w, social.SettingsPatch{SignUp: new(social.SignUpApproval)})
		applicant := testenv.Must(try("cyd", fresh))
		w.Moderate(0, social.NewAction{Action: social.ActDelete, User: applicant.ID}) // which frees the name again
		w.Settle()
		w.Refused(403, "used before")(try("cyd", fresh))
		w.PostText("eve", 3, "still here")
	})
}

func TestAnEndLiftsOnlyItsOwnAction(t *testing.T) {
	simcluster.WithCommunity(t, 5, func(w *simcluster.Simulation) {
		ctx, end := w.T.Context(), time.Now().Add(time.Hour)
		post, _ := shows(w, "ada", 0, client.NewPost{})
		heal := w.Split()
		w.Moderate(1, social.NewAction{Action: social.ActDisable, User: "@ada", EndsAt: end})
		w.Moderate(2, social.NewAction{Action: social.ActSensitive, User: "@ada", EndsAt: end})
		w.Moderate(3, social.NewAction{Action: social.ActSilence, User: "@bob"})
		w.Moderate(4, social.NewAction{Action: social.ActSilence, User: "@bob", EndsAt: end})
		heal()
		for i := range w.Nodes {
			w.Refused(403, "disabled")(w.As("ada", i).Post(ctx, client.NewPost{Text: "hello"}))
			bob := w.As("bob", i)
			author := testenv.Must(bob.Account(ctx, "@ada"))
			w.Equal("true false", testenv.Must(bob.GetPost(ctx, post)).Sensitive, author.Disabled)
		}
		advanceClocks(w, time.Hour)
		for i := range w.Nodes {
			w.Equal("false silenced", testenv.Must(w.As("ada", i).GetPost(ctx, post)).Sensitive, testenv.Must(w.As("mia", i).InspectUser(ctx, "@bob")).Standing)
		}
	})
}

func BenchmarkSignUpRules(b *testing.B) {
	for _, rules := range []int{0, 100_000} {
		n := simcluster.SingleNode(b)
		var ms []store.Mutation
		for i := range rules {
			r := social.SignUpRule{ID: social.NewID(0, time.Now()), List: social.BlockedMailDomains, NewSignUpRule: social.NewSignUpRule{Value: fmt.Sprintf("d%d.example", i)}}
			if i%2 == 0 {
				r.List, r.Value = social.BlockedNetworks, fmt.Sprintf("10.%d.%d.0/24", i>>9, i>>1&255)
			}
			if ms = append(ms, schema.PutSignUpRule(r)...); i < 2 {
				ms = append(ms, policy.ListChanged(r)...)
			}
		}
		simcluster.PutRows(b, n, ms)
		b.Run(fmt.Sprint(rules), func(b *testing.B) {
			for i := 0; b.Loop(); i++ {
				body := schema.Document(client.SignUp{Username: fmt.Sprint("u", time.Now().UnixNano()), Password: simcluster.Password, Email: fmt.Sprintf("u%d@example.org", i)})
				r, reply := httptest.NewRequest("POST", "/v1/users", bytes.NewReader(body)), httptest.NewRecorder()
				r.RemoteAddr = fmt.Sprintf("172.16.%d.%d:1", i>>8&255, i&255)
				if n.Handler().ServeHTTP(reply, r); reply.Code != http.StatusCreated {
					b.Fatal(reply.Body)
				}
			}
		})
	}
}
