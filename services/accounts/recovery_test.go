package accounts_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func TestPasswordResetUsesCodeSentToConfirmedAddress(t *testing.T) {
	simcluster.WithCommunity(t, 3, func(w *simcluster.Simulation) {
		ctx, ada, anybody, noCode := w.T.Context(), w.As("ada", 0), w.As(simcluster.Visitor, 1), w.Refused(404, "code")
		ask := func(lost client.LostPassword) (reply client.Reply) {
			before := time.Now()
			w.Succeeds(w.As(simcluster.Visitor, 2).AskForReset(client.Capture(ctx, &reply), lost))
			reply.RequestID = time.Since(before).String()
			return reply
		}
		w.Refused(403, "password")(ada.SetEmail(ctx, "thief@example.org", "a wrong password"))
		w.Refused(422, "email")(ada.SetEmail(ctx, "ada@example.org\r\nBcc: eve@example.org", simcluster.Password))
		w.Succeeds(ada.SetEmail(ctx, " Ada Lovelace <Ada@example.org>", simcluster.Password))
		confirmation := w.Mailed()[0]
		unknown := ask(client.LostPassword{Email: "ada@example.org"})
		ask(client.LostPassword{Username: "ada"})
		w.Equal("Ada@example.org []", confirmation.To, w.Mailed())
		noCode(anybody.ResetPassword(ctx, confirmation.Code, "another password"))
		w.Succeeds(anybody.ConfirmEmail(ctx, confirmation.Code))
		noCode(anybody.ConfirmEmail(ctx, confirmation.Code))
		w.Moderate(0, social.NewAction{Action: social.ActWarn, User: "@ada"})
		w.Equal("true Ada@example.org", strings.Contains(w.Mailed()[0].Text, "the rules"), testenv.Must(ada.Security(ctx)).Email)

		w.Equal("true", ask(client.LostPassword{Email: "ADA@example.org"}) == unknown)
		ask(client.LostPassword{Username: "@Ada"})
		messages := w.Mailed()
		w.Succeeds(anybody.ResetPassword(ctx, strings.ToLower(messages[0].Code)+" ", "another password"))
		for _, l := range messages[:2] {
			noCode(w.As(simcluster.Visitor, 2).ResetPassword(ctx, l.Code, "a third password"))
		}
		w.Refused(401, "")(ada.CurrentSession(ctx))
		w.Tokens["ada"] = testenv.Must(anybody.LogIn(ctx, client.Login{Username: "ada", Password: "another password"})).Token
		w.Mailed() // the alert

		ask(client.LostPassword{Username: "ada@example.org"})
		code := w.Mailed()[0].Code
		w.Succeeds(w.As("ada", 0).SetEmail(ctx, "", "another password"))
		noCode(anybody.ResetPassword(ctx, code, "a third password"))
		for range 10 {
			ask(client.LostPassword{Username: "nobody"})
		}
		w.Refused(429, "emails")(w.As(simcluster.Visitor, 2).AskForReset(ctx, client.LostPassword{Username: "nobody"}))

		code = testenv.Must(w.Operator().GiveResetCode(ctx, "@ada", social.StaffReset{ShowCode: true})).Code
		w.SkipTime(25 * time.Hour)
		noCode(anybody.ResetPassword(ctx, code, "a third password"))
	})
}

func TestSecondFactorIsRequiredAndSingleUse(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, signUp := w.T.Context(), client.SignUp{Username: "eve", Password: simcluster.Password, Key: "k"}
		w.Tokens["eve"] = testenv.Must(w.As(simcluster.Visitor, 0).SignUp(ctx, signUp)).Session.Token
		logIn := func(node int, code string) error {
			login := client.Login{Username: "eve", Password: simcluster.Password, Code: code}
			s, err := w.As(simcluster.Visitor, node).LogIn(ctx, login)
			if err == nil {
				w.Tokens["eve"] = s.Token
			}
			return err
		}
		var secret string
		code := func(ago time.Duration) string { return testenv.Must(totp.GenerateCode(secret, time.Now().Add(-ago))) }
		enable := func() []string {
			secret = testenv.Must(w.As("eve", 0).EnrolTwoFactor(ctx, simcluster.Password)).Secret
			w.Succeeds(logIn(1, ""))
			w.Refused(403, "code")(w.As("eve", 1).EnableTwoFactor(ctx, "12345"))
			return testenv.Must(w.As("eve", 1).EnableTwoFactor(ctx, code(0))).Codes
		}
		recovery := enable()
		w.Refused(401, "is required")(logIn(2, ""))
		w.Refused(409, "taken")(w.As(simcluster.Visitor, 2).SignUp(ctx, signUp))
		w.Refused(401, "wrong")(logIn(2, code(2*time.Minute)))
		w.Refused(401, "already used")(logIn(2, code(0))) // this code enabled the second factor
		time.Sleep(2 * time.Minute)
		for _, once := range []string{code(-30 * time.Second), strings.ToUpper(recovery[0])} {
			w.Succeeds(logIn(0, once[:3]+" "+once[3:]))
			w.Refused(401, "already used")(logIn(1, once))
		}
		w.Refused(401, "already used")(logIn(2, code(0))) // a newer code was used
		w.Settle()
		w.Equal("9", testenv.Must(w.As("eve", 2).Security(ctx)).RecoveryCodes)
		w.Succeeds(w.As("eve", 2).DisableTwoFactor(ctx, simcluster.Password))
		enable()
		w.Refused(401, "wrong")(logIn(2, recovery[1]))

		for _, unlock := range []bool{false, true} {
			given := testenv.Must(w.Operator().GiveResetCode(ctx, "@eve", social.StaffReset{TwoFactor: unlock, ShowCode: true}))
			w.Succeeds(w.As(simcluster.Visitor, 1).ResetPassword(ctx, given.Code, simcluster.Password))
			w.Equal("true", (logIn(2, "") == nil) == unlock)
		}
	})
}

func TestCodeGuessesAreCountedAcrossNodes(t *testing.T) {
	simcluster.WithCommunity(t, 5, func(w *simcluster.Simulation) {
		ctx := w.T.Context()
		secret := testenv.Must(w.As("ada", 0).EnrolTwoFactor(ctx, simcluster.Password)).Secret
		w.Succeeds(w.As("ada", 1).EnableTwoFactor(ctx, testenv.Must(totp.GenerateCode(secret, time.Now()))))
		// rush logs in 50 times concurrently through all nodes, and counts the replies by status.
		rush := func(password, code string) string {
			var mu sync.Mutex
			var wg sync.WaitGroup
			statuses := map[int]int{}
			for i := range 50 {
				wg.Go(func() {
					_, err := w.As(simcluster.Visitor, i%5).LogIn(ctx, client.Login{Username: "@ada", Password: password, Code: code})
					mu.Lock()
					defer mu.Unlock()
					statuses[client.StatusOf(err)]++
				})
			}
			wg.Wait()
			return fmt.Sprint(statuses)
		}
		w.Equal("map[401:10 429:40]", rush("a wrong password", "12345")) // none of these counts as a code guess
		time.Sleep(30 * time.Second)
		w.Equal("map[401:5 429:45]", rush(simcluster.Password, "12345"))
		time.Sleep(30 * time.Second)
		w.Equal("map[401:1 429:49]", rush(simcluster.Password, "12345"))
		time.Sleep(time.Minute)
		w.Equal("true", strings.HasPrefix(rush(simcluster.Password, testenv.Must(totp.GenerateCode(secret, time.Now()))), "map[0:1 "))
	})
}
