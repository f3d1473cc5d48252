package insights_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"reflect"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/accounts/graph"
	"grapevine/services/accounts/users"
	"grapevine/services/content/posts"
	"grapevine/services/discovery/insights"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

// world is two nodes that count half of the partitions each.
type world struct {
	*insights.Service
	t     *testing.T
	rows  *servicetest.Store
	users *users.Service
	posts *posts.Service
	graph *graph.Service
	nodes [2]*insights.Counter
	down  int // a node that does not answer, -1 for none
}

func simulate(t *testing.T, test func(t *testing.T, w *world)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, rows: servicetest.New(nil), down: -1}
		var err error
		w.users, err = users.New(users.Config{Secrets: secrets.NewKeyring(secrets.Secret{1}), Rows: w.rows, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1}})
		w.must(err)
		w.posts = posts.New(posts.Config{Rows: w.rows, Users: w.users})
		w.graph = graph.New(graph.Config{Rows: w.rows, Users: w.users})
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		for i := range w.nodes {
			w.nodes[i] = insights.NewCounter(insights.Config{
				Rows: w.rows, Users: w.accounts, Versions: w.versions,
				Serves: func(p store.Partition) bool { return int(p)%2 == i },
			})
			running.Go(func() { w.nodes[i].Run(ctx) })
		}
		w.Service = insights.New(w, time.Now)
		defer func() { cancel(); running.Wait() }()
		test(t, w)
	})
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// accounts implements insights.Config.Users.
func (w *world) accounts(p store.Partition, after string, limit int) (page []store.Entry, err error) {
	for len(page) < limit {
		all, _, err := w.rows.ScanIndex(w.t.Context(), store.IndexRange{Family: schema.FamilyUser, After: after, Limit: 1})
		if err != nil || len(all) == 0 {
			return page, err
		}
		if after = all[0].Key.Sort; servicetest.PartitionOf(all[0].Key.Slot) == p {
			page = append(page, all[0])
		}
	}
	return page, nil
}

func (w *world) versions() []uint64 {
	all := make([]uint64, servicetest.Partitions)
	for i := range all {
		all[i] = w.rows.Last()
	}
	return all
}

// Partitions, Assign and Ask implement insights.Nodes.
func (w *world) Partitions() int { return servicetest.Partitions }

func (w *world) Assign(partitions []store.Partition, tried func(string, store.Partition) bool) map[string][]store.Partition {
	deal := map[string][]store.Partition{}
	for _, p := range partitions {
		if node := fmt.Sprint(int(p) % 2); !tried(node, p) {
			deal[node] = append(deal[node], p)
		}
	}
	return deal
}

func (w *world) Ask(ctx context.Context, node string, request []byte) ([]byte, error) {
	if node == fmt.Sprint(w.down) {
		return nil, store.ErrUnavailable
	}
	return w.nodes[node[0]-'0'].Answer(ctx, request)
}

// action is something that an account did.
type action struct {
	who, kind string // kind is named as in social.Period
	at        time.Time
	reply     bool
	tag, lang string
}

// reference is a naive implementation: it records all actions and scans them for each figure.
type reference struct{ actions []action }

// days, weeks and months name a period by its first day.
func day(t time.Time) string   { return t.Format(time.DateOnly) }
func month(t time.Time) string { return t.Format("2006-01") + "-01" }
func week(t time.Time) string {
	for t.Weekday() != time.Monday {
		t = t.AddDate(0, 0, -1)
	}
	return day(t)
}

// count returns the number of matching actions, and of distinct accounts that did them.
func (d *reference) count(match func(action) bool) (actions, accounts int) {
	who := map[string]bool{}
	for _, a := range d.actions {
		if match(a) {
			actions++
			who[a.who] = true
		}
	}
	return actions, len(who)
}

func (d *reference) period(start string, in func(time.Time) string) social.Period {
	p := social.Period{Start: start}
	during := func(kind string) func(action) bool {
		return func(a action) bool { return in(a.at) == start && a.kind == kind }
	}
	p.SignUps, _ = d.count(during("sign-up"))
	p.Posts, _ = d.count(during("post"))
	p.Replies, _ = d.count(func(a action) bool { return in(a.at) == start && a.reply })
	p.Follows, _ = d.count(during("follow"))
	p.Likes, _ = d.count(during("like"))
	_, p.Active = d.count(func(a action) bool { return in(a.at) == start && a.kind != "sign-up" })
	return p
}

// newcomers returns how many accounts signed up in a week and were active in another.
func (d *reference) newcomers(signedUp, active string) (n int) {
	for _, came := range d.actions {
		if came.kind != "sign-up" || week(came.at) != signedUp {
			continue
		}
		if actions, _ := d.count(func(a action) bool { return a.who == came.who && a.kind != "sign-up" && week(a.at) == active }); actions > 0 {
			n++
		}
	}
	return n
}

