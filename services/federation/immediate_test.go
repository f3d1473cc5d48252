package federation_test

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/testnet/fediverse"
)

func TestOnlyActivitiesThatMustWaitAreQueued(t *testing.T) {
	inboundCases(t, sharded, (*inboundWorld).aUsualActivityIsAppliedBeforeItsResponse, (*inboundWorld).oneThatNeedsAFetchKeepsItsPlace)
}

// jobsDuring returns how often any node changes a job while it sends activities, without waiting in between.
func (w *inboundWorld) jobsDuring(from *fediverse.Account, activities ...inboundDoc) (n int) {
	var before []uint64
	for _, node := range w.Nodes {
		before = append(before, node.Store().Last())
	}
	for _, a := range activities {
		w.replies(http.StatusAccepted, "", from.Sign(inboundInbox, fediverse.JSON(a)))
	}
	for i, node := range w.Nodes {
		for _, c := range mustValue(node.Store().Changes(w.ctx, before[i], 1000)) {
			if slices.ContainsFunc(c.Keys, func(k store.Key) bool { return k.Family == schema.FamilyFederationJob }) {
				n++
			}
		}
	}
	return n
}

func (w *inboundWorld) aUsualActivityIsAppliedBeforeItsResponse() {
	a := w.followed("zoe")
	id, uri := w.write(client.NewPost{Text: "likeable"})
	time.Sleep(time.Minute) // until the cluster is steady, and the account's fetches have ended
	note, like := a.Note("at once"), a.Activity("Like", uri)
	w.Equal("0 true", w.jobsDuring(a, a.Activity("Create", note)), w.idOf(note) != "")
	w.Equal("0", w.jobsDuring(a, like, inboundBoost(a, uri), a.Activity("Undo", like), like, a.Activity("Delete", note["id"]), a.Activity("Create", note)))
	w.rest()
	w.Equal("0 1", w.view(id).Counts.Likes, w.view(id).Counts.Reposts)
	w.lacks(note)
}

func (w *inboundWorld) oneThatNeedsAFetchKeepsItsPlace() {
	a, other := w.followed("zoe"), w.stranger("slow")
	time.Sleep(time.Minute)
	parent := other.Note("parent")
	other.Handle(parent["id"].(string), func(rw http.ResponseWriter, r *http.Request) {
		time.Sleep(time.Second)
		fediverse.Content(activitypub.MediaType, fediverse.JSON(parent))(rw, r)
	})
	reply, next, began := inboundWith(a.Note("reply"), "inReplyTo", parent["id"]), a.Note("next"), time.Now()
	w.Equal("true true", w.jobsDuring(a, a.Activity("Create", reply), a.Activity("Create", next)) > 0, time.Since(began) < time.Second)
	w.lacks(reply, next)
	w.rest()
	w.Equal("true true", w.find(reply).ReplyTo == w.idOf(parent), w.idOf(next) != "")
}
