package simulation

import (
	"context"
	"strings"
	"sync"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/internal/people"
)

// revokedToken is the token of an account whose password was changed. The account has no posts.
type revokedToken struct {
	account, token string
	losses         int // of disks, before the sign-up
}

// revokedTokens is safe for concurrent use.
type revokedTokens struct {
	mu   sync.Mutex
	all  []revokedToken
	sure int // the first so many were revoked before the last check, so all owners know of them
}

// changePassword creates an account, uses its token, and changes its password.
func (w *world) changePassword(a Action) {
	const password = "the first password"
	name := strings.Replace(string(w.value()), "value-", "careful_", 1)
	w.session(a).queue <- func() {
		ctx, losses := context.Background(), w.ledger.now()
		api := w.web.At("http://" + string(w.id(a.Node))).With(client.WithSession(""))
		me, err := api.SignUp(ctx, client.SignUp{Username: name, Password: password})
		if err != nil {
			return
		}
		for number := 1; number <= maxNodes; number++ { // so that their caches have the account
			_, _ = api.At("http://" + string(w.id(number))).With(client.WithToken(me.Session.Token)).CurrentSession(ctx)
		}
		change := client.NewPassword{Current: password, New: "the second password"}
		if api.With(client.WithToken(me.Session.Token)).SetPassword(ctx, client.Me, change) == nil {
			w.revoked.mu.Lock()
			defer w.revoked.mu.Unlock()
			w.revoked.all = append(w.revoked.all, revokedToken{me.ID, me.Session.Token, losses})
		}
	}
}

// surelyRevoked returns the tokens that all owners know to be revoked.
func (w *world) surelyRevoked() (tokens []revokedToken) {
	w.revoked.mu.Lock()
	defer w.revoked.mu.Unlock()
	for _, t := range w.revoked.all[:w.revoked.sure] {
		if t.losses == w.ledger.now() {
			tokens = append(tokens, t)
		}
	}
	return tokens
}

// useOldToken tries to write and to read with each revoked token.
func (w *world) useOldToken(a Action) {
	w.session(a).queue <- func() {
		for _, t := range w.surelyRevoked() {
			for _, r := range [][2]string{
				{"POST /v1/posts", `{"text":"not mine","visibility":"public"}`},
				{"POST /v1/posts", `{"text":"not mine"}`},
				{"POST /api/v1/statuses", `{"status":"not mine","visibility":"public"}`},
				{"POST /v1/media", string(people.SoundOf("not mine"))},
				{"POST /v1/notifications", `{"channel":"news","message":"not mine"}`}, // needs nothing of the account
				{"POST /v1/sessions/current/renew"},
				{"GET /v1/sessions/current"},
			} {
				old := &app{w: w, token: t.token}
				if old.ask(a.Node, r[0], "application/json", r[1], nil) && t.losses == w.ledger.now() {
					w.trace.fail(RevokedCannotAct, "%s accepts %s with a revoked token", w.id(a.Node), r[0])
				}
			}
		}
	}
}

// judgeRevoked checks that no request with a revoked token has left a post, whatever its response was.
func (w *world) judgeRevoked() {
	api := w.web.At("http://" + string(w.anyUp().ID())).With(client.WithSession(""))
	for _, t := range w.surelyRevoked() {
		posts, err := api.UserPosts(context.Background(), t.account, social.PageRequest{})
		if err != nil || len(posts.Items) > 0 {
			w.trace.fail(RevokedCannotAct, "an account with only a revoked token has %d posts, %v", len(posts.Items), err)
		}
	}
	w.revoked.mu.Lock()
	defer w.revoked.mu.Unlock()
	w.revoked.sure = len(w.revoked.all)
}
