package frommastodon_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fxamacker/cbor/v2"

	"grapevine/node/transfer/frommastodon"
	"grapevine/services/platform/schema"
	"grapevine/services/transfer/takeover"
	"grapevine/store"
)

func TestADryRunChangesNothingAndSaysWhatWillCome(t *testing.T) {
	withCommunity(t, func(f *fixture) {
		dry := f.takeOver(dryRun)
		f.Equal("[]", f.Remains([]string{"old.example", "Ada", "tea"}))
		actual := f.takeOver()
		f.Equal(fmt.Sprint(changes(actual), actual.Files, actual.FileBytes, len(actual.Notes)), fmt.Sprint(changes(dry), dry.Files, dry.FileBytes, len(dry.Notes)))
		f.Equal("3 true", dry.Files, dry.DataBytes > 0)
	})
}

// meanwhile is what happens on Mastodon after the first run.
const meanwhile = `update statuses set text = 'Oolong', edited_at = now() where id = ` + teaPost + `;
	update statuses set deleted_at = now() where id = ` + repost + `;
	delete from statuses where id = ` + remoteReply + `;
	insert into statuses (id, account_id, text) select 112000000000000000 + n, 2, 'New' from generate_series(1, 9) n;
	delete from favourites where id = 1;
	update follows set id = 20, notify = false where id = 1;
	delete from blocks;
	update oauth_access_tokens set revoked_at = now() where id = 4;
	update accounts set locked = true, avatar_file_name = null where id = ` + ada + `;
	delete from users where id = 5`

var afterwards = []exchange{
	{"ada", "GET /api/v1/statuses/" + teaPost, "content favourites_count replies_count media_attachments.url", "<p>Oolong</p> 1 0 " + site + cupPath},
	{"ada", "GET /api/v1/timelines/tag/tea", "id", ""},
	{"ada", "GET /api/v1/statuses/" + remoteReply, "", "404"},
	{"ada", "GET /api/v1/statuses/" + remotePost, "reblogged reblogs_count", "false 0"},
	{"ada", "GET /api/v1/accounts/2", "statuses_count", "10"},
	{"ada", "GET /api/v1/accounts/relationships?id[]=" + bob, "following notifying", "true false"},
	{"ada", "GET /api/v1/blocks", "id", ""},
	{"ada", "GET /api/v1/notifications", "id", "16 11"},
	{"ada", "GET /api/v2/filters", "id", "6"},
	{"reader", "GET /api/v1/accounts/verify_credentials", "", "401"},
	{visitor, "GET /api/v1/accounts/" + ada, "locked", "true"},
	{visitor, "GET " + facePath, "", "404"},
	{server, "GET /users/sso", "", "410"},
}

func TestASecondRunBringsOnlyWhatHasChanged(t *testing.T) {
	withCommunity(t, func(f *fixture) {
		f.takeOver(copyOnly)
		f.Equal("", changes(f.takeOver(copyOnly)))
		f.answers([]exchange{{visitor, `POST /v1/users {"username": "new", "password": "a long password"}`, "", "503"}})
		f.exec(meanwhile)
		second := f.takeOver()
		f.Equal("members +1 -1, deleted members +1 -0, tokens +0 -1, blocks +0 -1, follows +1 -1, posts +10 -1, replies and quotes +0 -1, open polls +1 -0, "+
			"reposts +0 -1, likes +0 -1, scheduled posts +1 -0, notifications +0 -2", changes(second))
		f.Equal("0", second.Files)
		f.answers(afterwards)
		f.Equal("[] []", f.eve.Inbox(), f.pushes())
	})
}

var errCrash = errors.New("the command has crashed")

// crashing makes a run end at a write. That may have arrived in part.
func (f *fixture) crashing(at int64, half bool) func(*frommastodon.Config) {
	var writes atomic.Int64
	return f.intercept(func(r *takeover.Request) error {
		if r.Write == nil && r.File == nil || writes.Add(1) < at {
			return nil
		}
		if half && len(r.Write) > 1 {
			r.Write = r.Write[len(r.Write)/2:]
			_, _ = f.Operator().Takeover(f.T.Context(), must(cbor.Marshal(r)), nil) // the run fails either way
		}
		return errCrash
	})
}

// intercept lets a function change or fail the requests of a run.
func (f *fixture) intercept(change func(*takeover.Request) error) func(*frommastodon.Config) {
	return func(cfg *frommastodon.Config) {
		cfg.Node = nodeFunc(func(ctx context.Context, request []byte, content io.Reader) ([]byte, error) {
			var r takeover.Request
			if err := errors.Join(cbor.Unmarshal(request, &r), change(&r)); err != nil {
				return nil, err
			}
			return f.Operator().Takeover(ctx, must(cbor.Marshal(r)), content)
		})
	}
}

