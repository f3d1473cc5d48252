package bulkimport_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/accounts/users"
	"grapevine/services/content/posts"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/services/transfer/bulkimport"
	"grapevine/store"
)

// world is a cluster that imports files.
type world struct {
	*bulkimport.Service
	t     *testing.T
	rows  *servicetest.Store
	users *users.Service
	posts *posts.Service
	pacer pacer
}

// inBubble runs a test in virtual time.
func inBubble(t *testing.T, test func(t *testing.T, w *world)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { test(t, newWorld(t)) })
}

func newWorld(t *testing.T) *world {
	t.Helper()
	w := &world{t: t, rows: servicetest.New(nil)}
	var err error
	w.users, err = users.New(users.Config{Secrets: secrets.NewKeyring(secrets.Secret{1}), Rows: w.rows, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1}})
	w.must(err)
	w.posts = posts.New(posts.Config{Rows: w.rows, Users: w.users})
	w.Service = bulkimport.New(bulkimport.Config{
		Rows: w.rows, Users: w.users, Posts: w.posts, PartitionOf: servicetest.PartitionOf, Pacer: &w.pacer, Now: time.Now,
	})
	return w
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// importFile imports a file and returns the rejected lines as "LINE FIELD".
func (w *world) importFile(file string) (done social.BulkDone, refused []string) {
	w.t.Helper()
	done, err := w.Import(w.t.Context(), strings.NewReader(file), "", nil, false, func(lines []social.BulkLine) error {
		for _, l := range lines {
			refused = append(refused, fmt.Sprintf("%d %s", l.Line, l.Field))
		}
		return nil
	})
	w.must(err)
	return done, refused
}

// all returns every row with its value.
func (w *world) all() map[string]string {
	w.t.Helper()
	all := map[string]string{}
	for f := range schema.Kinds() {
		for _, k := range w.rows.Keys(f) {
			row, err := w.rows.Get(w.t.Context(), k)
			w.must(err)
			last, _ := row.Last()
			all[k.String()] = string(last.Value)
		}
	}
	return all
}

// sampleFile is formatted as some editors save files: with a byte order mark, \r\n and a trailing
// empty line. Some lines have times.
const sampleFile = "\ufeff" + `{"type":"user","id":"17","username":"Ada","bio":"of numbers","created_at":"1999-05-01T12:00:00Z"}` + "\r\n" +
	`{"type":"user","id":"18","username":"bob"}` + "\r\n" +
	`{"type":"follow","user":"18","other":"17"}` + "\r\n" +
	`{"type":"post","id":"5","author":"17","text":"Hello @bob, #grape","created_at":"1999-05-02T08:30:00Z"}` + "\r\n" +
	`{"type":"post","id":"6","author":"18","text":"Yes?","reply_to":"5"}` + "\r\n" +
	`{"type":"like","user":"18","post":"5"}` + "\r\n\r\n"

var villagers = social.BulkDone{Lines: 6, Users: 2, Follows: 1, Posts: 2, Likes: 1, Complete: true}

func TestImportCreatesAccountsFollowsPostsAndLikes(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		if done, refused := w.importFile(sampleFile); done != villagers || len(refused) > 0 {
			t.Errorf("took %+v, refused %q", done, refused)
		}
		ada, err := w.users.Get(t.Context(), "@ada")
		w.must(err)
		if ada.Bio != "of numbers" || ada.CreatedAt.Format(time.DateOnly) != "1999-05-01" {
			t.Errorf("%+v", ada)
		}
		bob, err := w.users.Get(t.Context(), "@bob")
		w.must(err)
		his, _, err := w.posts.Archive(t.Context(), bob.ID, "", 10)
		w.must(err)
		p, err := w.posts.Get(t.Context(), social.Identity{}, his[0].ReplyTo)
		w.must(err)
		if p.Author != ada.ID || !slices.Equal(p.Mentions, []string{bob.ID}) || !slices.Equal(p.Tags, []string{"grape"}) || p.ImportedAt == nil || p.CreatedAt.Format(time.DateOnly) != "1999-05-02" {
			t.Errorf("%+v", p)
		}
	})
}

