package front_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"image"
	"image/png"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/integrations/objects"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/memdb"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// addEdge starts an edge node, and returns its number.
func addEdge(s *simcluster.Simulation) int {
	s.Configure = func(cfg *config.Config, _ *node.Deps) { cfg.Edge = true }
	s.Nodes = append(s.Nodes, &simcluster.Node{Name: "edge", DB: memdb.New()})
	edge := len(s.Nodes) - 1
	s.Start(edge)
	s.Configure = nil
	<-s.Nodes[edge].Store().Serving()
	return edge
}

func TestOneAccountsLongPostsDoNotEmptyThePublicTimeline(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(0, "bob")
		public := s.Post(0, bob, "hello")
		for range 95 {
			s.Publish(0, ada, strings.Repeat("🍇", social.MaxText), "", social.Followers)
		}
		s.Converge()
		for i := range addEdge(s) + 1 {
			var page client.Gathered[social.Post]
			s.Expect(http.StatusOK, i, nil, "GET", "/v1/timelines/public", nil, &page)
			if len(page.Items) != 1 || page.Shards.Answered != page.Shards.Asked {
				t.Errorf("node %d shows %d posts of %+v", i, len(page.Items), page.Shards)
			}
			if got := s.AppSees(i, nil, "/api/v1/timelines/public"); !slices.Equal(got, []string{public}) {
				t.Errorf("node %d shows an app %v", i, got)
			}
		}
	})
}

// overPage is a list length that fills one page and starts another.
const overPage = social.MaxPage + 1

// longest returns the nth distinct text with the given number of characters. Each character takes
// four bytes if n is even, and six bytes in JSON if n is odd.
func longest(n, characters int) string {
	return string(rune(0x20000+n)) + strings.Repeat([]string{"🍇", "<"}[n%2], characters-1)
}

// longestTag returns the nth hashtag of maximum size.
func longestTag(n int) string {
	return string(rune(0x20000+n)) + strings.Repeat("𠀀", social.MaxTag-1)
}

// longestJSON returns a JSON string of the given size in bytes.
func longestJSON(size int) json.RawMessage { return []byte(`"` + strings.Repeat("<", size-2) + `"`) }

// longestData has the largest size, and six times that in a reply.
var longestData = fields{"a": longestJSON(social.MaxDataBytes - len(`{"a":}`))}

// repeated returns the n values that the function of produces.
func repeated[T any](n int, of func(int) T) (all []T) {
	for i := range n {
		all = append(all, of(i))
	}
	return all
}

type fields = map[string]any

// accepted sends a request with compact JSON to node 0, and returns the id in the reply, if any.
func accepted(s *simcluster.Simulation, who *simcluster.Account, method, path string, body any) string {
	s.T.Helper()
	var b strings.Builder
	if encoder := json.NewEncoder(&b); body != nil {
		encoder.SetEscapeHTML(false)
		if err := encoder.Encode(body); err != nil {
			s.T.Fatal(err)
		}
	}
	w := s.Send(0, who, method, path, b.String())
	if w.Code >= http.StatusMultipleChoices {
		s.T.Fatalf("%s %.80s: %d %.300s", method, path, w.Code, w.Body)
	}
	var made struct{ ID string }
	_ = json.Unmarshal(w.Body.Bytes(), &made) // many replies have no body
	return made.ID
}

// hasItems reads a /v1 list through node 0, with the largest page size, until it has at least want
// items.
func hasItems(s *simcluster.Simulation, who *simcluster.Account, path string, want int) {
	s.T.Helper()
	if !strings.Contains(path, "?") {
		path += "?"
	}
	s.Eventually(fmt.Sprintf("%.60s is complete", path), func() error {
		got := 0
		for cursor := ""; got < want; {
			var page struct {
				Items  []struct{}
				Next   string
				Shards store.Coverage
			}
			s.Expect(http.StatusOK, 0, who, "GET", path+"&limit=100&cursor="+url.QueryEscape(cursor), nil, &page)
			if got, cursor = got+len(page.Items), page.Next; page.Shards.Answered < page.Shards.Asked || cursor == "" && got < want {
				time.Sleep(10 * time.Second) // each attempt reads megabytes
				return fmt.Errorf("%d of %d items, %+v", got, want, page.Shards)
			}
		}
		return nil
	})
}

