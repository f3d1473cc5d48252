package front_test

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

// The users of the world in which visibility is tested. Most are named after their relation to ada;
// services/DESIGN.md states what each of them may see.
var people = []string{
	"ada", "eve", // authors
	"follower", "former", "friend", "mentioned", "stranger",
	"blocked", // by ada
	"blocker", // of ada
	"muter",   // of ada, whom he follows
	"muted",   // by ada, whom he follows
	"deleted",
}

// One account reports a post whose author blocks it.
const blockedReporter, reportedAcrossBlock = "stranger", "eve-public"

// banned is a suspended account. In each viewer's world, it never signed up.
const banned = "banned"

// The relations in force when the world is observed.
var (
	follows = map[string][]string{
		"ada": {"friend", "eve"}, "eve": {"mentioned"}, "friend": {"ada"}, "follower": {"ada", "eve"},
		"muter": {"ada"}, "muted": {"ada"}, "mentioned": {"eve"},
	}
	blocks = map[string][]string{"ada": {"blocked"}, "blocker": {"ada"}, "eve": {"stranger"}}
	mutes  = map[string][]string{"muter": {"ada"}, "ada": {"muted"}}
)

func blocked(a, b string) bool {
	return slices.Contains(blocks[a], b) || slices.Contains(blocks[b], a)
}

// worldPost is a post in the world.
type worldPost struct {
	name, by string
	to       social.Visibility
	text     string
	mentions []string
	named    bool   // mentions are sent as the recipients ("to"); otherwise the text names them
	replyTo  string // the name of a post
	repostOf string
	deleted  bool
}

// isFor reports whether a viewer is in a post's audience, whether or not it is deleted.
func (n *worldPost) isFor(to string) bool {
	switch {
	case n.by == to:
		return true
	case blocked(n.by, to):
		return false
	case n.to == social.Followers:
		return slices.Contains(follows[to], n.by) || n.named && slices.Contains(n.mentions, to)
	case n.to == social.Direct:
		return slices.Contains(n.mentions, to)
	}
	return true
}

// isReportableBy reports whether a viewer can report a post even across a block.
func (n *worldPost) isReportableBy(viewer string) bool {
	return !n.deleted && n.repostOf == "" && (n.to.Open() || (n.named || n.to == social.Direct) && slices.Contains(n.mentions, viewer))
}

// world is a node with the users and their actions. A viewer's world omits everything that this
// viewer may not know.
type world struct {
	*simcluster.Simulation
	viewer  string // "" for the world with everything
	who     map[string]*simcluster.Account
	notes   []*worldPost
	ids     map[string]string               // of posts, lists and webhooks, by name
	owners  map[string]string               // of the same
	made    []string                        // their names, in order
	streams map[string]*simcluster.Listener // by viewer
	spare   map[string]string               // the token of a second login, by viewer
	public  *simcluster.Consumer            // follows the change feed from before the first post
	begun   time.Time
	acts    int

	documented []*apiOperation // cached by operations
}

// begin is when everything begins, in virtual time.
var begin = time.Date(2000, 1, 1, 0, 1, 0, 0, time.UTC)

// pause separates the actions. It is long enough for the fan-out of an action to complete.
const pause = 500 * time.Millisecond

func newWorld(s *simcluster.Simulation, viewer string) *world {
	w := &world{Simulation: s, viewer: viewer, who: map[string]*simcluster.Account{}, ids: map[string]string{}, owners: map[string]string{}, streams: map[string]*simcluster.Listener{}, begun: begin}
	time.Sleep(time.Until(begin))
	w.spare = map[string]string{}
	for _, name := range people {
		w.act(nil, func() { w.who[name] = w.SignUp(0, name) })
		w.act(nil, func() {
			var session social.Session
			w.Expect(http.StatusCreated, 0, nil, "POST", "/v1/sessions", map[string]string{"username": name, "password": simcluster.Password}, &session)
			w.spare[name] = session.Token
		})
	}
	if w.act(among(), func() { w.who[banned] = w.SignUp(0, banned) }); viewer != "" {
		w.who[banned] = &simcluster.Account{ID: social.NewID(1, time.Now())}
	}
	return w
}