func TestAPostWithoutAVisibilityIsNoMorePublicThanItsAuthorsDefaultOrLock(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		const people = `{"type":"user","id":"1","username":"ada"}
{"type":"user","id":"2","username":"bob"}
{"type":"user","id":"3","username":"cyd"}
`
		w.importFile(people)
		ids, err := w.users.IDs(t.Context(), []string{"ada", "bob", "cyd"})
		w.must(err)
		unlisted := social.PostingDefaultsPatch{Visibility: new(social.Unlisted)}
		_, err = w.users.SetPostingDefaults(t.Context(), social.Identity{User: ids[1]}, ids[1], unlisted)
		w.must(err)
		_, err = w.users.Update(t.Context(), social.Identity{User: ids[2]}, ids[2], social.UserPatch{Locked: new(true)})
		w.must(err)

		w.importFile(people + `{"type":"post","id":"1","author":"1","text":"plain"}
{"type":"post","id":"2","author":"2","text":"default"}
{"type":"post","id":"3","author":"3","text":"locked"}
{"type":"post","id":"4","author":"3","text":"given","visibility":"public"}`)
		got := map[string]social.Visibility{}
		for _, id := range ids {
			posts, _, err := w.posts.Archive(t.Context(), id, "", 10)
			w.must(err)
			for _, p := range posts {
				got[p.Text] = p.Visibility
			}
		}
		want := map[string]social.Visibility{
			"plain": social.Public, "default": social.Unlisted, "locked": social.Followers, "given": social.Public,
		}
		if !maps.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}

func TestAReplyWithoutAVisibilityIsNoMorePublicThanItsParent(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		w.importFile(sampleFile + `{"type":"user","id":"19","username":"cyd"}
{"type":"post","id":"7","author":"17","text":"for some","visibility":"followers"}
{"type":"post","id":"8","author":"17","text":"for @bob and @cyd","visibility":"direct"}
{"type":"post","id":"9","author":"19","text":"to some","reply_to":"7"}`)
		w.importFile(`{"type":"post","id":"10","author":"19","text":"to both","reply_to":"8"}`)
		ids, err := w.users.IDs(t.Context(), []string{"ada", "bob", "cyd"})
		w.must(err)
		replies, _, err := w.posts.Archive(t.Context(), ids[2], "", 10)
		w.must(err)
		got := map[social.Visibility][]string{}
		for _, p := range replies {
			got[p.Visibility] = p.Recipients()
		}
		if want := (map[social.Visibility][]string{social.Followers: ids[:1], social.Direct: ids[:2]}); !maps.EqualFunc(got, want, slices.Equal) {
			t.Errorf("the replies are for %v, want %v", got, want)
		}
	})
}

// Whichever write fails, resending the file gives the same result as one successful import.
func TestReimportIsIdempotentEvenAfterFailure(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		w.importFile(sampleFile)
		before := w.all()
		time.Sleep(time.Hour)
		if done, _ := w.importFile(sampleFile); done != (social.BulkDone{Lines: 6, Unchanged: 6, Complete: true}) {
			t.Errorf("the second time it takes %+v", done)
		}
		if after := w.all(); !maps.Equal(before, after) {
			t.Error("sending it again changes rows")
		}
		families := len(before)
		for fails, failed := 1, true; failed; fails++ {
			w, failed = newWorld(t), false
			n := 0
			w.rows.Fail(func(_ []store.Key, write bool) error {
				if write {
					n++
				}
				if failed = failed || write && n == fails; failed {
					return errors.New("the node stops")
				}
				return nil
			})
			_, err := w.Import(t.Context(), strings.NewReader(sampleFile), "", nil, false, func([]social.BulkLine) error { return nil })
			if failed != (err != nil) {
				t.Fatalf("failing at write %d: %v", fails, err)
			}
			w.rows.Fail(nil)
			time.Sleep(time.Second) // lines without a time would now get a different one
			done, refused := w.importFile(sampleFile)
			if len(w.all()) != families || len(refused) > 0 || done.Lines != 6 {
				t.Errorf("failing at write %d: then %+v, refused %q, %d rows instead of %d", fails, done, refused, len(w.all()), families)
			}
		}
	})
}

func TestReimportDoesNotRestoreDeletedData(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		w.importFile(sampleFile)
		ada, err := w.users.Get(t.Context(), "@ada")
		w.must(err)
		hers, _, err := w.posts.Archive(t.Context(), ada.ID, "", 10)
		w.must(err)
		w.must(w.posts.Delete(t.Context(), social.Identity{User: ada.ID}, hers[0].ID))
		_, err = w.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{{Key: schema.AuthorPost(ada.ID, hers[0].ID), Op: store.Remove}}}) // as fan-out does
		w.must(err)
		if done, refused := w.importFile(sampleFile); done.Posts != 0 || !slices.Equal(refused, []string{"6 post"}) {
			t.Errorf("%+v, refused %q", done, refused)
		}
	})
}