func TestFiguresMatchReferenceImplementation(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		d := w.randomActivity(rand.New(rand.NewPCG(1, 2)), 40*24*time.Hour)
		for by, in := range map[string]func(time.Time) string{social.ByDay: day, social.ByWeek: week, social.ByMonth: month} {
			got, coverage, err := w.Insights(t.Context(), by)
			w.must(err)
			if coverage != (store.Coverage{Asked: servicetest.Partitions, Answered: servicetest.Partitions}) || len(got.Periods) < 12 || got.Periods[len(got.Periods)-1].Start != in(time.Now().UTC()) {
				t.Fatalf("by %s: %+v of %+v", by, coverage, got.Periods)
			}
			for _, p := range got.Periods {
				if want := d.period(p.Start, in); p != want {
					t.Errorf("by %s: %+v, want %+v", by, p, want)
				}
			}
			for i, n := range got.Retention {
				for later, active := range n.Active {
					if want := d.newcomers(n.Week, got.Retention[i+later].Week); active != want {
						t.Errorf("by %s: of the newcomers of %s, %d were active %d weeks later, want %d", by, n.Week, active, later, want)
					}
				}
			}
			since := func(a action) bool { return day(a.at) >= got.Periods[0].Start }
			for _, u := range got.Tags {
				if posts, authors := d.count(func(a action) bool { return a.tag == u.Tag && since(a) }); u.Posts != posts || u.Authors != authors {
					t.Errorf("by %s: %+v, want %d posts by %d", by, u, posts, authors)
				}
			}
			for _, u := range got.Languages {
				if posts, authors := d.count(func(a action) bool { return a.lang == u.Language && since(a) }); u.Posts != posts || u.Authors != authors {
					t.Errorf("by %s: %+v, want %d posts by %d", by, u, posts, authors)
				}
			}
			if len(got.Tags) != 3 || len(got.Languages) != 2 || got.Tags[0].Authors < got.Tags[2].Authors {
				t.Errorf("by %s: hashtags %+v, languages %+v", by, got.Tags, got.Languages)
			}
		}
	})
}

// randomActivity performs random actions, and returns those that were not undone.
func (w *world) randomActivity(random *rand.Rand, span time.Duration) *reference {
	w.t.Helper()
	d, ctx := &reference{}, w.t.Context()
	var people []social.Identity
	var written []social.Post
	texts := map[string]string{"en": "this is what we have of it all and #%s", "de": "das ist nicht der wein und die #%s"}
	for until := time.Now().Add(span); time.Now().Before(until); time.Sleep(time.Duration(random.IntN(int(4 * time.Hour)))) {
		countUse := func(who, kind string) *action {
			d.actions = append(d.actions, action{who: who, kind: kind, at: time.Now().UTC()})
			return &d.actions[len(d.actions)-1]
		}
		if len(people) < 3 || random.IntN(8) == 0 {
			s, err := w.users.Create(ctx, social.NewUser{Username: fmt.Sprint("p", len(people)), Password: "correct horse"})
			w.must(err)
			people = append(people, social.Identity{User: s.User.ID})
			countUse(s.User.ID, "sign-up")
			continue
		}
		who, other := people[random.IntN(len(people))], people[random.IntN(len(people))]
		switch kind := random.IntN(4); {
		case kind < 2 || len(written) == 0:
			lang, tag := []string{"en", "de"}[random.IntN(2)], []string{"grape", "wine", "rare"}[min(random.IntN(8)/3, 2)]
			n := social.NewPost{Text: fmt.Sprintf(texts[lang], tag)}
			if len(written) > 0 && kind == 0 {
				n.ReplyTo = written[random.IntN(len(written))].ID
			}
			p, err := w.posts.Create(ctx, who, n)
			w.must(err)
			if random.IntN(6) == 0 { // deleted data no longer counts
				w.must(w.posts.Delete(ctx, who, p.ID))
				continue
			}
			written = append(written, p)
			a := countUse(who.User, "post")
			a.reply, a.tag, a.lang = n.ReplyTo != "", tag, lang
		case kind == 2 && who != other:
			before := len(w.rows.Keys(schema.FamilyFollowing))
			w.must(w.graph.Follow(ctx, who, who.User, other.User))
			if len(w.rows.Keys(schema.FamilyFollowing)) > before {
				countUse(who.User, "follow")
			}
		case kind == 3:
			before := len(w.rows.Keys(schema.FamilyLiked))
			w.must(w.posts.Like(ctx, who, written[random.IntN(len(written))].ID))
			if len(w.rows.Keys(schema.FamilyLiked)) > before {
				countUse(who.User, "like")
			}
		}
	}
	return d
}

func TestUnresponsiveNodeIsReportedAsMissingCoverage(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		w.randomActivity(rand.New(rand.NewPCG(3, 4)), 24*time.Hour)
		w.down = 1
		if _, coverage, err := w.Insights(t.Context(), social.ByDay); err != nil || coverage.Answered != servicetest.Partitions/2 {
			t.Errorf("%+v, %v", coverage, err)
		}
		w.down = -1
		if _, _, err := w.Insights(t.Context(), "year"); social.KindOf(err) != social.Invalid {
			t.Errorf("by year: %v", err)
		}
	})
}

func TestUnchangedPartitionsAreCountedOnce(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		w.randomActivity(rand.New(rand.NewPCG(5, 6)), 24*time.Hour)
		first, _, err := w.Insights(t.Context(), social.ByWeek)
		w.must(err)
		before, _ := w.rows.Counts()
		again, _, err := w.Insights(t.Context(), social.ByWeek)
		w.must(err)
		if after, _ := w.rows.Counts(); after != before || !reflect.DeepEqual(first, again) {
			t.Errorf("%d further reads, %+v, then %+v", after-before, first, again)
		}
		_, err = w.users.Create(t.Context(), social.NewUser{Username: "newcomer", Password: "correct horse"})
		w.must(err)
		later, _, err := w.Insights(t.Context(), social.ByWeek)
		w.must(err)
		if n := len(later.Periods) - 1; later.Periods[n].SignUps != first.Periods[n].SignUps+1 {
			t.Errorf("%+v, then %+v", first.Periods[n], later.Periods[n])
		}
	})
}
