package feeds_test

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/p2p/simnet"
	"grapevine/services/content/posts"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/simcluster"
)

// countingEngine counts the rows that are read, and each scan as one more.
type countingEngine struct {
	store.Engine
	rows *atomic.Int64
}

type countingSnapshot struct {
	store.Snapshot
	rows *atomic.Int64
}

func (e countingEngine) View(fn func(store.Snapshot) error) error {
	return e.Engine.View(func(s store.Snapshot) error { return fn(countingSnapshot{s, e.rows}) })
}

func (s countingSnapshot) Get(key []byte) ([]byte, bool, error) {
	s.rows.Add(1)
	return s.Snapshot.Get(key)
}

func (s countingSnapshot) Scan(prefix, from []byte, reverse bool, fn func(key, value []byte) bool) error {
	s.rows.Add(1)
	return s.Snapshot.Scan(prefix, from, reverse, func(key, value []byte) bool {
		s.rows.Add(1)
		return fn(key, value)
	})
}

// oldCommunity has a few things that are looked for, each behind n that are not. All of the former say "needle".
type oldCommunity struct {
	*simcluster.Cluster
	ada, bob, cat, dan, staff *simcluster.Account
	popular                   string
	at                        time.Time
	rows                      []store.Mutation
}

func (c *oldCommunity) add(by *simcluster.Account, p social.Post) string {
	slot, _ := social.SlotOf(by.ID)
	c.at = c.at.Add(time.Second)
	p.ID, p.Author, p.CreatedAt, p.Entities, p.Visibility = social.NewID(slot, c.at), by.ID, c.at, text.Entities(p.Text), cmp.Or(p.Visibility, social.Public)
	for _, m := range posts.Whole(posts.RemotePost{Post: p}, nil, time.Now()) {
		m.If = store.Always // it has no upload
		c.rows = append(c.rows, m)
	}
	return p.ID
}

func (c *oldCommunity) put(keys ...store.Key) {
	for _, k := range keys {
		c.rows = append(c.rows, schema.Quietly(store.Mutation{Key: k, Op: store.Put}))
	}
}

func (c *oldCommunity) newAccount(slot int, name string, fields ...store.FieldValue) string {
	c.at = c.at.Add(time.Second)
	u := social.User{ID: social.DerivedID(uint16(slot), c.at, name), Username: name}
	c.rows = append(c.rows, store.Mutation{Key: schema.User(u.ID), Op: store.Put, Value: schema.EncodeUser(u), Fields: fields})
	return u.ID
}

// member returns a new account that is logged in. A sign-up would choose a random slot, and what a page
// prefetches depends on which accounts share a node or a slot.
func (c *oldCommunity) member(slot int, name string) *simcluster.Account {
	const password = "a long password"
	const hash = "$argon2id$v=19$m=8,t=1,p=1$AAAAAAAAAAAAAAAAAAAAAA$4WalPm5VXlH+GxroniKFrmC8yhj6yz4ZKqALUY4dvFY"
	id := c.newAccount(slot, name)
	simcluster.PutRows(c.T, c.Nodes[1].Node, append(c.rows,
		store.Mutation{Key: schema.Name(name), Op: store.Put, Value: []byte(id)},
		store.Mutation{Key: schema.Credential(id), Op: store.Put, Value: schema.EncodeCredential(name, hash)}))
	c.rows = nil
	who, status := c.LogIn(0, name, password)
	if who.ID != id {
		c.T.Fatalf("%s cannot log in: status %d", name, status)
	}
	return who
}

// The sizes of the communities that are compared. Some requests read a whole list up to a limit, of at most
// 1,000 rows, so both are beyond that.
const usualSize, largeSize = 1200, 2400

// fanSlot returns an odd slot, which no member has. The first and the last fans have the same ones at both sizes.
func fanSlot(i int) int { return i%200*326 + 1 }

