package transfer_test

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/node/transfer/sqlreplica"
	"grapevine/node/transfer/tables"
	"grapevine/services/discovery/search/text"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

// TestSQLReplicaMatchesCluster holds although nodes fail while the replica follows the feed, and
// the replica restarts. SQL queries on the replica must give the same results as the cluster's
// insights.
func TestSQLReplicaMatchesCluster(t *testing.T) {
	t.Parallel()
	rough := simcluster.LAN
	rough.Loss, rough.MaxDelay = 0.05, 50*time.Millisecond
	dir := t.TempDir()
	simcluster.Simulate(t, 3, rough, func(s *simcluster.Simulation) {
		if w := s.Send(0, simcluster.TheOperator(), "POST", "/v1/bulk", historicalData()); w.Code != http.StatusOK || !strings.Contains(w.Body.String(), `"refused":0`) {
			t.Fatalf("%d %s", w.Code, w.Body)
		}
		var people []*simcluster.Account
		for i := range 6 {
			people = append(people, s.SignUp(i%3, fmt.Sprint("person", i)))
		}
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		s.Expect(http.StatusCreated, 0, ada, "POST", "/v1/users/me/friends", map[string]string{"friend": "@bob"}, nil)
		s.Expect(http.StatusCreated, 0, bob, "POST", "/v1/users/me/friends", map[string]string{"friend": "@ada"}, nil)
		s.Converge()
		var acting sync.WaitGroup
		for i, who := range people {
			acting.Go(func() { randomActivity(s, who, people, rand.New(rand.NewPCG(uint64(i), 1))) })
		}
		file := filepath.Join(dir, "followed.db")
		for i := range 8 {
			switch i {
			case 2:
				s.Crash(2)
			case 5:
				s.Start(2)
			}
			replicate(s, file, i%2, 700*time.Millisecond)
		}
		acting.Wait()
		s.Expect(http.StatusNoContent, 1, people[5], "DELETE", "/v1/users/me", simcluster.Proof, nil)
		s.NothingRemains(people[5], nil)
		s.Converge()
		replicate(s, file, 1, 0)
		whole := filepath.Join(dir, "whole.db")
		replicate(s, whole, 2, 0)
		db, all := openReplica(t, file), openReplica(t, whole)
		defer db.Close()
		defer all.Close()
		db.equals(all)
		for _, who := range people[:5] {
			db.hasPosts(s, who)
		}
		for _, by := range []string{social.ByDay, social.ByWeek, social.ByMonth} {
			var figures client.Insights
			s.Expect(http.StatusOK, 0, simcluster.TheOperator(), "GET", "/v1/cluster/insights?by="+by, nil, &figures)
			if figures.Coverage.Answered != figures.Coverage.Asked {
				t.Fatalf("insights of %+v", figures.Coverage)
			}
			db.matchesInsights(figures)
		}
	})
}

// historicalData returns 400 days of data from another system.
func historicalData() string {
	var b strings.Builder
	texts := []string{"this is what we have of it all and #grape", "das ist nicht der wein und die #Wein #grape", "12345"}
	for i := range 40 {
		then := time.Now().Add(-time.Duration(i*i) * 6 * time.Hour)
		fmt.Fprintf(&b, `{"type":"user","id":"%d","username":"former%d","created_at":%q}`+"\n", i, i, then.Format(time.RFC3339))
		for n := range i % 4 {
			reply := ""
			if n > 0 {
				reply = fmt.Sprintf(`,"reply_to":"%d-0"`, i)
			}
			fmt.Fprintf(&b, `{"type":"post","id":"%d-%d","author":"%d","text":%q,"created_at":%q%s}`+"\n", i, n, i, texts[(i+n)%3], then.Add(time.Duration(n*i)*time.Hour/4).Format(time.RFC3339), reply)
		}
	}
	return b.String()
}