// act performs an action in its own time slot, unless the viewer of this world may not know of it.
// If known is nil, everybody may.
func (w *world) act(known func(viewer string) bool, do func()) {
	w.T.Helper()
	w.acts++
	time.Sleep(time.Until(w.begun.Add(time.Duration(w.acts) * pause)))
	if w.viewer == "" || known == nil || known(w.viewer) {
		do()
	}
}

// among returns a function that reports whether a viewer is one of these.
func among(viewers ...string) func(string) bool {
	return func(viewer string) bool { return slices.Contains(viewers, viewer) }
}

func (w *world) postNamed(name string) *worldPost {
	i := slices.IndexFunc(w.notes, func(n *worldPost) bool { return n.name == name })
	if i < 0 {
		w.T.Fatalf("there is no post %q", name)
	}
	return w.notes[i]
}

// secret reports whether a viewer may not know of a post. A post that visitors can see without a
// token is not secret, even from an account that a block hides it from.
func (w *world) secret(n *worldPost, viewer string) bool {
	if n.repostOf != "" && w.secret(w.postNamed(n.repostOf), viewer) {
		return true
	}
	return n.by == banned || n.to != social.Public && !n.isFor(viewer)
}

func (w *world) knows(n *worldPost) func(string) bool {
	return func(viewer string) bool { return !w.secret(n, viewer) }
}

// shows reports whether a viewer should see a post now.
func (w *world) shows(n *worldPost, viewer string) bool {
	if n.repostOf != "" && !w.shows(w.postNamed(n.repostOf), viewer) {
		return false
	}
	return !n.deleted && n.isFor(viewer)
}

// make creates an item and records its id. If the viewer may not know of it, it records an unused
// id instead.
func (w *world) make(name, owner string, known func(string) bool, do func() string) {
	w.T.Helper()
	w.made = append(w.made, name)
	w.act(known, func() { w.ids[name] = do() })
	if w.owners[name] = owner; w.ids[name] == "" {
		slot, _ := social.SlotOf(w.who[owner].ID)
		w.ids[name] = social.NewID(slot, time.Now())
	}
}

// create posts body to path as a user, and returns the id of the new item.
func (w *world) create(who, path string, body any) string {
	w.T.Helper()
	var made struct{ ID string }
	w.Expect(http.StatusCreated, 0, w.who[who], "POST", path, body, &made)
	return made.ID
}

func (w *world) does(known func(string) bool, who, method, path string, body any) {
	w.T.Helper()
	w.act(known, func() {
		if code := w.Do(0, w.who[who], method, path, body, nil); code >= 300 {
			w.T.Fatalf("%s: %s %s: %d", who, method, path, code)
		}
	})
}

// write creates a post, and appends a unique word to its text. A reply to a post that the viewer
// may not know of is a standalone post in the viewer's world.
func (w *world) write(n worldPost) {
	w.T.Helper()
	n.text += " " + markOf(n.name) + " https://example.org/" + markOf(n.name)
	for _, name := range people {
		if !n.named && strings.Contains(n.text, "@"+name) {
			n.mentions = append(n.mentions, name)
		}
	}
	w.notes = append(w.notes, &n)
	w.make(n.name, n.by, w.knows(&n), func() string {
		body := map[string]any{"text": n.text, "visibility": n.to, "data": map[string]string{"mark": markOf(n.name)}}
		if n.named {
			body["to"] = strings.Fields("@" + strings.Join(n.mentions, " @"))
		}
		if n.replyTo != "" && (w.viewer == "" || !w.secret(w.postNamed(n.replyTo), w.viewer)) {
			body["reply_to"] = w.ids[n.replyTo]
		}
		return w.create(n.by, "/v1/posts", body)
	})
}

func markOf(name string) string { return strings.ReplaceAll(name, "-", "") + "mark" }

// on performs an action on an existing post. Viewers who may know of the post may know of the
// action.
func (w *world) on(post, who, method, what string, body any) {
	w.T.Helper()
	n := w.postNamed(post)
	w.does(w.knows(n), who, method, "/v1/posts/"+w.ids[post]+what, body)
	n.deleted = n.deleted || method == "DELETE" && what == ""
}

