package federation_test

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"math/rand/v2"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/federation"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
	"grapevine/testnet/simcluster"
)

const day = 24 * time.Hour

// noisyPicture returns a PNG of about four bytes a pixel.
func noisyPicture(side int) []byte {
	picture := image.NewNRGBA(image.Rect(0, 0, side, side))
	_, _ = rand.NewChaCha8([32]byte{}).Read(picture.Pix)
	var file bytes.Buffer
	_ = (&png.Encoder{CompressionLevel: png.NoCompression}).Encode(&file, picture)
	return file.Bytes()
}

func TestRemoteMediaAreCachedOnceAndWithinALimit(t *testing.T) {
	t.Parallel()
	sharded.simulateNoMaster(t, func(m noMaster) {
		dirs, configure := map[string]string{}, m.Configure
		m.Configure = func(cfg *config.Config, deps *node.Deps) {
			configure(cfg, deps)
			self := string(deps.Transport.Self())
			if dirs[self] == "" {
				dirs[self] = t.TempDir()
			}
			cfg.RemoteMediaMB, deps.RemoteMedia = 2, dirs[self]
		}
		restart := func(i int) {
			m.Crash(i)
			m.Start(i)
			m.Converge()
		}
		for i := range m.Nodes {
			restart(i)
		}
		m.federate()
		ada := m.SignUp(0, "ada")
		zoe, picture := m.remote("far.example"), noisyPicture(400) // more than one piece
		var sources []string
		for range 4 {
			note, source := pictured(zoe, picture)
			m.deliver(zoe, zoe.Activity("Create", note), 0)
			sources = append([]string{source}, sources...)
			time.Sleep(time.Second)
		}
		m.idle()
		posts := m.postsOf(0, zoe)
		show := func(i, post, wantFetches int) []byte {
			t.Helper()
			body := m.Transfer(200, i, ada, "GET", posts[post].Media[0].URL, nil).Body.Bytes()
			if _, err := png.Decode(bytes.NewReader(body)); err != nil || inboundFetches(zoe, sources[post]) != wantFetches {
				t.Errorf("picture %d on node %d: %v after %d fetches, want %d", post, i, err, inboundFetches(zoe, sources[post]), wantFetches)
			}
			return body
		}
		holder, size := -1, 0
		for i := range m.Nodes {
			size = len(show(i, 0, 1))
		}
		for i := range m.Nodes {
			if cached := m.Metric(i, "grapevine_federation_media_cache_bytes"); cached > 0 && holder >= 0 || m.BlockCount(i) > 0 {
				t.Errorf("node %d has another copy", i)
			} else if cached >= float64(size) {
				holder = i
			}
		}
		restart(holder)
		show(0, 0, 1)
		for post := 1; post < len(posts); post++ {
			show(0, post, 1)
		}
		if cached := m.Metric(holder, "grapevine_federation_media_cache_bytes"); cached > 2<<20 {
			t.Errorf("the cache has %v bytes", cached)
		}
		show(0, 0, 2) // it was evicted
		m.Crash(holder)
		show(0, 0, 3)
	})
}

func TestRemoteContentExpires(t *testing.T) {
	inboundCases(t, layout{Nodes: 3, Copies: 2, Bare: true},
		(*inboundWorld).whatMembersHaveInteractedWithStays,
		(*inboundWorld).aSteadyStreamLevelsOff,
		(*inboundWorld).nothingExpiresWhileANodeMayHaveABookmark,
	)
}

// sweep lets days pass, with the daily sweep after the last.
func (w *inboundWorld) sweep(days int) {
	w.T.Helper()
	w.advance(time.Duration(days) * day)
	for _, n := range w.Nodes {
		w.Succeeds(n.Tasks().SweepNow(w.ctx, federation.SweepName))
	}
	time.Sleep(6 * time.Second)
}

// logInAgain replaces the members' tokens, which expire too.
func (w *inboundWorld) logInAgain() {
	for _, name := range []string{"ada", "bob"} {
		session, _ := w.LogIn(0, name, "a long password")
		w.Tokens[name] = session.Session.Token
	}
	w.ada, w.bob = w.As("ada", 0), w.As("bob", 0)
}

func (w *inboundWorld) nothingExpiresWhileANodeMayHaveABookmark() {
	var ids []string
	for i := range 8 {
		a := w.known(fmt.Sprint("author", i))
		ids = append(ids, w.create(a, a.Note("old")).ID)
	}
	w.advance((social.DefaultRemoteDays + 1) * day)
	down := 0
	for w.OwnsSlot(down, schema.LastPurge().Slot) { // without the settings' owners, nothing is swept anyway
		down++
	}
	w.Crash(down)
	time.Sleep(time.Minute)
	for _, n := range w.Nodes {
		if n.Up {
			w.Succeeds(n.Tasks().SweepNow(w.ctx, federation.SweepName))
		}
	}
	w.Start(down)
	w.Converge()
	w.logInAgain()
	for _, id := range ids {
		w.view(id)
	}
}