func TestRejectedLineNamesFieldAndOthersAreImported(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		w.importFile(sampleFile)
		file, want := "", []string{}
		for _, c := range []struct{ line, field string }{
			{`nonsense`, ""},
			{`{"type":"account"}`, "type"},
			{`{"type":"user","username":"eve"}`, "id"},
			{`{"type":"user","id":"20","username":"eve","created_at":"yesterday"}`, "created_at"},
			{`{"type":"user","id":"20","username":"eve","created_at":"2300-01-01T00:00:00Z"}`, "created_at"},
			{`{"type":"user","id":"20","username":"e v e"}`, "username"},
			{`{"type":"user","id":"20","username":"ADA"}`, "username"},
			{`{"type":"user","id":"23","username":"eve","password_hash":"$2a$10$x"}`, "password_hash"},
			{`{"type":"user","id":"23","username":"eve","password":"correct horse"}`, "password"},
			{`{"type":"user","id":20.5,"username":"eve"}`, "id"},
			{`{"type":"user","id":true,"username":"eve"}`, "id"},
			{`{"type":"user","id":24,"username":"eve","email":"eve"}`, "email"},
			{`{"type":"user","id":24,"username":"eve","password_hash":"$2a$31$` + strings.Repeat("a", 53) + `"}`, "password_hash"},
			{`{"type":"like","user":17,"post":6,"created_at":"2300-01-01 00:00+00"}`, "created_at"},
			{`{"type":"post","id":"7","author":"20","text":"by nobody"}`, "author"},
			{`{"type":"post","id":"7","author":"@bob","text":""}`, "text"},
			{`{"type":"post","id":"7","author":"17","text":"x","visibility":"secret"}`, "visibility"},
			{`{"type":"post","id":"7","author":"17","text":"x","reply_to":"8"}`, "reply_to"},
			{`{"type":"follow","user":"17","other":"@ada"}`, "other"},
			{`{"type":"follow","user":"21","other":"17"}`, "user"}, // her line comes later
			{`{"type":"user","id":"21","username":"dora"}`, "-"},
			{`{"type":"like","user":"21","post":"nothing"}`, "post"},
			{`{"type":"like","user":"21","post":"5"}`, "-"},
			{`{"type":"post","id":"9","author":"17","text":"` + strings.Repeat("x", bulkimport.MaxLine) + `"}`, ""},
			{`{"type":"user","id":"22","username":"dora"}`, "username"},
			{"{\"type\":\"post\",\"id\":\"9\",\"author\":\"17\",\"text\":\"\xff\"}", ""},
		} {
			file += c.line + "\n"
			if c.field != "-" {
				want = append(want, fmt.Sprintf("%d %s", strings.Count(file, "\n"), c.field))
			}
		}
		if done, refused := w.importFile(file); !slices.Equal(refused, want) || done.Users != 1 || done.Likes != 1 || done.Refused != len(want) {
			t.Errorf("%+v\nrefused %q\nwant    %q", done, refused, want)
		}
	})
}

func TestAccountHasNoPasswordUntilHashIsImported(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		w.importFile(sampleFile)
		logIn := func() error {
			_, err := w.users.LogIn(t.Context(), "ada", "correct horse", "", "")
			return err
		}
		if social.KindOf(logIn()) != social.Unauthenticated {
			t.Error("an account without a password lets somebody in")
		}
		phc := w.hash("correct horse")
		for _, hash := range []string{phc, w.hash("another one")} { // only the first is used
			line := fmt.Sprintf(`{"type":"user","id":"17","username":"ada","password_hash":%q}`, hash)
			if done, _ := w.importFile(line); done.Unchanged != 1 {
				t.Errorf("%+v", done)
			}
			w.must(logIn())
		}
	})
}

// hash returns the hash of a password, read from an account that has this password.
func (w *world) hash(password string) string {
	w.t.Helper()
	made, err := w.users.Create(w.t.Context(), social.NewUser{Username: "somebody" + fmt.Sprint(len(password)), Password: password})
	w.must(err)
	row, err := w.rows.Get(w.t.Context(), schema.Credential(made.User.ID))
	w.must(err)
	c, err := schema.DecodeCredential(row)
	w.must(err)
	return c.PHC
}

func TestALongFileMakesFewWrites(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		var file strings.Builder
		file.WriteString(sampleFile)
		for i := range 3000 {
			fmt.Fprintf(&file, `{"type":"post","id":"p%d","author":"17","text":"post %d"}`+"\n", i, i)
		}
		if done, _ := w.importFile(file.String()); done.Posts != 3002 {
			t.Fatalf("%+v", done)
		}
		if _, writes := w.rows.Counts(); writes > 100 {
			t.Errorf("%d writes", writes)
		}
	})
}

func TestImportStopsWhenCancelled(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		done, err := w.Import(ctx, strings.NewReader(sampleFile), "", nil, false, func([]social.BulkLine) error { return nil })
		if err == nil || done.Complete {
			t.Errorf("%+v", done)
		}
	})
}
