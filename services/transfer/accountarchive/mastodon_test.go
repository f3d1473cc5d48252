package accountarchive_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/services/accounts/users"
	"grapevine/services/social"
	"grapevine/services/transfer/accountarchive"
	"grapevine/testnet/testenv"
)

func TestEveryFileThatARealMastodonExportsIsImported(t *testing.T) {
	t.Parallel()
	dir := testenv.Data(t, "mastodon-server/exports")
	files := testenv.Must(os.ReadDir(dir))
	w := newWorld(t)
	w.Dir, w.at = t.TempDir(), w.at.AddDate(1, 0, 0) // after the export
	me, friend := w.signUp("a10"), w.signUp("a11")
	for _, name := range []string{"a2", "a4", "b3"} {
		w.signUp(name)
	}
	w.Federation = onePost{users: w.users, url: "https://m.test/users/a11/statuses/117876339766333373", id: w.post(friend, social.NewPost{Text: "theirs"}).ID}
	cases := map[string]struct {
		kind    string
		want    social.Imported
		skipped string
	}{
		"archive.tar.gz":         {"", social.Imported{Profile: true, Posts: 12, Files: 6, Bookmarks: 1}, "like repost"},
		"blocked_accounts.csv":   {"blocks", social.Imported{Blocks: 1}, ""},
		"blocked_domains.csv":    {"domains", social.Imported{Domains: 1}, ""},
		"bookmarks.csv":          {"bookmarks", social.Imported{Bookmarks: 1}, ""},
		"following_accounts.csv": {"", social.Imported{Following: 2}, ""},
		"lists.csv":              {"", social.Imported{Lists: 1, Members: 2}, ""},
		"muted_accounts.csv":     {"", social.Imported{Mutes: 1}, ""},
	}
	for _, f := range files {
		c, known := cases[f.Name()]
		content, err := os.ReadFile(filepath.Join(dir, f.Name()))
		w.must(err)
		done, err := w.Import(t.Context(), bytes.NewReader(content), me, me.User, c.kind)
		var skipped []string
		for _, s := range done.Skipped {
			skipped = append(skipped, s.Type)
		}
		slices.Sort(skipped)
		c.want.Complete, c.want.Skipped = true, done.Skipped
		if !known || err != nil || fmt.Sprint(done) != fmt.Sprint(c.want) || strings.Join(skipped, " ") != c.skipped {
			t.Errorf("%s: %+v, %v", f.Name(), done, err)
		}
	}

	var attached []string
	for _, p := range w.shown(me, me) {
		for _, m := range p.Media {
			attached = append(attached, fmt.Sprint(m.Description, " ", m.Type, " ", m.Width, " ", m.Silent))
		}
	}
	want := []string{"alt of a.mp3 audio/mpeg 0 false", "alt of small.png image/png 320 false", "alt of sound.mp4 video/mp4 320 false", "alt of tiny.gif video/mp4 31 true"}
	if slices.Sort(attached); !slices.Equal(attached, want) {
		t.Errorf("the posts have the files %q", attached)
	}
	if u, err := w.users.Get(t.Context(), me.User); err != nil || u.DisplayName != "Ten Ä" || u.Avatar == "" || u.Header == "" {
		t.Errorf("the profile is %+v, %v", u, err)
	}
}

// onePost is a federation that finds one post by its URL, and members by the names in their addresses.
type onePost struct {
	accountarchive.Federation
	url, id string
	users   *users.Service
}

func (onePost) On(context.Context) bool { return true }
func (onePost) Base() string            { return "https://new.test" }

func (f onePost) Posts(context.Context, []string, time.Duration) map[string]string {
	return map[string]string{f.url: f.id}
}

func (f onePost) Accounts(ctx context.Context, addresses []string, _ time.Duration) (map[string]string, error) {
	ids := map[string]string{}
	for _, address := range addresses {
		name, _, _ := strings.Cut(address, "@")
		u, _ := f.users.Get(ctx, "@"+name)
		ids[address] = u.ID
	}
	return ids, nil
}