func TestEveryFeatureWorksWithItsLargestInputThroughANodeWithoutData(t *testing.T) {
	if testing.Short() {
		t.Skip("it moves hundreds of megabytes")
	}
	t.Parallel()
	for name, test := range map[string]func(*simcluster.Simulation){
		"posts": largestPosts, "accounts": largestAccounts, "moderation": largestReports,
		"settings": largestSettings, "messages": largestMessages, "jobs": largestJobs, "objects": largestObjects,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simcluster.Sharded.Simulate(t, simcluster.LAN, test)
		})
	}
}

func largestPosts(s *simcluster.Simulation) {
	ada := s.SignUp(0, "ada")
	name := func(n int) string { return fmt.Sprintf("u%0*d", social.MaxUsername-1, n) }
	bob := repeated(social.MaxMentions, func(n int) *simcluster.Account { return s.SignUp(0, name(n)) })[0]
	accepted(s, bob, "PUT", "/v1/users/me/following/"+ada.ID, nil)
	list := accepted(s, bob, "POST", "/v1/lists", fields{"title": "ada"})
	accepted(s, bob, "PUT", "/v1/lists/"+list+"/members/"+ada.ID, nil)
	var picture bytes.Buffer
	if err := png.Encode(&picture, image.NewGray(image.Rect(0, 0, 3, 2))); err != nil {
		s.T.Fatal(err)
	}
	text := func(n, mentions, tags int) string {
		links := " wine @" + strings.Join(repeated(mentions, name), " @") + " #" + strings.Join(repeated(tags, longestTag), " #")
		return longest(n, social.MaxText-len([]rune(links))) + links
	}
	var first string
	for n := range overPage {
		post := fields{"text": text(n, 1, 1), "content_warning": longest(n, social.MaxWarning), "data": longestData}
		if n >= overPage-4 { // these are slow
			post["text"] = text(n, social.MaxMentions, social.MaxTags)
			post["media"] = repeated(social.MaxPictures, func(int) string {
				return s.Submit(http.StatusCreated, 0, ada, "/v1/media?description="+url.QueryEscape(longest(n, social.MaxDescription)), picture.Bytes())
			})
		} else {
			options := repeated(social.MaxOptions, func(i int) string { return longest(n+2*i, social.MaxOption) })
			post["poll"] = fields{"options": options, "ends_at": time.Now().Add(24 * time.Hour)}
		}
		if n > 0 {
			post["reply_to"], post["quote"] = first, first
		}
		id := accepted(s, ada, "POST", "/v1/posts", post)
		if n == 0 {
			first = id
		}
		accepted(s, bob, "PUT", "/v1/posts/"+id+"/bookmark", nil)
	}
	edited := accepted(s, bob, "POST", "/v1/posts", fields{"text": "first", "visibility": "followers"})
	const edits = 60 // more than fit into one message; fan-out reads all edits for each edit
	for n := range edits {
		accepted(s, bob, "PATCH", "/v1/posts/"+edited, fields{"text": longest(2*n, social.MaxText)})
	}
	hasItems(s, bob, "/v1/posts/"+edited+"/history", edits)
	tag := url.PathEscape(longestTag(0))
	for _, path := range []string{
		"/v1/timelines/home", "/v1/timelines/public", "/v1/timelines/mentions", "/v1/timelines/tags/" + tag, "/v1/timelines/lists/" + list,
		"/v1/users/@ada/posts", "/v1/bookmarks", "/v1/notifications", "/v1/search?q=wine",
	} {
		hasItems(s, bob, path, overPage)
	}
	hasItems(s, bob, "/v1/search?type=tags&q="+url.QueryEscape("𠀀"), 1)
	for _, path := range []string{"/v1/trends/tags", "/v1/posts/" + first + "/thread?limit=100", "/api/v1/statuses/" + first + "/context", "/v1/users/me/export"} {
		accepted(s, ada, "GET", path, nil)
	}
	for _, path := range []string{"timelines/home", "timelines/public", "timelines/tag/" + tag, "notifications"} { // too large to be forwarded
		if got := s.AppSees(0, bob, "/api/v1/"+path+"?limit=40"); len(got) != 40 {
			s.T.Errorf("%.40s has %d items", path, len(got))
		}
	}
	feed := s.PublicConsumer()
	for _, step := range []struct {
		action string
		posts  int
	}{{"warn", overPage}, {"suspend", 0}, {"restore", overPage}} {
		accepted(s, simcluster.TheOperator(), "POST", "/v1/moderation/actions", fields{"action": step.action, "user": ada.ID, "reason": "wine"})
		s.Converge()
		if feed.Read(0, 0); feed.Has(social.TypePost) != step.posts {
			s.T.Errorf("after %s the change feed has %d posts, want %d", step.action, feed.Has(social.TypePost), step.posts)
		}
	}
}

