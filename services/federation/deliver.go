package federation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// chunk is the number of accounts that are read, and of deliveries that are written, at once.
	chunk = 500
	// maxNamed is the maximum number of accounts that a delivery names.
	maxNamed = 20
	// maxPending is how long a delivery may wait for a server that keeps asking for pauses.
	maxPending = 48 * time.Hour
)

// audience names the remote accounts that get an activity. Members among them are skipped.
type audience struct {
	accounts    []string
	followersOf []string
	followeesOf string
	readersOf   string             // a post
	wants       func(account) bool // nil means all
}

// literal returns the delivery of an activity that is sent as it is.
func literal(actor string, activity doc) schema.ActivityDelivery {
	return schema.ActivityDelivery{Actor: actor, Activity: schema.Document(activity)}
}

// deliverTo queues a member's activity for one account.
func (c community) deliverTo(ctx context.Context, to account, actor, topic string, activity doc) error {
	return c.broadcast(ctx, audience{accounts: []string{to.ID}}, topic, literal(actor, activity))
}

// broadcast queues a delivery for each inbox of an audience. It replaces pending ones with the same topic.
func (c community) broadcast(ctx context.Context, to audience, topic string, d schema.ActivityDelivery) error {
	inboxes, err := c.inboxes(ctx, to)
	if err != nil {
		return err
	}
	var mu sync.Mutex
	for some := range slices.Chunk(slices.Sorted(maps.Keys(inboxes)), chunk) {
		writes := make([]store.Write, len(some))
		for i, inbox := range some {
			if d.Inbox, d.For = inbox, nil; d.Post != "" && len(inboxes[inbox]) <= maxNamed {
				d.For = inboxes[inbox]
			}
			writes[i].Mutations = []store.Mutation{d.Put(activitypub.Host(inbox), topic)}
		}
		c.rows.WriteMany(store.WithRequest(ctx, nil), writes, true, func(_ int, failed error) {
			mu.Lock()
			defer mu.Unlock()
			err = cmp.Or(err, failed)
		})
	}
	if err != nil {
		return fmt.Errorf("queue deliveries: %w", err)
	}
	return nil
}

// inboxes returns the inboxes of an audience, each with the first accounts behind it.
func (c community) inboxes(ctx context.Context, to audience) (map[string][]string, error) {
	inboxes := map[string][]string{}
	add := func(ids []string) error {
		keys := make([]store.Key, len(ids))
		for i, id := range ids {
			keys[i] = schema.User(id)
		}
		rows, err := schema.GetConfirmed(ctx, c.rows, keys...)
		for i, row := range rows {
			var a account
			var unknown error
			if a.User, a.Actor, unknown = schema.DecodeRemoteUser(ids[i], row); unknown != nil || c.admit(a.Origin.URI) != nil || c.admit(a.Inbox) != nil {
				continue
			}
			if named := inboxes[a.Inbox]; !a.Standing.Hidden() && (to.wants == nil || to.wants(a)) && len(named) <= maxNamed && !slices.Contains(named, a.ID) {
				inboxes[a.Inbox] = append(named, a.ID)
			}
		}
		return err
	}
	list := func(f store.Family, owner string) error {
		for after := ""; owner != ""; {
			entries, err := c.rows.Scan(schema.Everyone(ctx), schema.RemoteAccounts(f, owner, after, chunk))
			if err == nil && len(entries) > 0 {
				err = add(schema.Others(entries))
			}
			if err != nil || len(entries) < chunk {
				return err
			}
			after = schema.Other(entries[chunk-1].Key)
		}
		return nil
	}
	err := errors.Join(list(schema.FamilyFollowing, to.followeesOf), list(schema.FamilyRemoteReader, to.readersOf))
	for _, user := range to.followersOf {
		err = errors.Join(err, list(schema.FamilyFollower, user))
	}
	if len(to.accounts) > 0 {
		err = errors.Join(err, add(to.accounts))
	}
	if err != nil {
		return nil, fmt.Errorf("find the inboxes of an activity: %w", err)
	}
	return inboxes, nil
}

// deliver makes an attempt at a delivery.
func (c community) deliver(ctx context.Context, d schema.ActivityDelivery, a attempt) error {
	host, now := activitypub.Host(d.Inbox), c.cfg.Now()
	if until := c.paused.expiry(host); until.After(now) && now.Sub(a.created) < maxPending {
		return notBefore{until}
	}
	body, err := c.body(ctx, d, a)
	if err == nil {
		err = c.postTo(ctx, d, body)
	}
	retry, isRemote := errors.AsType[*social.RetryError](err)
	if isRemote && retry.After > 0 {
		c.paused.add(host, c.cfg.Now(), min(retry.After, delivery.MaxBackoff))
	}
	switch {
	case err == nil:
		c.delivered.WithLabelValues("delivered").Inc()
	case isRefusal(err) || isRemote && a.isLast:
		c.delivered.WithLabelValues("dropped").Inc()
	default:
		c.delivered.WithLabelValues("retried").Inc()
	}
	return err
}

// body returns what a delivery sends. A post is sent as it is now, and not at all once it is deleted or
// its recipients may no longer see it.
func (c community) body(ctx context.Context, d schema.ActivityDelivery, a attempt) ([]byte, error) {
	if d.Post == "" {
		activity, err := schema.DecodeDocumentValue[doc](d.Activity)
		return encode(activity), err
	}
	ctx = schema.Everyone(ctx)
	p, err := c.posts.Inspect(ctx, d.Post)
	if err != nil {
		return nil, err
	}
	for _, reader := range d.For {
		if _, err = c.posts.Get(ctx, as(reader), p.ID); !isRefusal(err) {
			break
		}
	}
	if err != nil {
		return nil, err
	}
	note, err := c.note(ctx, p)
	if err != nil {
		return nil, err
	}
	if !d.IsUpdate {
		a.created = time.Time{}
	}
	return encode(wrap(note, a.created)), nil
}

func (c community) postTo(ctx context.Context, d schema.ActivityDelivery, body []byte) error {
	ctx, cancel := context.WithTimeout(ctx, delivery.Timeout)
	defer cancel()
	response, err := c.request(ctx, d.Actor, d.Inbox, activitypub.MediaType, body)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	_, _ = io.Copy(io.Discard, io.LimitReader(response.Body, 4<<10)) // so that the connection can be reused
	switch {
	case response.Status/100 == 2:
		return nil
	case response.Status == 401: // many servers say so if they cannot fetch the key just now
		return unreachable("it did not accept the signature", 0)
	}
	return statusError(response.Reply)
}
