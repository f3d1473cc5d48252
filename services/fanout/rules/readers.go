package rules

import (
	"context"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// A remote account that has liked, reposted or answered a member's post is listed as its reader, so that its server
// hears of changes. That row follows the activity's response. If the post or its author has changed meanwhile, the
// server gets a job of its own.

// readerSlack covers the difference between clocks, and the way of a row to its partition's leader.
const readerSlack = time.Second

// listReader lists an account as the reader of the member's post that one of its received rows names, if any.
func (d *derivation) listReader(ctx context.Context, user string, received crdt.Row) error {
	r, _ := schema.DecodeDocument[schema.ReceivedActivity](received) // a removed one names nothing
	if r.Author == "" || d.copied && d.now().Sub(received.Time().Time()) > federationAge {
		return nil
	}
	cause := schema.EncodeCause(schema.Cause{At: received.Time(), By: r.Author})
	// An earlier activity's value may not have been checked yet, so it stays until readerListed has done that.
	return d.add(ctx, schema.AddBirth(schema.RemoteReader(r.Target, user), cause))
}

// newReader describes a row that listReader has lately written.
type newReader struct {
	post, author, account string
	listings              []listing
	listed                time.Time // last
}

// listing has the time of an activity, and that at which its account was listed for it.
type listing struct{ acted, listed time.Time }

// newReaderIn returns false for any other row. A restored one may precede its post, which is then not deleted.
func (d *derivation) newReaderIn(e store.Entry) (r newReader, ok bool, err error) {
	if e.Key.Family != schema.FamilyRemoteReader || !e.Row.Exists() {
		return r, false, nil
	}
	cause, _ := schema.DecodeCause(e.Row) // a malformed one has no author
	if cause.By == "" || d.now().Sub(e.Row.Time().Time()) > federationAge {
		return r, false, nil
	}
	r.post, r.account, _ = schema.Split(e.Key)
	r.author, r.listed = cause.By, e.Row.Time().Time()
	for _, birth := range e.Row.Births {
		if cause, _ := schema.DecodeCause(crdt.Row{Births: []crdt.Birth{birth}}); cause.By != "" {
			r.listings = append(r.listings, listing{cause.At.Time(), birth.Time.Time()})
		}
	}
	restored, err := d.restoredAt(e.Key.Slot)
	return r, err == nil && e.Row.Time() >= restored, err
}

// missed reports whether a change came after one of the reader's activities, but before it was listed for that.
func (r newReader) missed(change time.Time) bool {
	return slices.ContainsFunc(r.listings, func(l listing) bool {
		return change.After(l.acted.Add(-readerSlack)) && change.Before(l.listed.Add(readerSlack))
	})
}

// readerListed sends a new reader what it has missed of a post that is not deleted, or only hidden by moderators.
func (d *derivation) readerListed(ctx context.Context, e store.Entry) error {
	r, ok, err := d.newReaderIn(e)
	if !ok {
		return err
	}
	rows, err := d.rows.GetMany(d.reads, []store.Key{
		schema.Post(r.post), schema.HiddenPost(r.post),
		schema.ReachChanged(r.author, schema.ReachStanding).Key, schema.ReachChanged(r.author, schema.ReachSearch).Key,
	})
	if err != nil {
		return err
	}
	if rows[1].Exists() {
		return d.tellOfDeletion(ctx, e)
	}
	p, _ := schema.DecodePost(r.post, rows[0]) // a missing one was never edited
	jobs := when(r.missed(p.UpdatedAt()), job{Actor: r.author, Kind: schema.SendEdit, Subject: r.post})
	if slices.ContainsFunc(rows[2:], func(reach crdt.Row) bool { return r.missed(reach.Time().Time()) }) {
		jobs = append(jobs, job{Actor: r.author, Kind: schema.SendProfile, To: []string{r.account}})
	}
	if err := d.addJobs(ctx, jobs); err != nil || len(e.Row.Births) == 1 {
		return err
	}
	last, _ := e.Row.Last()
	checked := slices.DeleteFunc(dots(e.Row.Births), func(dot causal.Dot) bool { return dot == last.Dot })
	return d.add(ctx, store.Mutation{Key: e.Key, Op: store.Remove, Ends: checked})
}

// readerRemoved is for a row that the clean-up after a deletion has found. If that is no older than the deletion, it
// may have arrived after the deletion's jobs were addressed, and it is gone before its own change is processed.
func (d *derivation) readerRemoved(ctx context.Context, e store.Entry) error {
	r, ok, err := d.newReaderIn(e)
	if !ok {
		return err
	}
	marks, err := d.rows.GetMany(d.reads, []store.Key{schema.AuthorPost(r.author, r.post), schema.Credential(r.author)})
	isMissed := func(mark crdt.Row) bool {
		return schema.IsGone(mark) && mark.Time().Time().Before(r.listed.Add(readerSlack))
	}
	if err != nil || !slices.ContainsFunc(marks, isMissed) {
		return err
	}
	return d.tellOfDeletion(ctx, e)
}

// tellOfDeletion sends a new reader the deletion of its post, or of that post's author. It does nothing for other rows.
func (d *derivation) tellOfDeletion(ctx context.Context, e store.Entry) error {
	r, ok, err := d.newReaderIn(e)
	if !ok {
		return err
	}
	rows, err := d.rows.GetMany(d.reads, []store.Key{schema.Credential(r.author), schema.Departed(r.author)})
	if err != nil {
		return err
	}
	deletion := job{Actor: r.author, Kind: schema.SendDeletion, Subject: r.post, To: []string{r.account}}
	if schema.IsGone(rows[0]) || rows[1].Exists() {
		deletion.Kind, deletion.Subject = schema.SendAccountEnded, ""
	}
	return d.addJobs(ctx, []job{deletion})
}