func (w *inboundWorld) whatMembersHaveInteractedWithStays() {
	a, passing, blocked, fan := w.known("zoe"), w.known("passing"), w.known("blocked"), w.stranger("fan")
	_, own := w.write(client.NewPost{Text: "ours"})
	follow := fan.Activity("Follow", w.adaURI)
	w.send(fan, follow)
	w.Succeeds(w.ada.BlockUser(w.ctx, client.Me, idOf(blocked)))
	idle, removed, boosted, theirs := a.Publish(a.Note("idle")), a.Publish(a.Note("removed")), a.Note("boosted"), passing.Note("passing by")
	w.create(passing, theirs)
	w.create(a, idle)
	w.Succeeds(w.Operator().Moderate(w.ctx, social.NewAction{Action: social.ActRemove, Post: w.create(a, removed).ID, Reason: "spam"}))
	kept := []social.Post{w.create(a, w.mentioning(a, "mention")), w.create(a, inboundWith(a.Note("reply"), "inReplyTo", own)), w.create(a, boosted)}
	for _, act := range []func(id string) error{
		func(id string) error { return w.ada.Like(w.ctx, id) },
		func(id string) error { return w.ada.Bookmark(w.ctx, id) },
		func(id string) error { return w.ada.Repost(w.ctx, id, "") },
		func(id string) error {
			return simcluster.ErrorOf(w.ada.Post(w.ctx, client.NewPost{Text: "indeed", ReplyTo: id}))
		},
		func(id string) error {
			return simcluster.ErrorOf(w.ada.Post(w.ctx, client.NewPost{Text: "see", Quote: id}))
		},
	} {
		kept = append(kept, w.create(a, a.Note("acted on")))
		w.Succeeds(act(kept[len(kept)-1].ID))
	}
	w.sweep(social.DefaultRemoteDays - 1)
	w.find(idle)
	w.send(fan, inboundBoost(fan, boosted["id"]))
	w.sweep(2)
	w.sweep(1) // an account goes after its posts
	w.logInAgain()

	w.lacks(idle, theirs)
	w.Refused(404, "")(w.ada.Account(w.ctx, idOf(passing)))
	for _, p := range kept {
		w.view(p.ID)
	}
	w.Equal("true", w.relation(blocked).Blocking)
	w.send(fan, fan.Activity("Undo", follow["id"]))
	w.Equal("false", w.relation(fan).FollowedBy)

	// What has expired can come back, unlike what was deleted.
	w.search(idle["id"])
	w.Equal("idle []", w.find(idle).Text, w.search(removed["id"]))
	w.create(passing, passing.Note("back again"))
}

func (w *inboundWorld) aSteadyStreamLevelsOff() {
	const retention, weeks = 5, 7
	w.configure(social.SettingsPatch{RemoteDays: new(retention)})
	regular := w.followed("regular")
	var rows, sizes []int64 // at the end of each week
	for n := range 7 * weeks {
		passing := regular.NewAccount(fmt.Sprint("passing", n))
		note, _ := pictured(passing, nil)
		deleted := inboundWith(regular.Note("#tea, deleted"), "inReplyTo", regular.NewID())
		like := regular.Activity("Like", passing.Publish(note)["id"])
		for _, a := range []inboundDoc{
			regular.Activity("Create", regular.Note("a post about #tea")), inboundBoost(regular, note["id"]), like, regular.Activity("Undo", like),
			regular.Activity("Create", deleted), regular.Activity("Delete", deleted["id"]),
		} {
			w.replies(202, "", regular.Sign(inboundInbox, fediverse.JSON(a)))
		}
		w.rest()
		w.Equal("true", w.idOf(note) != "")
		if w.sweep(1); n%7 == 6 {
			n, size := w.stored()
			rows, sizes = append(rows, n), append(sizes, size)
		}
	}
	// Deletions are remembered for three weeks. The numbers in URIs and counters get longer.
	if rows[weeks-1] > rows[3] || sizes[weeks-1] > sizes[3]*102/100 {
		w.T.Errorf("the weeks end with %v rows and %v bytes", rows, sizes)
	}
	w.logInAgain()
	w.Equal(fmt.Sprint(2*(retention-1)), len(mustValue(w.ada.UserPosts(w.ctx, idOf(regular), firstPage)).Items))
}

// stored returns the number and the size of all copies of all rows.
func (w *inboundWorld) stored() (rows, size int64) {
	for _, n := range w.Nodes {
		for _, p := range n.Store().Status() {
			rows, size = rows+int64(p.Rows), size+p.Bytes
		}
	}
	return rows, size
}
