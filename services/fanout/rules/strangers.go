package rules

import (
	"context"
	"slices"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Spam comes from many new accounts on other servers at once. A few strangers who address a member are normal,
// and notify. More are a wave, whose notifications are filtered, whatever the member's policy.

const (
	// strangerAge is how long a remote account is new.
	strangerAge = 7 * 24 * time.Hour
	// More than maxStrangers within waveSpan are a wave.
	maxStrangers, waveSpan = 3, 24 * time.Hour
)

// screenStranger returns the flags of a mention, reply or quote by a remote account. If that makes a wave, it
// also filters the earlier notifications of the wave.
func (d screening) screenStranger(ctx context.Context, user string, n schema.StoredNotification, at time.Time) (flags []uint8, _ error) {
	rows, err := d.rows.GetMany(d.reads, schema.User(n.Actor), schema.Post(n.Post), schema.Following(user, n.Actor), schema.AcceptedSender(user, n.Actor))
	if err != nil || !rows[1].Exists() || rows[2].Exists() || rows[3].Exists() {
		return nil, err
	}
	// A popular post gets replies from many accounts that were never seen here, so for those their own age counts.
	since := schema.Joined(n.Actor, rows[0])
	if n.Kind == social.NotifyMention {
		since = schema.FirstSeen(rows[0])
	}
	p, err := schema.DecodePost(n.Post, rows[1])
	if err != nil || at.Sub(since) > strangerAge {
		return nil, err
	}
	earlier, actors, err := d.recentStrangers(ctx, user, at)
	actors[n.Actor] = true
	switch {
	case err != nil:
		return nil, err
	case len(actors) > maxStrangers:
		err = d.filterAgain(ctx, user, earlier)
	case len(p.Mentions) <= social.NewcomerMentions:
		return []uint8{schema.FieldStranger}, nil
	}
	if err == nil {
		err = d.add(ctx, filtered(schema.Direct(user, n.Post)))
	}
	return []uint8{schema.FieldStranger, schema.FieldFiltered}, err
}

// recentStrangers returns a user's notifications from strangers within waveSpan, and their actors.
func (d screening) recentStrangers(ctx context.Context, user string, at time.Time) (_ []store.Entry, actors map[string]bool, _ error) {
	actors = map[string]bool{}
	if err := d.flush(ctx); err != nil { // it may have gathered some
		return nil, actors, err
	}
	recent, err := d.rows.Scan(d.reads, schema.Of(schema.FamilyNotification, user, "", true, pageRows))
	return slices.DeleteFunc(recent, func(e store.Entry) bool {
		n, malformed := schema.DecodeNotification(e.Row)
		if malformed != nil || !schema.IsSet(e.Row, schema.FieldStranger) || at.Sub(social.TimeOf(schema.Other(e.Key))) > waveSpan {
			return true
		}
		actors[n.Actor] = true
		return false
	}), actors, err
}

// filterAgain filters notifications that were let through, and their direct posts. It spares accounts that the
// user has followed since.
func (d *derivation) filterAgain(ctx context.Context, user string, notifications []store.Entry) error {
	for _, e := range notifications {
		n, err := schema.DecodeNotification(e.Row)
		if err != nil || schema.IsSet(e.Row, schema.FieldFiltered) {
			continue
		}
		following, err := d.get(schema.Following(user, n.Actor))
		if err == nil && !following.Exists() {
			err = d.add(ctx, filtered(e.Key), filtered(schema.Direct(user, n.Post)))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// filtered returns the mutation that filters a notification or a direct post, if that row exists.
func filtered(k store.Key) store.Mutation {
	return store.Mutation{Key: k, Op: store.Update, Fields: []store.FieldValue{schema.Flag(schema.FieldFiltered, true)}}
}
