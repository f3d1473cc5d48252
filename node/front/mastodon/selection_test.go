package mastodon_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coder/websocket/wsjson"

	"grapevine/services/social"
)

const homeTimeline = "/api/v1/timelines/home"

// newestFirst joins ids in the order of a timeline.
func newestFirst(ids ...string) string {
	sorted := slices.Sorted(slices.Values(ids))
	slices.Reverse(sorted)
	return strings.Join(sorted, " ")
}

func (a *app) followAll(others ...*app) {
	a.t.Helper()
	for _, other := range others {
		a.post(accounts+other.id+"/follow", nil)
	}
}

// answer replies to a post of another account as apps do, beginning with a mention.
func (a *app) answer(post string, author *app) string {
	a.t.Helper()
	return a.publish("@"+author.name+" yes", "in_reply_to_id", post)
}

// boost begins in a new millisecond, since the posts of different accounts are ordered by millisecond.
func (a *app) boost(post string) string {
	a.t.Helper()
	time.Sleep(time.Millisecond)
	return a.post(statuses+"/"+post+"/reblog", nil).at("id")
}

func (a *app) makeList(settings object, members ...*app) (id string) {
	a.t.Helper()
	settings["title"] = "some"
	id = a.post("/api/v1/lists", settings).at("id")
	for _, member := range members {
		a.post("/api/v1/lists/"+id+"/accounts", object{"account_ids": []string{member.id}})
	}
	return id
}

func TestTimelinesSelectRepliesByWhomTheyAnswer(t *testing.T) {
	t.Parallel()
	me, ada, bob, cyd, stranger := signUp(t, "me"), signUp(t, "ada"), signUp(t, "bob"), signUp(t, "cyd"), signUp(t, "stranger")
	me.followAll(ada, bob, cyd)
	me.post("/api/v1/tags/"+me.name+"/follow", nil)
	mine, adas, bobs, cyds, theirs := me.publish("1"), ada.publish("2"), bob.publish("3"), cyd.publish("4"), stranger.publish("5")
	second := ada.publish("6", "in_reply_to_id", adas)
	third := ada.publish("7", "in_reply_to_id", second)
	toMe, toMember, toFollowed, toStranger := ada.answer(mine, me), ada.answer(bobs, bob), ada.answer(cyds, cyd), ada.answer(theirs, stranger)
	ada.publish("still to the stranger", "in_reply_to_id", toStranger)
	ada.answer(stranger.publish("@"+ada.name, "visibility", "private"), stranger)
	tagged := ada.publish("#"+me.name, "in_reply_to_id", theirs)
	myReply := me.answer(theirs, stranger)

	always := []string{adas, second, third, bobs, toMe}
	me.await(homeTimeline, "*.id", newestFirst(append(always, mine, cyds, toMember, toFollowed, tagged, myReply)...))
	me.await("/v1/timelines/home?concise=true", "items.#", 11)
	me.await("/v1/timelines/home", "items.#", 14)
	me.await(accounts+ada.id+"/statuses?exclude_replies=true", "*.id", newestFirst(adas, second, third))
	me.await("/v1/users/"+ada.id+"/posts?replies=self", "items.*.id", newestFirst(adas, second, third))
	me.await("/v1/timelines/public?concise=true&author="+ada.id, "items.*.id", newestFirst(adas, second, third))
	me.await("/api/v1/timelines/tag/"+me.name, "*.id", tagged)
	if public := me.get("/api/v1/timelines/public?limit=2&max_id=" + toStranger).at("*.id"); strings.Contains(public, toFollowed) {
		t.Errorf("the public timeline has a reply: %s", public)
	}

	list := me.makeList(object{}, ada, bob)
	me.get("/api/v1/lists/"+list).has("replies_policy", "list", "exclusive", false)
	for policy, more := range map[string][]string{"none": nil, "list": {toMember}, "followed": {toMember, toFollowed}} {
		me.do("PUT", "/api/v1/lists/"+list, object{"replies_policy": policy}).has("replies_policy", policy, "title", "some")
		me.await("/api/v1/timelines/list/"+list, "*.id", newestFirst(append(more, always...)...))
		me.await("/v1/timelines/lists/"+list, "items.*.id", newestFirst(append(more, always...)...))
	}
	me.try("PUT", "/api/v1/lists/"+list, object{"replies_policy": "some"}).is(http.StatusUnprocessableEntity)
	must(me.v1().UpdateList(t.Context(), list, social.ListPatch{RepliesPolicy: new(social.RepliesAll)}))
	me.await("/v1/timelines/lists/"+list, "items.#", 11)
	me.await("/api/v1/timelines/list/"+list, "#", 7)

	me.do("PUT", "/api/v1/lists/"+list, object{"exclusive": true}).has("exclusive", true, "replies_policy", "followed")
	me.await(homeTimeline, "*.id", newestFirst(mine, cyds, tagged, myReply))
	me.do("DELETE", "/api/v1/lists/"+list, nil)
	me.await(homeTimeline, "#", 11)
}