func largestAccounts(s *simcluster.Simulation) {
	ada := s.SignUp(0, "ada")
	address := "https://example.org/" + strings.Repeat("&", social.MaxAvatar-20)
	for n := range overPage {
		who := s.SignUp(0, fmt.Sprintf("u%0*d", social.MaxUsername-1, n))
		accepted(s, who, "PATCH", "/v1/users/me", fields{
			"display_name": longest(n, social.MaxDisplayName), "bio": longest(n, social.MaxBio), "avatar": address, "header": address,
			"data": longestData,
			"fields": repeated(social.MaxProfileFields, func(int) fields {
				return fields{"name": longest(n, social.MaxFieldName), "value": longest(n, social.MaxFieldValue)}
			}),
		})
		words := repeated(social.MaxMutedWords, func(i int) string { return longest(n+2*i, social.MaxPhrase) })
		accepted(s, who, "PUT", "/v1/users/me/muted-words", fields{"words": words})
		accepted(s, who, "PUT", "/v1/users/me/following/"+ada.ID, nil)
	}
	for _, path := range []string{"/v1/users", "/v1/users/@ada/followers", "/v1/search?type=users&q=u0"} {
		hasItems(s, ada, path, overPage)
	}
	for _, path := range []string{"/api/v1/directory?", "/api/v1/accounts/" + ada.ID + "/followers?", "/api/v1/accounts/search?q=u0&"} {
		if got := s.AppSees(0, ada, path+"limit=80"); len(got) != 80 {
			s.T.Errorf("%s has %d items", path, len(got))
		}
	}
}

func largestReports(s *simcluster.Simulation) {
	const reason, comment = 500, 2000 // characters
	ada, bob, operator := s.SignUp(0, "ada"), s.SignUp(0, "bob"), simcluster.TheOperator()
	for n := range overPage {
		post := accepted(s, ada, "POST", "/v1/posts", fields{
			"text": longest(n, social.MaxText), "content_warning": longest(n, social.MaxWarning), "data": longestData,
		})
		accepted(s, bob, "POST", "/v1/reports", fields{"post": post, "reason": longest(n, reason), "comment": longest(n, comment)})
	}
	hasItems(s, operator, "/v1/moderation/reports", overPage)
	for n := range overPage {
		accepted(s, operator, "POST", "/v1/moderation/actions", fields{"action": "warn", "user": ada.ID, "reason": longest(n, comment)})
	}
	hasItems(s, operator, "/v1/moderation/log", overPage)
	accepted(s, operator, "GET", "/v1/moderation/users/"+ada.ID, nil)
	accepted(s, ada, "GET", "/v1/users/me", nil)
}

func largestSettings(s *simcluster.Simulation) {
	ada := s.SignUp(0, "ada")
	for n := range social.MaxLists {
		accepted(s, ada, "POST", "/v1/lists", fields{"title": longest(n, social.MaxListTitle)})
	}
	hasItems(s, ada, "/v1/lists", social.MaxLists)
	for n := range social.MaxContentFilters {
		keywords := repeated(social.MaxFilterEntries/social.MaxContentFilters, func(i int) fields { return fields{"keyword": longest(n+2*i, social.MaxPhrase)} })
		accepted(s, ada, "POST", "/v1/filters", fields{"title": longest(n, social.MaxPhrase), "contexts": []string{"home"}, "keywords": keywords})
	}
	if got := s.AppSees(0, ada, "/api/v2/filters"); len(got) != social.MaxContentFilters {
		s.T.Errorf("%d filters", len(got))
	}
	for n := range social.MaxFollowedTags {
		accepted(s, ada, "PUT", "/v1/followed-tags/"+url.PathEscape(longestTag(n)), nil)
	}
	s.Post(0, ada, "hello")
	s.HomeShows(0, ada, "hello")
	for n := range social.MaxWebhooks {
		address := "https://example.org/" + strings.Repeat("&", social.MaxWebhookURL-20)
		accepted(s, ada, "POST", "/v1/webhooks", fields{"url": address, "description": longest(n, social.MaxWebhookDescription), "events": []string{"*"}})
	}
	hasItems(s, ada, "/v1/webhooks", social.MaxWebhooks)
}