// randomActivity makes an account perform random actions, on the nodes that do not crash. Some are
// rejected.
func randomActivity(s *simcluster.Simulation, who *simcluster.Account, people []*simcluster.Account, random *rand.Rand) {
	var list struct{ ID string }
	s.Expect(http.StatusCreated, 0, who, "POST", "/v1/lists", map[string]string{"title": "friends"}, &list)
	posts := []string{s.Publish(0, who, "a first #grape", "", social.Public)}
	for n := range 60 {
		a := simcluster.RandomActions[random.IntN(len(simcluster.RandomActions))]
		fill := strings.NewReplacer("{text}", fmt.Sprintf("%d of the #grape for @person%d", n, random.IntN(5)), "{post}", posts[random.IntN(len(posts))], "{user}", people[random.IntN(len(people))].ID, "{list}", list.ID)
		w := s.Send(random.IntN(2), who, a.Method, fill.Replace(a.Path), fill.Replace(a.Body))
		var made struct{ ID string }
		if a.Path == "/v1/posts" && w.Code == http.StatusCreated && json.Unmarshal(w.Body.Bytes(), &made) == nil {
			posts = append(posts, made.ID)
		}
		time.Sleep(time.Duration(5+random.IntN(150)) * time.Millisecond)
	}
}

// replicate makes a replica follow a node for the duration d or, if d is 0, until it has caught up.
func replicate(s *simcluster.Simulation, file string, node int, d time.Duration) {
	s.T.Helper()
	m, err := sqlreplica.Open(context.Background(), "sqlite:"+file, true)
	if err != nil {
		s.T.Fatal(err)
	}
	defer m.Close()
	api := client.New("http://node", client.WithHTTPClient(&http.Client{Transport: s.Nodes[node]}), client.WithToken(config.Secret{1}.OperatorToken()))
	err = m.Follow(context.Background(), func(ctx context.Context, f client.FeedOptions, take func(client.Change) error) error {
		if d > 0 {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, d)
			defer cancel()
		}
		return api.Changes(ctx, f, take)
	}, d == 0)
	if d == 0 && err != nil {
		s.T.Fatalf("node %d: %v", node, err)
	}
}

// replicaDB runs a test's queries on a replica.
type replicaDB struct {
	*sql.DB
	t *testing.T
}

func openReplica(t *testing.T, file string) replicaDB {
	t.Helper()
	db, err := sql.Open("sqlite", file)
	if err != nil {
		t.Fatal(err)
	}
	return replicaDB{db, t}
}

// queryRows returns the result rows, each with its columns joined.
func (r replicaDB) queryRows(question string, args ...any) (lines []string) {
	r.t.Helper()
	rows, err := r.QueryContext(context.Background(), question, args...)
	if err != nil {
		r.t.Fatalf("%s: %v", question, err)
	}
	defer rows.Close()
	names, err := rows.Columns()
	if err != nil {
		r.t.Fatal(err)
	}
	for rows.Next() {
		row, into := make([]sql.NullString, len(names)), make([]any, len(names))
		for i := range row {
			into[i] = &row[i]
		}
		if err := rows.Scan(into...); err != nil {
			r.t.Fatal(err)
		}
		var b bytes.Buffer
		for i, v := range row {
			if i > 0 {
				b.WriteByte(' ')
			}
			b.WriteString(v.String)
		}
		lines = append(lines, b.String())
	}
	if err := rows.Err(); err != nil {
		r.t.Fatal(err)
	}
	return lines
}

// equals checks that two replicas have the same rows, and that each table of user data has some.
func (r replicaDB) equals(o replicaDB) {
	r.t.Helper()
	for _, table := range tables.All() {
		mine, others := r.queryRows("SELECT * FROM "+table.Name), o.queryRows("SELECT * FROM "+table.Name)
		slices.Sort(mine)
		slices.Sort(others)
		if !slices.Equal(mine, others) {
			r.t.Errorf("%s of who followed:\n%s\nand of who came later:\n%s", table.Name, strings.Join(mine, "\n"), strings.Join(others, "\n"))
		}
		if len(mine) == 0 && !slices.Contains([]string{"user_fields", "post_media", "polls", "poll_options"}, table.Name) {
			r.t.Errorf("%s is empty", table.Name)
		}
	}
}

