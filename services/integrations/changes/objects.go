package changes

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// converters has, for each family with a schema.Feed, the function that returns the object of an existing row, or
// nil if it has none.
var converters = map[store.Family]func(*view, store.Key, crdt.Row) (any, error){
	schema.FamilyUser:       userOf,
	schema.FamilyFollowing:  tieOf,
	schema.FamilyAgreed:     friendOf,
	schema.FamilyAsked:      friendOf,
	schema.FamilyBlock:      tieOf,
	schema.FamilyMute:       tieOf,
	schema.FamilyPost:       postOf,
	schema.FamilyLiked:      reactionOf,
	schema.FamilyReposted:   reactionOf,
	schema.FamilyList:       listOf,
	schema.FamilyListMember: listingOf,
}

// Types returns the types of objects, in the order in which a snapshot has them. Those that are
// not public are left out if public is set.
func Types(public bool) (types []string) {
	for _, k := range schema.Kinds() {
		if k.Feed.Type != "" && k.IsSource() && (k.Feed.Public || !public) {
			types = append(types, k.Feed.Type)
		}
	}
	return types
}

// idOf returns the id of the object of a row.
func idOf(k store.Key) string {
	switch k.Family {
	case schema.FamilyList:
		return schema.Other(k)
	case schema.FamilyListMember:
		_, list, member := schema.SplitListMember(k)
		return list + "/" + member
	}
	return k.Sort
}

func userOf(_ *view, k store.Key, row crdt.Row) (any, error) { return schema.DecodeUser(k.Sort, row) }

func tieOf(_ *view, k store.Key, row crdt.Row) (any, error) {
	user, other, _ := schema.Split(k)
	return social.Tie{User: user, Other: other, CreatedAt: since(row)}, nil
}

// friendOf returns a friendship if both sides have agreed.
func friendOf(v *view, k store.Key, row crdt.Row) (any, error) {
	user, other, _ := schema.Split(k)
	half := schema.Agreed(user, other)
	if k.Family == schema.FamilyAgreed {
		half = schema.Asked(user, other)
	}
	rest, err := v.storeView.Get(half)
	if err != nil || !rest.Exists() {
		return nil, err
	}
	at := since(row)
	if later := since(rest); later.After(at) {
		at = later
	}
	return social.Tie{User: user, Other: other, CreatedAt: at}, nil
}

// postOf returns a post. A repost is reported as a repost.
func postOf(v *view, k store.Key, row crdt.Row) (any, error) {
	p, err := schema.DecodePost(k.Sort, row)
	if err != nil || p.RepostOf != "" || !v.admits(&p) {
		return nil, err
	}
	if p.Poll != nil {
		votes, err := v.storeView.Scan(schema.VoteCounts(p.ID))
		if err != nil {
			return nil, err
		}
		hides := p.Poll.HideTotals
		p.Poll.HideTotals = hides && v.filter.Public // copies need the totals, and the end of a poll is no change
		p.Poll = schema.DecodeTally(votes).Fill(*p.Poll, v.now())
		p.Poll.HideTotals = hides
	}
	return p, nil
}

func reactionOf(_ *view, k store.Key, row crdt.Row) (any, error) {
	user, post, _ := schema.Split(k)
	r := social.Reaction{User: user, Post: post, CreatedAt: since(row)}
	if k.Family == schema.FamilyReposted {
		last, _ := row.Last()
		r.Repost = string(last.Value)
	}
	return r, nil
}

func listOf(_ *view, k store.Key, row crdt.Row) (any, error) {
	user, id, _ := schema.Split(k)
	l, err := schema.DecodeList(id, row)
	return social.OwnedList{List: l, User: user}, err
}

func listingOf(_ *view, k store.Key, row crdt.Row) (any, error) {
	_, list, member := schema.SplitListMember(k)
	return social.Listing{List: list, Member: member, CreatedAt: since(row)}, nil
}

// since returns when a row was created.
func since(row crdt.Row) time.Time {
	at, _ := schema.Since(row)
	return at
}

// Filter selects the changes that a reader receives.
type Filter struct {
	Types  []string `cbor:"1,keyasint,omitempty"` // none means all
	Direct bool     `cbor:"2,keyasint,omitempty"` // include direct posts
	Public bool     `cbor:"3,keyasint,omitempty"` // only what an anonymous visitor may see
}

// view renders rows from one consistent store view for a reader.
type view struct {
	storeView store.View
	filter    Filter
	now       func() time.Time
	families  [256]bool
	// parents caches the accounts and lists that were looked up, including missing ones.
	parents map[store.Key]crdt.Row
	// retracting is set while sending deletions for objects that moderators have hidden. At other
	// times the reader has already received the deletion or never had the object, so hidden objects
	// are omitted.
	retracting bool
}