func largestMessages(s *simcluster.Simulation) {
	ada, bob := s.SignUp(0, "ada"), s.SignUp(0, "bob")
	channel := strings.Repeat("c", social.MaxChannel)
	for n := range overPage {
		accepted(s, ada, "POST", "/v1/notifications", fields{"channel": channel, "message": strings.Repeat("<", social.MaxMessage)})
		accepted(s, ada, "POST", "/v1/posts", fields{"text": longest(n, social.MaxText), "visibility": "direct", "to": []string{bob.ID}})
	}
	hasItems(s, bob, "/v1/channels/"+channel, overPage)
	var conversations simcluster.PostPage
	hasItems(s, bob, "/v1/conversations", 1)
	s.Expect(http.StatusOK, 0, bob, "GET", "/v1/conversations", nil, &conversations)
	hasItems(s, bob, "/v1/conversations/"+conversations.Items[0].ID+"/posts", overPage)
}

func largestJobs(s *simcluster.Simulation) {
	ada := s.SignUp(0, "ada")
	queue := "/v1/queues/" + strings.Repeat("q", social.MaxQueueName)
	for n := range overPage {
		accepted(s, ada, "POST", queue+"/jobs", fields{"payload": longestJSON(social.MaxJobPayload), "key": fmt.Sprintf("%0*d", social.MaxJobKey, n)})
	}
	hasItems(s, ada, queue+"/jobs", overPage)
	for done := 0; done < overPage; {
		var leased struct{ Items []social.LeasedJob }
		s.Expect(http.StatusOK, 0, ada, "POST", queue+"/lease", fields{"max": social.MaxJobsLeased, "wait": 10}, &leased)
		if done += len(leased.Items); len(leased.Items) == 0 {
			s.T.Fatalf("only %d jobs were leased", done)
		}
		for _, job := range leased.Items {
			accepted(s, ada, "POST", "/v1/jobs/"+job.ID+"/complete", fields{"lease": job.Lease, "result": longestJSON(social.MaxJobResult)})
		}
	}
	hasItems(s, ada, queue+"/jobs?state=done", overPage)
}

func largestObjects(s *simcluster.Simulation) {
	const page = 1000 // of S3
	service, ctx := s.Nodes[0].Objects(), store.WithRequest(s.T.Context(), &store.Request{})
	name := strings.Repeat("b", social.MaxBucketName)
	if err := service.CreateBucket(ctx, s.SignUp(0, "ada").ID, name, nil); err != nil {
		s.T.Fatal(err)
	}
	bucket := testenv.Must(service.Bucket(ctx, name))
	var all []*objects.Deletion
	for n := range page {
		o := social.Object{Key: strings.Repeat(string(rune(0x20000+n)), social.MaxObjectKey/4)}
		testenv.Must(service.Put(ctx, bucket, o, strings.NewReader(""), 1, nil, nil))
		all = append(all, &objects.Deletion{Key: o.Key})
	}
	listed := 0
	for query := (objects.Query{Limit: page}); listed == 0 || query.After != ""; {
		listing := testenv.Must(service.List(ctx, bucket, query))
		if listed, query.After = listed+len(listing.Objects), listing.Next; listed == 0 {
			break
		}
	}
	if err := service.Delete(ctx, bucket, all...); err != nil || listed != page {
		s.T.Errorf("%d objects were listed, and deleting them gave %v", listed, err)
	}
	if left := testenv.Must(service.List(ctx, bucket, objects.Query{Limit: page})); len(left.Objects) > 0 {
		s.T.Errorf("%d objects are left", len(left.Objects))
	}
}
