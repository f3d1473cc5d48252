package jobs_test

import (
	"testing"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

func TestAWorkerTokenIsShownOnceAndEndsWithItsAccount(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		account := schema.User(w.who.User)
		write := func(m store.Mutation) {
			_, err := w.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{m}})
			w.must(err)
		}
		write(store.Mutation{Key: account, Op: store.Put})
		made, err := w.service.NewToken(t.Context(), w.who, "q", "farm", "k")
		w.must(err)
		if again, err := w.service.NewToken(t.Context(), w.who, "q", "farm", "k"); err != nil || again != made {
			t.Errorf("the repeated request returned %+v, %v, want %+v", again, err, made)
		}
		if all, err := w.service.Tokens(t.Context(), w.who, "q"); err != nil || len(all) != 1 || all[0].ID != made.ID || all[0].Token != "" {
			t.Errorf("the tokens are %+v, %v", all, err)
		}
		if who, err := w.service.Authenticate(t.Context(), made.Token); err != nil || who.User != w.who.User || who.Queue != "q" {
			t.Errorf("the token is of %+v, %v", who, err)
		}
		for _, token := range []string{"", "worker....", "worker.a.b.c.d", made.Token + "x", made.Token[len(social.WorkerTokenPrefix):]} {
			_, err := w.service.Authenticate(t.Context(), token)
			refusedWith(t, social.Unauthenticated, err)
		}
		for _, end := range []store.Mutation{schema.Set(account, schema.Text(schema.FieldSuspended, "an action")), {Key: account, Op: store.Remove}} {
			write(end)
			_, err = w.service.Authenticate(t.Context(), made.Token)
			refusedWith(t, social.Unauthenticated, err)
		}
		_, err = w.service.NewToken(t.Context(), w.who, social.ImportsQueue, "", "")
		refusedFor(t, "queue", err)
	})
}
