// Package oldids maps between our ids and the names that things had on a server that the community has
// taken over: numbers, paths and tokens. The fronts and services/federation call it at their edges, so
// no other service knows of these names. DESIGN.md explains how.
package oldids

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strconv"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/memo"
)

// Rules is what a Map needs of services/moderation/policy. It caches the settings.
type Rules interface {
	Takeover(ctx context.Context) schema.Takeover
	KnownTakeover() schema.Takeover
	IsLoaded() bool
	HasNoTakeover(ctx context.Context) bool
}

// Map translates names. It reads no row unless the community has taken over a server. A nil Map is that of
// a community that has not. It is safe for concurrent use.
type Map struct {
	rows  store.Rows
	rules Rules
	found memo.Table[schema.ForeignEntry]
}

// New returns a Map. The cache may be nil.
func New(rows store.Rows, rules Rules, cache *memo.Cache) *Map {
	return &Map{rows, rules, memo.NewTable(cache, "foreign_names", func(e schema.ForeignEntry) int {
		return 160 + len(e.Path) + len(e.Preview) + len(e.Approval) + len(e.Sealed)
	})}
}

// Takeover describes the server that the community has taken over, as of up to a second ago.
func (m *Map) Takeover(ctx context.Context) schema.Takeover {
	if m == nil {
		return schema.Takeover{}
	}
	return m.rules.Takeover(ctx)
}

// Known is Takeover as this node last read it.
func (m *Map) Known() schema.Takeover {
	if m == nil {
		return schema.Takeover{}
	}
	return m.rules.KnownTakeover()
}

// Lookup returns the entry for a name. It is zero if there is none.
func (m *Map) Lookup(ctx context.Context, kind schema.ForeignKind, name string) (schema.ForeignEntry, error) {
	key := schema.Foreign(kind, name)
	found, err := m.lookup(ctx, key)
	return found[key], err
}

// lookup returns the entries that exist. After an error it returns those that were cached.
func (m *Map) lookup(ctx context.Context, keys ...store.Key) (map[store.Key]schema.ForeignEntry, error) {
	t := m.Takeover(ctx)
	if !t.Exists() {
		return nil, nil
	}
	found, missing := make(map[store.Key]schema.ForeignEntry, len(keys)), []store.Key(nil)
	for _, k := range keys {
		if e, ok := m.found.Get(cacheKey(t, k)); ok {
			found[k] = e
		} else {
			missing = append(missing, k)
		}
	}
	if len(missing) == 0 {
		return found, nil
	}
	rows, err := m.rows.GetMany(ctx, missing)
	if err != nil {
		return found, fmt.Errorf("read %d foreign names: %w", len(missing), err)
	}
	for i, k := range missing {
		if !rows[i].Exists() {
			continue
		}
		if found[k], err = schema.DecodeForeign(rows[i]); err != nil {
			return found, err
		}
		if !t.Copying { // only a run changes entries
			m.found.Put(cacheKey(t, k), found[k])
		}
	}
	return found, nil
}

func cacheKey(t schema.Takeover, k store.Key) string { return k.Sort + strconv.Itoa(t.Run) }

// Number returns the number that a text is, or 0. Ids are too long to be one.
func Number(s string) int64 {
	if s == "" || len(s) > 19 || s[0] < '1' || s[0] > '9' {
		return 0
	}
	n, err := strconv.ParseInt(s, 10, 64)
	if err != nil {
		return 0
	}
	return n
}

// ID returns the id of what had a number. It returns anything else unchanged.
func (m *Map) ID(ctx context.Context, kind schema.ForeignKind, s string) (string, error) {
	if Number(s) == 0 {
		return s, nil
	}
	e, err := m.Lookup(ctx, kind, s)
	if e.ID == "" {
		return s, err
	}
	return e.ID, nil
}

// Bound is ID for the bound of a page, which may be the number of something that was deleted before the takeover, or
// one that an app has made up. If such a number has a time in it, it becomes an id of that time.
func (m *Map) Bound(ctx context.Context, kind schema.ForeignKind, s string) (string, error) {
	id, err := m.ID(ctx, kind, s)
	if n := Number(id); err == nil && n >= 1<<32 && m.Known().Exists() {
		id = social.ForeignID(0, n, time.Time{})
	}
	return id, err
}

// Notification is Bound for a notification of a user. These need no rows of their own, because an inbox is short.
// A number that is not there becomes an id between those of its neighbours.
func (m *Map) Notification(ctx context.Context, user, s string) (string, error) {
	number := Number(s)
	if number == 0 || number >= 1<<40 || !m.Takeover(ctx).Exists() { // greater ones are the numbers of our own notifications
		return s, nil
	}
	inbox, err := m.rows.Scan(ctx, schema.Of(schema.FamilyNotification, user, "", true, social.MaxNotifications))
	if err != nil {
		return s, fmt.Errorf("read notifications of %s: %w", user, err)
	}
	below := social.ForeignID(0, 1, time.Time{})
	for _, id := range schema.Others(inbox) {
		if n := social.NumberOf(id); n <= number && n >= social.NumberOf(below) {
			below = id
		}
	}
	slot, _ := social.SlotOf(below)
	return social.ForeignID(slot, number, social.TimeOf(below)), nil
}

// Positions returns the schema.ForeignPosition of each row. A row without one is newer than all others.
func (m *Map) Positions(ctx context.Context, keys []store.Key) ([]int64, error) {
	rows, err := m.rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read the positions of %d rows: %w", len(keys), err)
	}
	all := make([]int64, len(rows))
	for i, row := range rows {
		all[i] = cmp.Or(Number(schema.TextOf(row, schema.FieldPosition)), math.MaxInt64)
	}
	return all, nil
}

// Shown returns the number that something had whose id has no room for it, or else the id. owner tells
// apart what has the same id for several accounts.
func (m *Map) Shown(ctx context.Context, owner, id string) string {
	if social.IsForeign(owner) || owner == social.Operators {
		if e, _ := m.Lookup(ctx, schema.ForeignNumber, owner+" "+id); e.Number != 0 { // the id works too
			return strconv.FormatInt(e.Number, 10)
		}
	}
	return id
}

// PutShown returns the mutation that gives Shown its number.
func PutShown(owner, id string, number int64) store.Mutation {
	return schema.PutForeign(schema.ForeignNumber, owner+" "+id, schema.ForeignEntry{Number: number})
}

// Numbered returns the number in an id, or else the id.
func Numbered(id string) string {
	if n := social.NumberOf(id); n != 0 {
		return strconv.FormatInt(n, 10)
	}
	return id
}