func TestARunGoesOnAfterAnyCrash(t *testing.T) {
	withCommunity(t, func(f *fixture) {
		random := rand.New(rand.NewPCG(1, 2))
		for _, stage := range []struct {
			sql    string
			writes int64
			want   []exchange
		}{{"select", 30, copied}, {meanwhile, 12, afterwards}} {
			f.exec(stage.sql)
			crashes := 0
			for ; ; crashes++ {
				if _, err := f.try(copyOnly, f.crashing(2+random.Int64N(stage.writes)+int64(crashes), crashes%2 == 0)); !errors.Is(err, errCrash) {
					f.Succeeds(err)
					break
				}
			}
			f.takeOver()
			f.answers(stage.want)
			f.Equal("true", crashes > 2)
		}
		f.Equal("[]", f.eve.Inbox())
	})
}

func TestALargerCommunityArrivesWhileANodeFails(t *testing.T) {
	simulate(t, func(f *fixture) {
		f.exec("alter database postgres set grapevine.posts = 2000")
		f.load("generate.sql")
		var crashed atomic.Bool
		report := f.takeOver(func(cfg *frommastodon.Config) {
			cfg.ChunkSize, cfg.Progress = 500, func(_ string, done, total int) {
				if done > total/4 && !crashed.Swap(true) {
					f.Net.Crash(f.Nodes[2].Name)
				}
			}
		})
		f.Equal("true", crashed.Load())
		for _, table := range report.Tables {
			if want := map[string]int{"posts": 1600, "reposts": 100, "likes": 400, "notifications": 200}[table.Name]; table.Cluster != cmp.Or(want, table.Source) {
				t.Errorf("%+v, want %d", table, want)
			}
		}
		f.answers([]exchange{{visitor, "GET /api/v1/accounts/lookup?acct=account1", "statuses_count", "250"}})
	})
}

// losingBookmarks keeps the bookmarks of a run from arriving.
func (f *fixture) losingBookmarks() func(*frommastodon.Config) {
	return f.intercept(func(r *takeover.Request) error {
		for i, record := range r.Write {
			if len(record.Rows) > 0 && record.Rows[0].Key.Family == schema.FamilyBookmarked {
				r.Write[i].Rows = []store.Mutation{}
			}
		}
		return nil
	})
}

func TestARowThatHasNotArrivedIsADifferenceAndComesWithTheNextRun(t *testing.T) {
	withCommunity(t, func(f *fixture) {
		report := must(f.try(f.losingBookmarks()))
		f.Equal("[{bookmarks that the cluster lacks 1 [1] false}]", report.Differences)
		f.answers([]exchange{{server, "GET /users/Ada", "", "503"}})
		f.Equal("bookmarks +1 -0", changes(f.takeOver()))
		f.answers([]exchange{{server, "GET /users/Ada", "type", "Person"}})
	})
}

func TestTheOperatorCanOpenTheClusterDespiteADifference(t *testing.T) {
	withCommunity(t, func(f *fixture) {
		report := must(f.try(f.losingBookmarks(), func(cfg *frommastodon.Config) { cfg.AcceptDifferences = true }))
		f.Equal("1", len(report.Differences))
		f.answers([]exchange{{server, "GET /users/Ada", "type", "Person"}})
	})
}

func TestAMissingFileIsAnnouncedAndComesOnceItIsThere(t *testing.T) {
	withCommunity(t, func(f *fixture) {
		f.Succeeds(os.Remove(filepath.Join(f.media, facePath)))
		for range 2 {
			report := f.takeOver(oneChunk)
			f.announces(report, "missing from --media 1 ["+strings.TrimPrefix(facePath, "/system/"))
			f.Equal("true", report.Seconds < 60) // of virtual time: it is not retried
		}
		f.addFile(facePath)
		f.Equal("1 "+facePath, f.takeOver().Files, f.ask(visitor, "GET "+facePath).Body)
	})
}

func TestWhatCannotSucceedIsRefusedBeforeAnythingIsWritten(t *testing.T) {
	withCommunity(t, func(f *fixture) {
		refused := func(want string, options ...func(*frommastodon.Config)) {
			t.Helper()
			if _, err := f.try(options...); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
		with := func(old, instead string) func(*frommastodon.Config) {
			return func(cfg *frommastodon.Config) {
				cfg.Env = must(frommastodon.ParseEnv(strings.NewReader(strings.Replace(environment, old, instead, 1))))
			}
		}
		refused("--public-url https://other.example", with("old.example", "other.example"))
		refused("without the right OTP_SECRET", with("OTP_SECRET", "OTHER"))
		refused("use the same release", func(cfg *frommastodon.Config) { cfg.Release = "v0" })
		refused("not Mastodon's", func(cfg *frommastodon.Config) {
			cfg.Database = strings.Replace(cfg.Database, "/postgres?", "/template1?", 1)
		})
		f.exec("update schema_migrations set version = 20221104133904")
		refused("Mastodon 4.0")
		f.exec("update schema_migrations set version = 20990101000000; alter table statuses rename visibility to audience")
		refused("visibility")
		f.exec("alter table statuses rename audience to visibility")
		f.announces(f.takeOver(dryRun), "20990101000000")
		media := f.media
		f.media = t.TempDir()
		refused("--media does not have Mastodon's files")
		f.media = media
		f.Equal("[]", f.Remains([]string{"old.example", "Ada"}))
		f.Join("first")
		refused("already has accounts")
	})
}
