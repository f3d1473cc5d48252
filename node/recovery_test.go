package node_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"grapevine/node/client"
	"grapevine/services/social"
)

func TestPasswordResetUsesCodeSentToConfirmedAddress(t *testing.T) {
	withCommunity(t, 3, func(w *community) {
		ctx, ada, anybody, noCode := w.t.Context(), w.as("ada", 0), w.as(visitor, 1), w.refused(404, "code")
		ask := func(lost client.LostPassword) (reply client.Reply) {
			before := time.Now()
			w.succeeds(w.as(visitor, 2).AskForReset(client.Capture(ctx, &reply), lost))
			reply.RequestID = time.Since(before).String()
			return reply
		}
		w.refused(403, "password")(ada.SetEmail(ctx, "thief@example.org", "a wrong password"))
		w.refused(422, "email")(ada.SetEmail(ctx, "ada@example.org\r\nBcc: eve@example.org", testPassword))
		w.succeeds(ada.SetEmail(ctx, " Ada Lovelace <Ada@example.org>", testPassword))
		confirmation := w.mailed()[0]
		unknown := ask(client.LostPassword{Email: "ada@example.org"})
		ask(client.LostPassword{Username: "ada"})
		w.equal("Ada@example.org []", confirmation.To, w.mailed())
		noCode(anybody.ResetPassword(ctx, confirmation.Code, "another password"))
		w.succeeds(anybody.ConfirmEmail(ctx, confirmation.Code))
		noCode(anybody.ConfirmEmail(ctx, confirmation.Code))
		w.moderate(0, social.NewAction{Action: social.ActWarn, User: "@ada"})
		w.equal("true Ada@example.org", strings.Contains(w.mailed()[0].Text, "the rules"), mustValue(ada.Security(ctx)).Email)

		w.equal("true", ask(client.LostPassword{Email: "ADA@example.org"}) == unknown)
		ask(client.LostPassword{Username: "@Ada"})
		messages := w.mailed()
		w.succeeds(anybody.ResetPassword(ctx, strings.ToLower(messages[0].Code)+" ", "another password"))
		for _, l := range messages[:2] {
			noCode(w.as(visitor, 2).ResetPassword(ctx, l.Code, "a third password"))
		}
		w.refused(401, "")(ada.CurrentSession(ctx))
		w.tokens["ada"] = mustValue(anybody.LogIn(ctx, "ada", "another password")).Token

		ask(client.LostPassword{Username: "ada@example.org"})
		code := w.mailed()[0].Code
		w.succeeds(w.as("ada", 0).SetEmail(ctx, "", "another password"))
		noCode(anybody.ResetPassword(ctx, code, "a third password"))
		for range 10 {
			ask(client.LostPassword{Username: "nobody"})
		}
		w.refused(429, "emails")(w.as(visitor, 2).AskForReset(ctx, client.LostPassword{Username: "nobody"}))

		code = mustValue(w.as("mia", 0).GiveResetCode(ctx, "@ada", false)).Code
		w.nodes[1].ahead.Store(int64(25 * time.Hour))
		noCode(anybody.ResetPassword(ctx, code, "a third password"))
	})
}

func TestSecondFactorIsRequiredAndSingleUse(t *testing.T) {
	sharded.withCommunity(t, func(w *community) {
		ctx, signUp := w.t.Context(), client.SignUp{Username: "eve", Password: testPassword, Key: "k"}
		w.tokens["eve"] = mustValue(w.as(visitor, 0).SignUp(ctx, signUp)).Session.Token
		logIn := func(node int, code string) error {
			s, err := w.as(visitor, node).LogInAs(ctx, client.Login{Username: "eve", Password: testPassword, Code: code})
			if err == nil {
				w.tokens["eve"] = s.Token
			}
			return err
		}
		var secret string
		code := func(ago time.Duration) string { return mustValue(totp.GenerateCode(secret, time.Now().Add(-ago))) }
		enable := func() []string {
			secret = mustValue(w.as("eve", 0).EnrolTwoFactor(ctx, testPassword)).Secret
			w.succeeds(logIn(1, ""))
			w.refused(403, "code")(w.as("eve", 1).EnableTwoFactor(ctx, "12345"))
			return mustValue(w.as("eve", 1).EnableTwoFactor(ctx, code(0))).Codes
		}
		recovery := enable()
		w.refused(401, "is required")(logIn(2, ""))
		w.refused(409, "taken")(w.as(visitor, 2).SignUp(ctx, signUp))
		w.refused(401, "wrong")(logIn(2, code(2*time.Minute)))
		w.refused(401, "already used")(logIn(2, code(0))) // this code enabled the second factor
		time.Sleep(2 * time.Minute)
		for _, once := range []string{code(-30 * time.Second), strings.ToUpper(recovery[0])} {
			w.succeeds(logIn(0, once[:3]+" "+once[3:]))
			w.refused(401, "already used")(logIn(1, once))
		}
		w.refused(401, "already used")(logIn(2, code(0))) // a newer code was used
		w.settle()
		w.equal("9", mustValue(w.as("eve", 2).Security(ctx)).RecoveryCodes)
		w.succeeds(w.as("eve", 2).DisableTwoFactor(ctx, testPassword))
		enable()
		w.refused(401, "wrong")(logIn(2, recovery[1]))

		for _, unlock := range []bool{false, true} {
			w.succeeds(w.as(visitor, 1).ResetPassword(ctx, mustValue(w.as(operator, 0).GiveResetCode(ctx, "@eve", unlock)).Code, testPassword))
			w.equal("true", (logIn(2, "") == nil) == unlock)
		}
	})
}

func TestCodeGuessesAreCountedAcrossNodes(t *testing.T) {
	withCommunity(t, 5, func(w *community) {
		ctx := w.t.Context()
		secret := mustValue(w.as("ada", 0).EnrolTwoFactor(ctx, testPassword)).Secret
		w.succeeds(w.as("ada", 1).EnableTwoFactor(ctx, mustValue(totp.GenerateCode(secret, time.Now()))))
		// rush logs in 50 times concurrently through all nodes, and counts the replies by status.
		rush := func(password, code string) string {
			var mu sync.Mutex
			var wg sync.WaitGroup
			statuses := map[int]int{}
			for i := range 50 {
				wg.Go(func() {
					_, err := w.as(visitor, i%5).LogInAs(ctx, client.Login{Username: "@ada", Password: password, Code: code})
					mu.Lock()
					defer mu.Unlock()
					statuses[client.StatusOf(err)]++
				})
			}
			wg.Wait()
			return fmt.Sprint(statuses)
		}
		w.equal("map[401:10 429:40]", rush("a wrong password", "12345")) // none of these counts as a code guess
		time.Sleep(30 * time.Second)
		w.equal("map[401:5 429:45]", rush(testPassword, "12345"))
		time.Sleep(30 * time.Second)
		w.equal("map[401:1 429:49]", rush(testPassword, "12345"))
		time.Sleep(time.Minute)
		w.equal("true", strings.HasPrefix(rush(testPassword, mustValue(totp.GenerateCode(secret, time.Now()))), "map[0:1 "))
	})
}
