package federation

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"strings"
	"time"

	"grapevine/services/accounts/users"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// A remote account may move its inbox, lose its key, or be replaced by another at the same URI.

// notePresentKeys records the actor's keys in its activity: their digest, and in its own Delete the keys themselves.
// Until that is applied, the next account at the URI is taken for this one with a new key.
func notePresentKeys(a *activitypub.Object, actor account) {
	a.SignerKeys = digestOfKeys(actor.Keys)
	if !a.Is("Delete") || a.Object.ID != actor.Origin.URI {
		return
	}
	a.Keys = nil
	for _, id := range slices.Sorted(maps.Keys(actor.Keys)) {
		a.Keys = append(a.Keys, activitypub.Key{ID: id, PEM: actor.Keys[id]})
	}
}

func digestOfKeys(keys map[string]string) string {
	sum := sha256.Sum256([]byte(strings.Join(slices.Sorted(maps.Values(keys)), " ")))
	return hex.EncodeToString(sum[:8])
}

// successorFor returns the account that has replaced the deleted one of a job, if the job's activity was signed by it.
func (c remoteAccounts) successorFor(ctx context.Context, j job) (account, error) {
	activity, _ := schema.DecodeDocumentValue[activitypub.Object](j.Activity)
	if activity.SignerKeys == "" || !schema.IsAccountAt(j.Actor, activity.Actor) {
		return account{}, users.ErrDeleted
	}
	next, err := c.storedAt(ctx, activity.Actor)
	if isUnknown(err) && len(next.former.Keys) > 0 && digestOfKeys(next.former.Keys) != activity.SignerKeys {
		next, err = c.fetchAccount(ctx, activity.Actor)
	}
	if err == nil && (digestOfKeys(next.Keys) != activity.SignerKeys || next.Standing.Hidden()) {
		err = users.ErrDeleted
	}
	return next, err
}

// removeActor applies the actor's Delete of itself.
func (in inbound) removeActor(ctx context.Context) error {
	keys := keysOf(&activitypub.Object{ID: in.actor.Origin.URI, Keys: in.activity.Keys})
	if len(keys) == 0 { // an earlier release has accepted it
		keys = in.actor.Keys
	}
	return in.users.DeleteRemote(ctx, in.actor.User, keys)
}

// noteKeys has the members' follows sent again if an account has none of its old keys. Its server may have lost
// its data, and the follows with it.
func (c remoteAccounts) noteKeys(ctx context.Context, old, now account) error {
	if len(old.Keys) == 0 || len(now.Keys) == 0 || (schema.Former{Keys: old.Keys}).HasAny(now.Keys) {
		return nil
	}
	followed, err := c.isFollowed(ctx, now.ID)
	if err != nil || !followed || !c.recent.add("keys "+now.ID, c.cfg.Now(), time.Hour) {
		return err
	}
	return c.queue(ctx, job{Actor: now.ID, Kind: schema.FetchProfile, Subject: schema.FollowAgain})
}

// followAgain repeats the Follow of each member who follows an account.
func (c outbox) followAgain(ctx context.Context, a account) error {
	return c.pages(ctx, schema.Of(schema.FamilyFollower, a.ID, "", false, chunk), func(page []store.Entry) error {
		for _, member := range schema.Others(page) {
			j := job{Actor: member, Kind: schema.SendFollow, Subject: a.ID}
			follow, err := c.broadcaster.sent(ctx, member, j.Kind, j.Subject)
			if err == nil {
				again := schema.ActivityDelivery{Actor: member, Activity: follow.Activity}
				err = c.broadcaster.broadcast(ctx, audienceOfSent(member, follow), topicOf(j), again)
			}
			if unlessRefused(err) != nil {
				return err
			}
		}
		return nil
	})
}

// followInbox handles the failure of a delivery, which may be nil. It asks whether the recipient still has that
// inbox. The delivery is passed on to the recipients that have another, and has failed only if some have not.
func (c deliverer) followInbox(ctx context.Context, d schema.ActivityDelivery, failure error) error {
	if failure == nil || d.Redirected || len(d.For) == 0 {
		return failure
	}
	a, err := c.stored(ctx, d.For[0])
	switch {
	case err != nil:
		return failure
	case a.Inbox != d.Inbox:
	case !isRefusal(failure): // the delivery is retried, so it need not wait
		c.refresher.refresh(profileOf(a.User), inboxRefresh)
	case c.refresher.mayRefresh(profileOf(a.User), refusalRefresh):
		_ = c.accounts.briefly(ctx, referenceTimeout).refreshAccount(ctx, a) // the inbox stays the same then
	}
	behind := map[string][]string{}
	if c.eachAccount(ctx, d.For, func(a account) { behind[a.Inbox] = append(behind[a.Inbox], a.ID) }) != nil {
		return failure
	}
	stays, topic := len(behind[d.Inbox]) > 0, string(schema.Document(d))
	if delete(behind, d.Inbox); len(behind) == 0 {
		return failure
	}
	var writes []store.Write
	for _, inbox := range slices.Sorted(maps.Keys(behind)) {
		d.Inbox, d.For, d.Redirected = inbox, behind[inbox], true
		writes = append(writes, store.Write{Mutations: []store.Mutation{d.Put(activitypub.Host(inbox), topic)}})
	}
	if err := c.writeAll(ctx, writes); err != nil || !stays {
		return err
	}
	return failure
}