// repost creates a repost, whose id can only be found in its author's list of posts.
func (w *world) repost(name, who, post string) {
	w.T.Helper()
	n := worldPost{name: name, by: who, to: social.Public, repostOf: post}
	w.notes = append(w.notes, &n)
	w.make(name, who, w.knows(&n), func() string {
		w.Expect(http.StatusNoContent, 0, w.who[who], "PUT", "/v1/posts/"+w.ids[post]+"/repost", nil, nil)
		var posts simcluster.PostPage
		w.Expect(http.StatusOK, 0, w.who[who], "GET", "/v1/users/@"+who+"/posts?limit=1", nil, &posts)
		return posts.Items[0].ID
	})
}

// relate makes users follow, block and mute one another. It includes earlier relations, and posts
// that predate them.
func (w *world) relate() {
	for _, who := range []string{"former", "blocked", "blocker", "deleted"} {
		w.does(nil, who, "PUT", "/v1/users/@"+who+"/following/@ada", nil)
	}
	for _, who := range people {
		for _, other := range follows[who] {
			if !blocked(who, other) {
				w.does(nil, who, "PUT", "/v1/users/@"+who+"/following/@"+other, nil)
			}
		}
	}
	w.write(worldPost{name: "old-public", by: "ada", to: social.Public, text: "a common thing @former @deleted #grape"})
	w.write(worldPost{name: "old-followers", by: "ada", to: social.Followers, text: "a common thing @former #grape #hush"})
	w.write(worldPost{name: "old-direct", by: "ada", to: social.Direct, text: "a common thing @blocked @mentioned #hush"})
	w.write(worldPost{name: "gone-account", by: "deleted", to: social.Public, text: "a common thing @ada #grape"})
	w.write(worldPost{name: "gone-account-direct", by: "deleted", to: social.Direct, text: "a common whisper @ada"})
	w.does(nil, "former", "DELETE", "/v1/users/@former/following/@ada", nil)
	w.does(nil, "blocker", "DELETE", "/v1/users/@blocker/following/@ada", nil)
	for _, who := range people {
		for _, other := range blocks[who] {
			known := among(who, other)
			if other == "blocked" {
				known = nil // it ends a follow, which everybody sees
			}
			w.does(known, who, "PUT", "/v1/users/@"+who+"/blocks/@"+other, nil)
		}
		for _, other := range mutes[who] {
			w.does(among(who), who, "PUT", "/v1/users/@"+who+"/mutes/@"+other, nil)
		}
	}
	w.does(among("follower"), "follower", "PUT", "/v1/users/@follower/notes/@ada", map[string]string{"text": "a private remark"})
	w.does(among("follower"), "follower", "DELETE", "/v1/users/@follower/suggestions/@friend", nil)
	w.does(among("follower"), "follower", "PATCH", "/v1/users/@follower/following/@eve/options", map[string]bool{"notify": true})
	w.does(nil, "ada", "PUT", "/v1/users/@ada/featured-accounts/@eve", nil)
	w.does(nil, "friend", "POST", "/v1/users/@friend/friends", map[string]string{"friend": "@ada"})
	w.does(nil, "ada", "POST", "/v1/users/@ada/friends", map[string]string{"friend": "@friend"})
	w.does(among("ada", "stranger"), "stranger", "POST", "/v1/users/@stranger/friends", map[string]string{"friend": "@ada"})
	w.postNamed("gone-account").deleted, w.postNamed("gone-account-direct").deleted = true, true
	w.does(nil, "deleted", "DELETE", "/v1/users/@deleted", simcluster.Proof)
}

// ban makes an account perform every action that is counted, and the operator suspend it.
func (w *world) ban() {
	nobody := among()
	for _, who := range []string{"ada", "eve"} {
		w.does(nobody, banned, "PUT", "/v1/users/me/following/@"+who, nil)
		w.does(nobody, who, "PUT", "/v1/users/me/following/@"+banned, nil)
	}
	w.does(nobody, banned, "PUT", "/v1/posts/"+w.ids["old-public"]+"/like", nil)
	w.repost("banned-reposts", banned, "old-public")
	w.write(worldPost{name: "banned-answer", by: banned, to: social.Public, replyTo: "old-public", text: "a common insult @eve #grape"})
	w.postNamed("banned-reposts").deleted, w.postNamed("banned-answer").deleted = true, true
	w.act(nobody, func() {
		w.Expect(http.StatusCreated, 0, simcluster.TheOperator(), "POST", "/v1/moderation/actions", social.NewAction{Action: social.ActSuspend, User: "@" + banned, Reason: "insults"}, nil)
	})
}