// fill has ada answer cat, cat write to ada and to followers, and dan repost. bob follows ada and dan, and mutes dan.
func (c *oldCommunity) fill(n int) {
	c.ada, c.bob, c.cat = c.member(0x1000, "ada"), c.member(0x3000, "bob"), c.member(0x5000, "cat")
	c.dan, c.staff = c.member(0x7000, "dan"), c.member(0x9000, "eve")
	c.Succeeds(c.Operator().SetRole(c.T.Context(), c.staff.ID, social.RoleAdmin))
	c.put(schema.Following(c.bob.ID, c.ada.ID), schema.Following(c.ada.ID, c.bob.ID), schema.Following(c.bob.ID, c.dan.ID), schema.Mute(c.bob.ID, c.dan.ID))
	c.newAccount(0xb000, "needle", schema.Flag(schema.FieldSilenced, true))
	c.add(c.ada, social.Post{Text: "needle #rare", Media: []social.Media{{ID: c.ada.ID, Type: "image/png"}}})
	c.add(c.ada, social.Post{Text: "to bob", ReplyTo: c.add(c.bob, social.Post{Text: "hello"}), ReplyToAuthor: c.bob.ID})
	c.add(c.dan, social.Post{Text: "needle", Visibility: social.Unlisted})
	c.add(c.cat, social.Post{Text: "secret", Visibility: social.Direct, Mentions: []string{c.bob.ID}})
	c.popular = c.add(c.cat, social.Post{Text: "needle", Visibility: social.Unlisted, Poll: &social.Poll{Options: make([]social.PollOption, 2), EndsAt: time.Now().Add(time.Hour)}})
	var likes []store.Key
	for i := range n {
		fan := c.newAccount(fanSlot(i), fmt.Sprint("fan", i))
		reply := c.add(c.ada, social.Post{Text: "yes", ReplyTo: c.popular, ReplyToAuthor: c.cat.ID})
		c.add(c.cat, social.Post{Text: "no", Visibility: social.Direct, Mentions: []string{c.ada.ID}})
		c.add(c.dan, social.Post{RepostOf: reply})
		c.put(schema.Following(fan, c.ada.ID), schema.Following(c.cat.ID, fan), schema.Liked(fan, c.popular))
		likes = append(likes, schema.Liked(c.bob.ID, reply))
		c.rows = append(c.rows, store.Mutation{Key: schema.Vote(c.popular, fan), Op: store.Put, Value: schema.Ballot([]byte{1}, "")})
	}
	earlier := n - 2*social.DefaultPage
	c.put(likes[:earlier]...)
	c.put(schema.Following(c.cat.ID, c.staff.ID), schema.Following(c.staff.ID, c.cat.ID))
	for _, isPost := range []bool{true, false} { // a like of a missing post would be removed
		simcluster.PutRows(c.T, c.Nodes[1].Node, slices.DeleteFunc(slices.Clone(c.rows), func(m store.Mutation) bool {
			return isPost != (m.Key.Family == schema.FamilyPost || m.Key.Family == schema.FamilyUser)
		}))
	}
	for _, k := range likes[earlier:] { // likes of the same moment are listed in a random order
		time.Sleep(time.Millisecond)
		simcluster.PutRows(c.T, c.Nodes[1].Node, []store.Mutation{schema.Quietly(store.Mutation{Key: k, Op: store.Put})})
	}
	c.Expect(http.StatusOK, 0, c.ada, "POST", "/api/v1/featured_tags", map[string]string{"name": "rare"}, nil)
	time.Sleep(3 * time.Minute) // for fan-out, its review, and the sweeps
}