func TestHomeLeavesOutRepeatedBoostsAndUnwantedMentions(t *testing.T) {
	t.Parallel()
	me, ada, bob, cyd := signUp(t, "me"), signUp(t, "ada"), signUp(t, "bob"), signUp(t, "cyd")
	muted, blocked, blocker := signUp(t, "muted"), signUp(t, "blocked"), signUp(t, "blocker")
	me.followAll(ada, bob, cyd)
	me.post(accounts+muted.id+"/mute", nil)
	me.post(accounts+blocked.id+"/block", nil)
	blocker.post(accounts+me.id+"/block", nil)

	ada.publish("@" + muted.name)
	bob.boost(ada.publish("@" + blocked.name))
	bob.boost(muted.publish("hello"))
	kept := ada.publish("@" + blocker.name)
	bob.boost(kept)
	stranger := signUp(t, "stranger")
	popular := stranger.publish("hello")
	first, second := ada.boost(popular), bob.boost(popular)
	cyd.boost(popular)
	me.await("/v1/timelines/home", "items.#", 8)
	me.await(homeTimeline, "*.id", newestFirst(kept, first))
	me.await(homeTimeline+"?min_id="+first, "#", 0)
	me.await(accounts+bob.id+"/statuses", "*.reblog.account.id", stranger.id+" "+ada.id+" "+ada.id)

	me.post(accounts+ada.id+"/mute", nil)
	me.await(homeTimeline, "*.id", second)
}

func TestAThreadBeginsWithItsAuthorsOwnParts(t *testing.T) {
	t.Parallel()
	me, ada, bob, muted := signUp(t, "me"), signUp(t, "ada"), signUp(t, "bob"), signUp(t, "muted")
	me.post(accounts+muted.id+"/mute", nil)
	root := ada.publish("1")
	comment := bob.answer(root, ada)
	thanks := ada.answer(comment, bob)
	more := ada.publish("and more", "in_reply_to_id", thanks)
	below := bob.answer(muted.answer(root, ada), muted)
	parts := []string{root}
	for range 22 { // deeper than a thread of /v1
		parts = append(parts, ada.publish("next", "in_reply_to_id", parts[len(parts)-1]))
	}
	want := append(parts[1:], comment, thanks, more, below)
	me.await(statuses+"/"+root+"/context", "descendants.*.id", strings.Join(want, " "))
	me.await(statuses+"/"+below+"/context", "ancestors.*.id", root)

	paged := "/v1/posts/" + root + "/thread?author_first=true&limit=23"
	next := me.await(paged, "items.*.id", strings.Join(want[:23], " ")).at("next")
	me.await(paged+"&cursor="+next, "items.*.id", strings.Join(want[23:], " "))
}

func TestTimelineParametersWorkOrAreRefused(t *testing.T) {
	t.Parallel()
	ada := signUp(t, "ada")
	older, newer := ada.publish("#"+ada.name), ada.publish("2")
	ada.publish("a note", "visibility", "direct")
	ada.post(statuses+"/"+newer+"/pin", nil)
	ada.post(statuses+"/"+older+"/pin", nil)
	profile, tag := accounts+ada.id+"/statuses?", "/api/v1/timelines/tag/"+ada.name+"?"
	ada.await(profile+"pinned=true", "*.id", older+" "+newer)
	ada.await(profile+"exclude_direct=true", "*.id", newer+" "+older)
	ada.await(tag+"local=true&remote=true", "*.id", older)
	ada.get(tag+"all[]=123").has("#", 0)
	ada.try("GET", tag+strings.Repeat("none[]=a&", 5), nil).is(http.StatusUnprocessableEntity)
}

func TestDeletingTheLastDirectPostUpdatesItsConversation(t *testing.T) {
	t.Parallel()
	ada, bob := signUp(t, "ada"), signUp(t, "bob")
	l := ada.listen(t, "?stream=direct")
	l.sendCommands()
	var sent []string
	for range 2 {
		sent = append(sent, bob.publish("@"+ada.name, "visibility", "direct"))
		l.next("direct", "conversation").has("last_status.id", sent[len(sent)-1])
	}
	bob.do("DELETE", statuses+"/"+sent[1], nil)
	l.next("direct", "delete").has("id", sent[1])
	l.next("direct", "conversation").has("last_status.id", sent[0])
}

// screen is what an app shows of timelines that were empty, having applied their events: the content of
// each status, by stream and id.
type screen struct {
	mu      sync.Mutex
	streams map[string]map[string]string
}

type shownStatus struct {
	ID, Content string
	Reblog      struct{ Content string }
}

func (s shownStatus) text() string { return s.Content + s.Reblog.Content }

// follow applies events until the connection ends.
func (s *screen) follow(l *listener) {
	for {
		var f frame
		if wsjson.Read(l.ctx, l.conn, &f) != nil {
			return
		}
		var status shownStatus
		_ = json.Unmarshal([]byte(f.Payload), &status) // not every event has a status
		s.mu.Lock()
		shown := s.streams[f.Stream[0]]
		if _, has := shown[status.ID]; f.Event == "update" || f.Event == "status.update" && has {
			shown[status.ID] = status.text()
		} else if f.Event == "delete" {
			delete(shown, f.Payload)
		}
		s.mu.Unlock()
	}
}