// queueOwners each have a queue with a job, a schedule and a worker token, and a scheduled post.
var queueOwners = []string{"ada", "eve"}

func (w *world) createJobs() {
	for _, who := range queueOwners {
		w.make("job-"+who, who, among(who), func() string {
			return w.create(who, "/v1/queues/of-"+who+"/jobs", map[string]string{"payload": "a job of " + who})
		})
		w.does(among(who), who, "PUT", "/v1/queues/of-"+who+"/schedules/yearly", map[string]string{"cron": "0 0 1 6 *", "payload": "a plan of " + who})
		w.make("token-"+who, who, among(who), func() string { return w.create(who, "/v1/queues/of-"+who+"/tokens", struct{}{}) })
		w.make("job-post-"+who, who, among(who), func() string {
			var job social.Job
			w.Expect(http.StatusAccepted, 0, w.who[who], "POST", "/v1/posts", map[string]any{"text": "not yet, @stranger", "publish_at": begin.AddDate(0, 1, 0)}, &job)
			return job.ID
		})
	}
}

// listMembers are the members of every user's list, except for its owner and where a block prevents
// it.
var listMembers = []string{"ada", "eve", "follower"}

// createListsAndWebhooks gives every user a list and three webhooks. One webhook is disabled, so
// that its deliveries stay pending.
func (w *world) createListsAndWebhooks() {
	for _, who := range people {
		if who == "deleted" {
			continue
		}
		w.make("list-"+who, who, among(who), func() string {
			return w.create(who, "/v1/lists", map[string]string{"title": "the list of " + who})
		})
		for _, member := range listMembers {
			if who != member && !blocked(who, member) {
				w.does(among(who), who, "PUT", "/v1/lists/"+w.ids["list-"+who]+"/members/@"+member, nil)
			}
		}
		for _, name := range []string{"webhook-" + who, "webhook-paused-" + who, "webhook-changes-" + who} {
			events := []string{"*", "message:news"}
			if strings.Contains(name, "changes") { // an edit that mentions somebody makes two events at once
				events = []string{"post.updated", "post.deleted"}
			}
			w.make(name, who, among(who), func() string {
				return w.create(who, "/v1/webhooks", map[string]any{"url": "https://example.com/" + who, "events": events})
			})
		}
		w.does(among(who), who, "PATCH", "/v1/webhooks/"+w.ids["webhook-paused-"+who], map[string]bool{"enabled": false})
	}
}