// hasPosts checks that the replica has the posts that the API shows to their author.
func (r replicaDB) hasPosts(s *simcluster.Simulation, who *simcluster.Account) {
	r.t.Helper()
	var want []string
	for next := ""; ; {
		var page struct {
			Items []social.Post
			Next  string
		}
		s.Expect(http.StatusOK, 0, who, "GET", "/v1/users/me/posts?limit=100&cursor="+next, nil, &page)
		for _, p := range page.Items {
			if p.RepostOf == "" {
				want = append(want, p.ID+" "+p.Text)
			}
		}
		if next = page.Next; next == "" {
			break
		}
	}
	if got := r.queryRows("SELECT id, text FROM posts WHERE author_id = ? ORDER BY id DESC", who.ID); !slices.Equal(got, want) {
		r.t.Errorf("it has the posts\n%s\nand the API shows\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// activitySQL selects who was active when.
const activitySQL = `(SELECT author_id AS who, created_at AS at FROM posts UNION ALL SELECT user_id, created_at FROM reposts
	UNION ALL SELECT follower_id, created_at FROM follows UNION ALL SELECT user_id, created_at FROM likes)`

// matchesInsights checks that SQL queries on the replica give the same results as the cluster's
// insights.
func (r replicaDB) matchesInsights(f client.Insights) {
	r.t.Helper()
	same := func(what string, want any, question string, args ...any) {
		r.t.Helper()
		if got := strings.Join(r.queryRows(question, args...), ", "); got != fmt.Sprint(want) {
			r.t.Errorf("by %s, %s: the cluster says %v, and SQL %s", f.By, what, want, got)
		}
	}
	first := f.Periods[0].Start
	for i, p := range f.Periods {
		end := "9999-12-31"
		if i+1 < len(f.Periods) {
			end = f.Periods[i+1].Start
		}
		for _, c := range []struct {
			what, question string
			want           int
		}{
			{"sign-ups", "SELECT count(*) FROM users WHERE created_at BETWEEN ? AND ?", p.SignUps},
			{"active", "SELECT count(DISTINCT who) FROM " + activitySQL + " WHERE at BETWEEN ? AND ?", p.Active},
			{"posts", "SELECT count(*) FROM posts WHERE created_at BETWEEN ? AND ?", p.Posts},
			{"replies", "SELECT count(reply_to_id) FROM posts WHERE created_at BETWEEN ? AND ?", p.Replies},
			{"follows", "SELECT count(*) FROM follows WHERE created_at BETWEEN ? AND ?", p.Follows},
			{"likes", "SELECT count(*) FROM likes WHERE created_at BETWEEN ? AND ?", p.Likes},
		} {
			same(c.what+" from "+p.Start, c.want, c.question, p.Start, end)
		}
	}
	week := func(monday string) (from, to string) {
		at, err := time.Parse(time.DateOnly, monday)
		if err != nil {
			r.t.Fatal(err)
		}
		return monday, at.AddDate(0, 0, 7).Format(time.DateOnly)
	}
	for i, n := range f.Retention {
		from, to := week(n.Week)
		same("signed up in week "+from, n.SignUps, "SELECT count(*) FROM users WHERE created_at BETWEEN ? AND ?", from, to)
		for later, active := range n.Active {
			then, until := week(f.Retention[i+later].Week)
			same(fmt.Sprintf("signed up in week %s active from %s", from, then), active,
				"SELECT count(DISTINCT who) FROM "+activitySQL+" JOIN users ON id = who WHERE created_at BETWEEN ? AND ? AND at BETWEEN ? AND ?", from, to, then, until)
		}
	}
	for _, u := range f.Tags {
		same("#"+u.Tag, fmt.Sprint(u.Posts, " ", u.Authors),
			"SELECT count(*), count(DISTINCT author_id) FROM posts JOIN post_tags ON post_id = id WHERE tag = ? AND visibility = 'public' AND created_at >= ?", u.Tag, first)
	}
	posts, authors := map[string]int{}, map[string]map[string]bool{}
	for _, line := range r.queryRows("SELECT author_id, text FROM posts WHERE visibility = 'public' AND text <> '' AND created_at >= ?", first) {
		author, written, _ := strings.Cut(line, " ")
		language := text.Language(written)
		if posts[language]++; authors[language] == nil {
			authors[language] = map[string]bool{}
		}
		authors[language][author] = true
	}
	for _, u := range f.Languages {
		if u.Posts != posts[u.Language] || u.Authors != len(authors[u.Language]) {
			r.t.Errorf("by %s: %+v, and the replica has %d posts by %d", f.By, u, posts[u.Language], len(authors[u.Language]))
		}
	}
	if len(f.Tags) < 2 || len(f.Languages) < 2 || len(f.Periods) < 12 {
		r.t.Errorf("too little to compare: %+v", f)
	}
}