// await waits until a stream shows the same as a reload of its timeline.
func (s *screen) await(a *app, stream, timeline, after string) {
	a.t.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		var page []shownStatus
		if err := json.Unmarshal(a.get(timeline+"?limit=40").body, &page); err != nil {
			a.t.Fatal(err)
		}
		reloaded := map[string]string{}
		for _, status := range page {
			reloaded[status.ID] = status.text()
		}
		s.mu.Lock()
		shown := maps.Clone(s.streams[stream])
		s.mu.Unlock()
		if maps.Equal(shown, reloaded) {
			return
		}
		if time.Now().After(deadline) {
			a.t.Fatalf("after %s, the %s stream shows\n%v\nand a reload\n%v", after, stream, shown, reloaded)
		}
	}
}

func TestStreamsAgreeWithAReloadAfterAnyActions(t *testing.T) {
	t.Parallel()
	for seed := range uint64(2) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			me := signUp(t, "me")
			people := []*app{signUp(t, "ada"), signUp(t, "bob"), signUp(t, "cyd"), signUp(t, "dan"), me}
			me.followAll(people[:3]...)
			list, tag := me.makeList(object{}, people[:2]...), me.name
			timelines := map[string]string{"user": homeTimeline, "list": "/api/v1/timelines/list/" + list, "hashtag": "/api/v1/timelines/tag/" + tag}
			l := me.listen(t, "")
			l.sendCommands(subscribe("user"), subscribe("list", "list", list), subscribe("hashtag", "tag", tag))
			shown := &screen{streams: map[string]map[string]string{"user": {}, "list": {}, "hashtag": {}}}
			var reader sync.WaitGroup
			reader.Go(func() { shown.follow(l) })
			defer reader.Wait()
			defer l.conn.CloseNow()

			w := &actors{random: rand.New(rand.NewPCG(seed, 0)), me: me, people: people, list: list, tag: tag}
			for step := range 70 {
				did := w.act(step)
				for stream, timeline := range timelines {
					shown.await(me, stream, timeline, fmt.Sprint("step ", step, ": ", did))
				}
			}
		})
	}
}

// actors take random actions that affect the timelines of me.
type actors struct {
	random    *rand.Rand
	me        *app
	people    []*app // the last is me
	list, tag string
	posts     []written
	boosts    []written // by whom, of which post
}

type written struct {
	id string
	by *app
}

func oneOf[T any](w *actors, items ...T) T { return items[w.random.IntN(len(items))] }

// act takes one action and describes it. Some are refused, for example because of a block.
func (w *actors) act(step int) string {
	who, other := oneOf(w, w.people...), oneOf(w, w.people[:len(w.people)-1]...)
	text := fmt.Sprint(step, oneOf(w, "", "", " #"+w.tag, " @"+other.name))
	do := func(a *app, method, path string, body object) string {
		if body == nil {
			body = object{}
		}
		r := a.try(method, path, body)
		if path == statuses && r.status == http.StatusOK && body["in_reply_to_id"] == nil {
			w.posts = append(w.posts, written{r.at("id"), a})
		}
		return fmt.Sprint(a.name, " ", r.asked, " ", body)
	}
	n := w.random.IntN(20)
	if n < 4 || len(w.posts) == 0 {
		return do(who, "POST", statuses, object{"status": text, "visibility": oneOf(w, "public", "public", "public", "unlisted", "private", "direct")})
	}
	post := oneOf(w, w.posts[max(0, len(w.posts)-3):]...)
	switch {
	case n < 6:
		return do(who, "POST", statuses, object{"status": "@" + post.by.name + " " + text, "in_reply_to_id": post.id})
	case n < 10 || n < 12 && len(w.boosts) == 0:
		w.boosts = append(w.boosts, written{post.id, who})
		return do(who, "POST", statuses+"/"+post.id+"/reblog", nil)
	case n < 12:
		boost := w.boosts[0]
		w.boosts = w.boosts[1:]
		return do(boost.by, "POST", statuses+"/"+boost.id+"/unreblog", nil)
	case n < 14:
		return do(post.by, "PUT", statuses+"/"+post.id, object{"status": text})
	case n < 15:
		return do(post.by, "DELETE", statuses+"/"+post.id, nil)
	case n < 17:
		return do(w.me, "POST", accounts+other.id+oneOf(w, "/follow", "/follow", "/unfollow", "/mute", "/unmute", "/block", "/unblock"), nil)
	case n < 18:
		return do(w.me, "POST", "/api/v1/tags/"+w.tag+oneOf(w, "/follow", "/follow", "/unfollow"), nil)
	case n < 19:
		return do(w.me, oneOf(w, "POST", "DELETE"), "/api/v1/lists/"+w.list+"/accounts?account_ids[]="+other.id, nil)
	}
	return do(w.me, "PUT", "/api/v1/lists/"+w.list, object{"exclusive": oneOf(w, true, false), "replies_policy": oneOf(w, "none", "list", "followed")})
}
