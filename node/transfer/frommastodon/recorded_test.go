package frommastodon_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"grapevine/services/social"
	"grapevine/testnet/testenv"
)

// recordedPaths has what is compared of the replies that a real Mastodon gave, by the end of the route.
func recordedPaths(route string) string {
	switch route, _, _ = strings.Cut(path.Base(route), "?"); route {
	case "home", "statuses", "bookmarks", "favourites":
		return `id uri url created_at edited_at visibility language sensitive spoiler_text in_reply_to_id account.id reblog.id mentions.id tags.name emojis.url
			favourites_count reblogs_count replies_count poll.id poll.options.votes_count media_attachments.id media_attachments.url media_attachments.preview_url media_attachments.description`
	case "notifications":
		return "id type created_at account.id account.acct account.followers_count status.id report.id"
	case "conversations":
		return "id unread accounts.id last_status.id"
	case "markers":
		return "home.last_read_id home.version"
	case "followed_tags":
		return "name url following"
	}
	return "id acct url locked note avatar header fields.name title phrase context"
}

type recordedLogins struct {
	Tokens, Env map[string]string
	Secret      string   `json:"carol_totp"`
	BackupCodes []string `json:"carol_backup_codes"`
}

// withRecorded runs a test with the database and the files of a real Mastodon.
func withRecorded(t *testing.T, test func(*fixture, recordedLogins)) {
	dir := testenv.Data(t, "mastodon-server")
	tables, err := exec.CommandContext(t.Context(), testenv.Program(t, "python3"), dir+"/to_sql.py").Output()
	if err != nil {
		t.Fatal(err)
	}
	simulateAt(t, "https://old.test", func(f *fixture) {
		var logins recordedLogins
		f.Succeeds(json.Unmarshal(must(os.ReadFile(dir+"/logins.json")), &logins))
		f.env, f.media = "", dir
		for name, value := range logins.Env {
			f.env += fmt.Sprintf("%s=%s\n", name, value)
		}
		f.exec(string(tables) + "update scheduled_statuses set scheduled_at = now() + interval '1 day'")
		test(f, logins)
	})
}

func TestAppsAndServersGetWhatARealMastodonAnswered(t *testing.T) {
	withRecorded(t, func(f *fixture, logins recordedLogins) {
		var answers map[string]map[string]any
		f.Succeeds(json.Unmarshal(must(os.ReadFile(f.media+"/answers.json")), &answers))
		f.Succeeds(f.Operator().ChangeSettings(f.T.Context(), social.SettingsPatch{RemoteDays: new(36500)}))
		f.Equal("false", strings.Contains(fmt.Sprint(f.takeOver().Notes), "unknown"))

		for _, name := range []string{"admin", "Alice"} {
			f.Equal("true", len(answers[name+"@old.test"]) > 10)
			for route, want := range answers[name+"@old.test"] {
				paths := recordedPaths(route)
				if strings.HasPrefix(path.Base(route), "follow") {
					route += "?max_id=1000" // for Mastodon's order
				}
				f.answers([]exchange{{logins.Tokens[name], "GET /api/v1/" + route, paths, valuesOf(want, paths)}})
			}
		}
		for uri, want := range answers["activitypub"] {
			const paths = "id type inbox outbox featured publicKey.id endpoints.sharedInbox icon.url attributedTo attachment.url orderedItems.id"
			f.answers([]exchange{{server, "GET " + strings.TrimPrefix(uri, f.site), paths, valuesOf(want, paths)}})
		}
		carol := func(code string) int { return f.logIn("carol", "password of carol", code) }
		f.Equal("401 201 201", carol(""), carol(must(totp.GenerateCode(logins.Secret, time.Now()))), carol(logins.BackupCodes[3]))
	})
}