func newView(f Filter, now func() time.Time) *view {
	v := &view{filter: f, now: now}
	for family, k := range schema.Kinds() {
		wanted := k.Feed.Type != "" && (len(f.Types) == 0 || slices.Contains(f.Types, k.Feed.Type))
		v.families[family] = wanted && (k.Feed.Public || !f.Public)
	}
	v.families[schema.FamilyVote] = v.families[schema.FamilyPost] // a vote changes its post
	v.families[schema.FamilyReach] = f.Public                     // it changes what a visitor sees
	v.families[schema.FamilyDiscounted] = f.Public || v.families[schema.FamilyVote]
	return v
}

// at switches to another store view.
func (v *view) at(l store.View) { v.storeView, v.parents = l, map[store.Key]crdt.Row{} }

func (v *view) wants(f store.Family) bool { return v.families[f] }

// inSnapshot reports whether snapshots include a family's rows. Each friendship is included once.
func (v *view) inSnapshot(f store.Family) bool {
	return v.families[f] && f != schema.FamilyAsked && f != schema.FamilyReach && f != schema.FamilyVote && f != schema.FamilyDiscounted
}

// withholds reports whether moderators hide an account's objects of a type from the reader.
func (v *view) withholds(account crdt.Row, of string) bool {
	standing := schema.StandingOf(account)
	return v.filter.Public && (standing.Hidden() || standing == social.Silenced && (of == social.TypePost || of == social.TypeRepost))
}

func (v *view) admits(p *social.Post) bool {
	switch {
	case v.filter.Public:
		return p.IsPublic()
	case p.Visibility == social.Direct:
		return v.filter.Direct
	}
	return true
}

// parent returns the key of the account or list that an object belongs to, and false if there is
// none. An object's row may arrive before its parent's.
func parent(k store.Key, object any) (store.Key, bool) {
	switch k.Family {
	case schema.FamilyUser:
		return store.Key{}, false
	case schema.FamilyPost:
		p, ok := object.(social.Post)
		return schema.User(p.Author), ok
	case schema.FamilyListMember:
		owner, list, _ := schema.SplitListMember(k)
		return schema.UserList(owner, list), true
	}
	return schema.User(schema.Account(k)), true
}

// parentRow returns the row of a parent, zero if that or its own parent does not exist.
func (v *view) parentRow(k store.Key) (crdt.Row, error) {
	row, known := v.parents[k]
	if known {
		return row, nil
	}
	row, err := v.storeView.Get(k)
	if err != nil {
		return row, err
	}
	if above, ok := parent(k, nil); ok && row.Exists() {
		over, err := v.parentRow(above)
		if err != nil {
			return row, err
		}
		if !over.Exists() {
			row = crdt.Row{}
		}
	}
	v.parents[k] = row
	return row, nil
}

// change returns the current state of a row, and its parent's key and row, if any. ok is false if
// there is nothing to send.
func (v *view) change(k store.Key, row crdt.Row) (c social.Change, above store.Entry, ok bool, err error) {
	c = social.Change{Op: social.OpDelete, Type: schema.KindOf(k.Family).Feed.Type, ID: idOf(k)}
	if private, err := v.privateFollow(k); private || err != nil {
		return c, above, false, err
	}
	if !row.Exists() {
		never, err := v.neverPublic(k)
		return c, above, err == nil && !never, err
	}
	if hidden, err := v.hides(k, row); hidden || err != nil {
		return c, above, err == nil && v.retracting, err
	}
	object, err := converters[k.Family](v, k, row)
	switch {
	case errors.Is(err, schema.ErrMalformed):
		return c, above, false, nil // the API does not show it either
	case err != nil:
		return c, above, false, fmt.Errorf("%s %s: %w", c.Type, c.ID, err)
	case object == nil:
		// A one-sided friendship is sent as deleted; a post that the reader may not see is omitted.
		return c, above, c.Type == social.TypeFriend, nil
	}
	if key, has := parent(k, object); has {
		above.Key = key
		if above.Row, err = v.parentRow(key); err != nil || !above.Row.Exists() {
			return c, above, err == nil, err
		}
		if v.withholds(above.Row, c.Type) {
			return c, above, v.retracting, nil
		}
	}
	c.Op = social.OpPut
	c.Object, err = social.JSON(object)
	return c, above, err == nil, err
}

// spanOf returns the span of ids whose slots are first to last. An id's slot is the 16 bits after
// its time, at the start of characters 11 to 14.
func spanOf(first, last store.Slot) social.Span {
	return social.Span{From: digits(uint32(first) << 4), To: digits(uint32(last)<<4 | 15)}
}

// crockford is the alphabet of ids.
const crockford = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"

func digits(n uint32) string {
	var b strings.Builder
	for shift := 15; shift >= 0; shift -= 5 {
		b.WriteByte(crockford[n>>shift&31])
	}
	return b.String()
}