// postAndReact makes users post publicly, to followers and to one another, and react to the posts.
func (w *world) postAndReact() {
	for _, author := range []string{"ada", "eve", "blocked", "blocker", "stranger"} {
		w.write(worldPost{name: author + "-public", by: author, to: social.Public, text: "a common thing by " + author + " #grape"})
		w.write(worldPost{name: author + "-followers", by: author, to: social.Followers, text: "a common secret plan is zanzibar, " + author + " tells @stranger @ada @blocked #grape #hush"})
		w.write(worldPost{name: author + "-direct", by: author, to: social.Direct, text: "a common word for @mentioned and @follower #grape #hush"})
		w.does(nil, author, "PUT", "/v1/featured-tags/grape", nil)
		w.does(nil, author, "PUT", "/v1/featured-tags/hush", nil)
	}
	w.write(worldPost{name: "named-direct", by: "ada", to: social.Direct, named: true, mentions: []string{"friend"}, text: "a common suspicion of @follower and @banned"})
	w.write(worldPost{name: "named-followers", by: "ada", to: social.Followers, named: true, mentions: []string{"mentioned", "blocked"}, text: "a common confidence #hush"})
	w.write(worldPost{name: "gone-named", by: "ada", to: social.Followers, named: true, mentions: []string{"mentioned"}, text: "a common confidence that ends"})
	w.write(worldPost{name: "gone-public", by: "ada", to: social.Public, text: "a common thing that ends @stranger"})
	w.write(worldPost{name: "gone-followers", by: "ada", to: social.Followers, text: "a common secret that ends @stranger @follower"})
	w.write(worldPost{name: "gone-direct", by: "ada", to: social.Direct, text: "a common whisper that ends @mentioned"})

	// Replies across visibilities, and replies to them.
	w.write(worldPost{name: "public-to-followers", by: "follower", to: social.Public, replyTo: "ada-followers", text: "a common answer"})
	w.write(worldPost{name: "public-to-direct", by: "mentioned", to: social.Public, replyTo: "ada-direct", text: "a common answer"})
	w.write(worldPost{name: "followers-to-public", by: "eve", to: social.Followers, replyTo: "ada-public", text: "a common answer, unseen"})
	w.write(worldPost{name: "direct-to-public", by: "eve", to: social.Direct, replyTo: "ada-public", text: "a common answer to @mentioned, unseen"})
	w.write(worldPost{name: "below-followers", by: "eve", to: social.Followers, replyTo: "followers-to-public", text: "a common answer below"})
	w.write(worldPost{name: "blocked-to-public", by: "blocked", to: social.Public, replyTo: "eve-public", text: "a common answer"})
	w.write(worldPost{name: "muted-to-public", by: "muted", to: social.Public, replyTo: "ada-public", text: "a common answer"})
	w.write(worldPost{name: "stranger-to-public", by: "stranger", to: social.Public, replyTo: "ada-public", text: "a common answer"})
	w.write(worldPost{name: "public-to-gone", by: "follower", to: social.Public, replyTo: "gone-followers", text: "a common answer"})
	w.write(worldPost{name: "direct-again", by: "eve", to: social.Direct, replyTo: "ada-public", text: "a common answer to @mentioned, unseen"})

	w.repost("friend-reposts", "friend", "ada-public")
	w.repost("blocked-reposts", "blocked", "eve-public")
	w.repost("gone-reposts", "friend", "gone-public")
	for _, like := range [][2]string{
		{"ada-public", "friend"}, {"ada-public", "stranger"}, {"ada-public", "muted"}, {"ada-followers", "follower"}, {"ada-followers", "muted"},
		{"ada-direct", "mentioned"}, {"eve-public", "blocked"}, {"eve-public", "ada"}, {"eve-followers", "follower"}, {"gone-followers", "follower"},
	} {
		w.on(like[0], like[1], "PUT", "/like", nil)
	}
	for _, post := range []string{"ada-public", "ada-followers", "ada-direct", "eve-followers"} {
		n := w.postNamed(post)
		n.text += " and a common correction for @stranger #late" // who is not a recipient of the direct posts
		w.on(post, n.by, "PATCH", "", map[string]string{"text": n.text})
	}
	w.on("stranger-to-public", "ada", "PUT", "/hidden", nil)
	w.on("ada-public", "ada", "PUT", "/reply-policy", social.NewReplyPolicy{ReplyPolicy: social.ReplyFollowers})
	w.does(among("ada"), "ada", "PUT", "/v1/auto-delete", social.AutoDelete{Days: 30})
	w.does(among(blockedReporter), blockedReporter, "POST", "/v1/reports",
		map[string]string{"post": w.ids[reportedAcrossBlock], "reason": "rude"})
	w.on("ada-public", "ada", "PUT", "/pin", nil)
	w.on("ada-followers", "ada", "PUT", "/pin", nil)
	w.does(among("follower"), "follower", "PUT", "/v1/posts/"+w.ids["ada-public"]+"/bookmark", nil)
	w.does(among("follower", simcluster.Operator), "follower", "POST", "/v1/reports", map[string]string{"post": w.ids["ada-public"], "reason": "dull"})
	for _, post := range []string{"gone-public", "gone-followers", "gone-direct", "gone-named"} {
		w.on(post, "ada", "DELETE", "", nil)
	}
	for _, who := range []string{"ada", "stranger", "blocked", "blocker", "eve"} {
		w.does(func(viewer string) bool { return viewer != simcluster.Visitor && !blocked(viewer, who) }, who, "POST", "/v1/notifications",
			map[string]string{"channel": "news", "message": "a message of " + who})
	}
	w.write(worldPost{name: "last-public", by: "eve", to: social.Public, text: "a common end #grape"})
	time.Sleep(10 * time.Second) // until fan-out is complete
}
