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
	"grapevine/services/social"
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