// read sends every request through a node that owns nothing, and calls visit after each.
func (c *oldCommunity) read(n int, visit func(what string)) {
	names := strings.NewReplacer("ADA", c.ada.ID, "CAT", c.cat.ID, "DAN", c.dan.ID, "POST", c.popular, "=N", fmt.Sprint(`":`, n), "=M", fmt.Sprint(`":`, n+1),
		"TALK", schema.ConversationID(c.cat.ID, []string{c.bob.ID}))
	for _, r := range []struct {
		who       *simcluster.Account
		path, has string
	}{
		{c.bob, "/api/v1/accounts/ADA", "followers_count=M"}, {c.bob, "/v1/users/CAT", "following_count=M"}, {nil, "/api/v1/accounts/DAN", "statuses_count=M"},
		{nil, "/api/v1/accounts/CAT", `"statuses_count":1,"last_status_at":"`},
		{c.bob, "/api/v1/statuses/POST", `replies_count=N,"reblogs_count":0,"favourites_count=N`}, {c.bob, "/api/v1/polls/POST", "voters_count=N"},
		{c.bob, "/api/v1/accounts/ADA/statuses?exclude_replies=true", "needle"}, {c.bob, "/api/v1/accounts/ADA/statuses?tagged=rare", "needle"},
		{nil, "/api/v1/accounts/ADA/statuses?only_media=true", "needle"}, {nil, "/api/v1/accounts/DAN/statuses?exclude_reblogs=true", "needle"},
		{nil, "/api/v1/accounts/CAT/statuses", "needle"}, {c.bob, "/v1/users/CAT/posts", "secret"}, {nil, "/api/v1/accounts/ADA/featured_tags", `"statuses_count":"1"`},
		{nil, "/@ada", "needle"}, {nil, "/@ada.rss", "needle"}, {nil, "/@ada/media", "needle"}, {nil, "/@ada/tagged/rare", "needle"},
		{nil, "/v1/users/ADA/posts?replies=false", "needle"}, {nil, "/v1/users/ADA/posts?tag=rare", "needle"},
		{c.bob, "/api/v1/timelines/home", "needle"}, {c.bob, "/api/v1/timelines/home?limit=1", "to bob"},
		{c.bob, "/v1/timelines/home?replies=false", "needle"}, {c.bob, "/v1/timelines/home?tag=rare", "needle"},
		{nil, "/api/v1/timelines/public", "needle"}, {nil, "/api/v1/timelines/public?only_media=true", "needle"}, {nil, "/v1/timelines/public?replies=false", "needle"},
		{nil, "/v1/timelines/public?tag=rare", "needle"}, {nil, "/v1/timelines/public?author=@bob", "hello"},
		{c.bob, "/api/v1/favourites", "yes"}, {c.bob, "/v1/likes", "yes"}, {c.cat, "/v1/conversations/TALK/posts", "secret"},
		{c.cat, "/v1/conversations", "secret"}, {c.cat, "/api/v1/conversations", "secret"},
		{nil, "/v1/users/CAT/friends", "eve"}, {c.bob, "/api/v1/accounts/ADA/followers", "fan"}, {c.bob, "/api/v1/statuses/POST/favourited_by", "fan"},
		{c.bob, "/v1/posts/POST/thread", "yes"}, {nil, "/api/v1/directory", "fan"}, {c.cat, "/api/v1/accounts/familiar_followers?id[]=DAN", "accounts"},
		{c.staff, "/api/v1/admin/accounts?silenced=true", "needle"}, {c.staff, "/api/v1/admin/accounts?staff=true", "eve"},
	} {
		if got := c.Ask(0, cmp.Or(r.who, new(simcluster.Account)).Session.Token, "GET", names.Replace(r.path)); !strings.Contains(got.Body.String(), names.Replace(r.has)) {
			c.T.Errorf("behind %d others, %s lacks %s: %d %.200s", n, r.path, r.has, got.Code, got.Body)
		}
		visit(r.path)
	}
}

// rowsRead returns how many rows each request reads, without a row cache.
func rowsRead(t *testing.T, n, version int) map[string]int64 {
	byPath := map[string]int64{}
	synctest.Test(t, func(t *testing.T) {
		var rows atomic.Int64
		c := &oldCommunity{Cluster: simcluster.New(t, simcluster.Scattered, simcluster.LAN), at: time.Now().AddDate(-1, 0, 0)}
		c.Configure = func(cfg *config.Config, deps *node.Deps) {
			cfg.HoldUpgrade, deps.Version, deps.RowCacheBytes, deps.Engine = true, version, 1, countingEngine{deps.Engine, &rows}
		}
		c.Run(func() {
			c.fill(n)
			// Without delays no time passes during a request, so no read is hedged and no periodic work is counted.
			c.Net.SetAll(simnet.Conditions{})
			synctest.Wait()
			rows.Store(0)
			c.read(n, func(path string) {
				synctest.Wait()
				byPath[path] = rows.Swap(0)
			})
		})
	})
	return byPath
}

func TestAPageOrACountCostsTheSameHoweverMuchIsLeftOut(t *testing.T) {
	t.Parallel()
	few, many := rowsRead(t, usualSize, schema.Version), rowsRead(t, largeSize, schema.Version)
	for path, rows := range many {
		if rows != few[path] {
			t.Errorf("%s reads %d rows behind %d others, and %d behind %d", path, few[path], usualSize, rows, largeSize)
		}
	}
}

func TestPagesAndCountsAreRightBeforeAnUpgradeIsFinalized(t *testing.T) {
	t.Parallel()
	rowsRead(t, 200, schema.StoredIndexes.Version-1)
}
