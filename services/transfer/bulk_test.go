package transfer_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

const foreignData = `{"type":"user","id":"17","username":"ada"}
{"type":"user","id":"18","username":"bob"}
{"type":"follow","user":"@carl","other":"17"}
{"type":"follow","user":"17","other":"@carl"}
{"type":"post","id":"5","author":"17","text":"Hello @carl #grape"}
{"type":"post","id":"6","author":"18","text":"Yes","reply_to":"5"}
{"type":"post","id":"7","author":"19","text":"by nobody"}
{"type":"like","user":"18","post":"5"}
`

// TestImportedDataIsServedNormallyWithoutNotifications holds whichever node receives the file.
func TestImportedDataIsServedNormallyWithoutNotifications(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		carl := s.SignUp(0, "carl")
		s.Converge()
		for i, want := range []string{`"users":2,"follows":2,"posts":2,"likes":1,"unchanged":0,`, `"users":0,"follows":0,"posts":0,"likes":0,"unchanged":7,`} {
			w := s.Send(i, simcluster.TheOperator(), "POST", "/v1/bulk", foreignData)
			if refused, done, _ := strings.Cut(w.Body.String(), "\n"); w.Code != http.StatusOK || !strings.HasPrefix(refused, `{"line":7,"field":"author"`) || !strings.Contains(done, want) || !strings.Contains(done, `"complete":true`) {
				t.Errorf("node %d: %d %s, want %s", i, w.Code, w.Body, want)
			}
		}
		for i := range s.Nodes {
			s.Reads(i, carl, "/v1/timelines/home", "Hello @carl #grape")
			s.Reads(i, carl, "/v1/timelines/mentions", "Hello @carl #grape")
			s.Reads(i, carl, "/v1/timelines/tags/grape", "Hello @carl #grape")
		}
		s.ListsEverywhere(carl, "/v1/users/@ada/followers", "carl")
		s.Converge()
		var notifications simcluster.PostPage
		if s.Expect(http.StatusOK, 2, carl, "GET", "/v1/notifications", nil, &notifications); len(notifications.Items) > 0 {
			t.Errorf("carl is told of %+v", notifications.Items)
		}

		var figures client.Insights
		s.Expect(http.StatusOK, 1, simcluster.TheOperator(), "GET", "/v1/cluster/insights?by=week", nil, &figures)
		if now := figures.Periods[len(figures.Periods)-1]; now.SignUps != 3 || now.Active != 2 || now.Posts != 2 || now.Replies != 1 || figures.Coverage.Answered != figures.Coverage.Asked {
			t.Errorf("%+v of %+v", now, figures.Coverage)
		}
	})
}

func TestImportedPostsKeepAllTheirRepliesAndLikes(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
		const users, threads, depth = 40, 300, 4
		var file strings.Builder
		for u := range users {
			fmt.Fprintf(&file, `{"type":"user","id":"%d","username":"user%[1]d"}`+"\n", u)
		}
		for p := range threads * depth {
			parent := "null"
			if p%depth > 0 {
				parent = fmt.Sprintf(`"%d"`, p-1)
			}
			fmt.Fprintf(&file, `{"type":"post","id":"%d","author":"%d","text":"hi","reply_to":%s}`+"\n", p, p%users, parent)
			fmt.Fprintf(&file, `{"type":"like","user":"%d","post":"%d"}`+"\n", (p+7)%users, p)
		}
		s.Send(0, simcluster.TheOperator(), "POST", "/v1/bulk", file.String())
		time.Sleep(time.Minute)
		s.Converge()
		var replies, likes int
		for u := range users {
			visitor := s.As(simcluster.Visitor, u%5)
			page, err := visitor.UserPosts(s.T.Context(), fmt.Sprint("@user", u), client.PageRequest{Limit: 100})
			s.Succeeds(err)
			for _, p := range page.Items {
				replies, likes = replies+p.Counts.Replies, likes+p.Counts.Likes
			}
		}
		s.Equal(fmt.Sprint(threads*(depth-1), threads*depth), replies, likes)
	})
}

// Earlier releases could write a post after its replies and likes.
func TestRepliesThatAnEarlierImportLeftUnlistedAreListedWithoutNotifications(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		const file = `{"type":"user","id":"bob","username":"bob"}
{"type":"post","id":"1","author":"@carl","text":"first"}
{"type":"post","id":"2","author":"bob","text":"open","reply_to":"1"}
{"type":"post","id":"3","author":"bob","text":"for @carl","reply_to":"1","visibility":"direct"}
{"type":"like","user":"bob","post":"1"}
`
		ctx, rows, carl := s.T.Context(), s.Nodes[0].Store(), s.SignUp(0, "carl")
		s.Converge()
		s.Send(0, simcluster.TheOperator(), "POST", "/v1/bulk", file)
		s.Settle()
		post := testenv.Must(s.As(simcluster.Visitor, 0).UserPosts(ctx, "@carl", client.PageRequest{})).Items[0].ID
		listed := func() (keys []store.Key) {
			for _, f := range []store.Family{schema.FamilyReply, schema.FamilyUncounted, schema.FamilyLike} {
				for _, e := range testenv.Must(rows.Scan(ctx, schema.Below(schema.Post(post), f, "", 10))) {
					keys = append(keys, e.Key)
				}
			}
			return keys
		}
		write := func(m store.Mutation) { s.Succeeds(rows.Write(ctx, store.Write{Mutations: []store.Mutation{m}})) }

		// Fan-out meets them while the post's row is not there yet.
		all, row := listed(), testenv.Must(rows.Get(ctx, schema.Post(post)))
		write(store.Mutation{Key: schema.Post(post), Op: store.Remove})
		for _, k := range all {
			first, _ := testenv.Must(rows.Get(ctx, k)).First()
			write(store.Mutation{Key: k, Op: store.Put, Value: first.Value})
		}
		s.Settle()
		late := store.Mutation{Key: schema.Post(post), Op: store.Put, Value: row.Births[0].Value}
		for _, f := range row.Fields {
			late.Fields = append(late.Fields, store.FieldValue{ID: f.ID, Value: f.Value})
		}
		write(late)
		s.Settle()
		s.Equal("4 0", len(all), len(listed()))

		for _, n := range s.Nodes {
			s.Succeeds(n.Tasks().SweepNow(ctx, "relist_imported"))
		}
		s.Settle()
		s.Counts(1, carl, post, social.PostCounts{Replies: 1})
		s.Send(0, simcluster.TheOperator(), "POST", "/v1/bulk", file) // nothing was left of the like
		s.Settle()
		s.Equal(fmt.Sprint(all), listed())
		var notifications simcluster.PostPage
		if s.Expect(http.StatusOK, 2, carl, "GET", "/v1/notifications", nil, &notifications); len(notifications.Items) > 0 {
			s.T.Errorf("carl is told of %+v", notifications.Items)
		}
	})
}

func TestBulkImportKeepsTimesAndAddressesAndIsIdempotent(t *testing.T) {
	simcluster.WithCommunity(t, 5, func(w *simcluster.Simulation) {
		ctx, people, likes := w.T.Context(), "", ""
		lastWeek := time.Now().AddDate(0, 0, -7).Format(time.DateTime)
		for i := range 20 {
			people += fmt.Sprintf(`{"type":"user","id":%d,"username":"u%[1]d","email":"u%[1]d@example.org","created_at":%[2]q}
				{"type":"post","id":%[1]d,"author":%[1]d,"text":"x","created_at":%[2]q}`+"\n", i, lastWeek)
			likes += fmt.Sprintf(`{"type":"like","user":%d,"post":0,"created_at":%q}
				{"type":"follow","user":%[1]d,"other":"@ada"}`+"\n", i, lastWeek)
		}
		take := func(node int, file, zone string) (social.BulkDone, error) {
			options := client.BulkOptions{Zone: zone}
			return w.As(simcluster.Operator, node).Bulk(ctx, strings.NewReader(file), options, func(social.BulkLine) {})
		}
		w.Refused(422, "zone")(take(0, people, "Paris"))
		w.Equal("40 20", testenv.Must(take(0, people, "")).Refused, testenv.Must(take(0, people, "UTC")).Posts)

		var made atomic.Int64
		var runs sync.WaitGroup
		for node := range w.Nodes {
			runs.Go(func() { made.Add(int64(testenv.Must(take(node, likes, "UTC")).Likes)) })
		}
		runs.Wait()
		w.Equal("20", made.Load())
		w.Converge()

		days := testenv.Must(w.As(simcluster.Operator, 1).Insights(ctx, "day")).Periods
		today, then := days[len(days)-1], days[len(days)-8]
		w.Equal("0 0 20 20", today.Active, today.Likes, then.Active, then.Likes)

		w.Succeeds(w.As(simcluster.Visitor, 2).AskForReset(ctx, client.LostPassword{Email: "U7@example.org"}))
		w.Succeeds(w.As(simcluster.Visitor, 3).ResetPassword(ctx, w.Mailed()[0].Code, simcluster.Password))
		w.Succeeds(w.As(simcluster.Visitor, 4).LogIn(ctx, client.Login{Username: "@u7", Password: simcluster.Password}))
	})
}
