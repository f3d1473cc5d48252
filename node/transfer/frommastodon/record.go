package frommastodon

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/services/transfer/bulkimport"
	"grapevine/services/transfer/takeover"
	"grapevine/store"
)

// table is one kind of record. Its SQL is a template: see source.expand.
type table struct {
	name  string // for the operator, and on disk
	needs string // a table of Mastodon, without which there are none
	keys  string // what follows FROM in a query for the id of every row that could be a record
	query string // for the records in a chunk. Its column id has their numbers
	build func(m *Migration, json []byte, r *record) error

	// skips says which of the keys the query leaves out. It is empty if another table accounts for them.
	skips string
	// excludes, unless it is empty, is a query for the conflicts among the rows.
	excludes string
	// undone, unless it is empty, says which records fan-out removes by itself. It is no difference if they are missing.
	undone string

	hasSecrets bool // its rows depend on the environment's secrets
	isLive     bool // its records take effect by themselves, so they wait until Mastodon has stopped

	conflicts conflicts
	chunks    []*chunk
	count     Count
}

// orphans is the usual table.skips.
const orphans = "that belong to something that is deleted or missing"

// unique adds that rows of the table's keys should differ in some columns: see repeats.
func (t table) unique(columns string, order ...string) table {
	t.excludes = repeats(t.keys, columns, order...)
	return t
}

// tables returns all kinds of record. Each comes after those that it refers to.
func tables(env Env) []table {
	return slices.Concat(domainTables(), accountTables(), appTables(), relationTables(), postTables(), markTables(), readerTables(),
		conversationTables(), moderationTables(), decisionTables(), signUpTables(env), communityTables(), notificationTables())
}

// from returns the build function for records that are decoded as a T.
func from[T any](build func(*Migration, T, *record) error) func(*Migration, []byte, *record) error {
	return func(m *Migration, data []byte, r *record) error {
		var in T
		if err := json.Unmarshal(data, &in); err != nil {
			return err
		}
		return build(m, in, r)
	}
}

// record is what one of Mastodon's records becomes.
type record struct {
	takeover.Record
	number    int64
	undo      []removal
	files     []file
	notes     []Note
	isLeftOut bool
	isShared  bool // the cluster or another record may change its first row
}

// leftOut is the error for a record that cannot come. It says which records, and why.
type leftOut string

func (l leftOut) Error() string { return string(l) }

const errUnusable = leftOut("that involve an account or a post that is deleted or has no https URI")

// maxRow is the size of the largest row that fits in a write.
const maxRow = store.MaxWrite - 8<<10

// convert never fails: a record that cannot come is left out, with a note.
func (m *Migration) convert(t *table, in row) *record {
	r := &record{number: in.number}
	err := t.build(m, in.json, r)
	isLarge := func(m store.Mutation) bool { return bulkimport.Size(m) > maxRow || len(m.Key.Sort) > store.MaxSort }
	if err == nil && (slices.ContainsFunc(r.Rows, isLarge) || sizeOf(r.Record) > takeover.MaxRequest-requestBytes) {
		err = leftOut("that are too large")
	}
	if err == nil {
		r.notes = slices.CompactFunc(r.notes, func(a, b Note) bool { return a.Text == b.Text && slices.Equal(a.Examples, b.Examples) })
		return r
	}
	why, _ := errors.AsType[leftOut](err)
	return &record{isLeftOut: true, notes: []Note{noteOnRows("left out: "+t.name+" "+string(cmp.Or(why, "with a value of an unexpected type")), in.number)}}
}

// name returns the number as a text.
func (r *record) name() string { return strconv.FormatInt(r.number, 10) }

// add adds mutations that are not undone, or are undone with another row.
func (r *record) add(ms ...store.Mutation) { r.Rows = append(r.Rows, ms...) }

// own adds mutations whose rows are removed with the record.
func (r *record) own(ms ...store.Mutation) {
	for _, m := range ms {
		r.add(m)
		r.undoWith(store.Mutation{Key: m.Key, Op: store.Remove})
	}
}

// include adds what was gathered apart, because it must not be the record's first row.
func (r *record) include(part record) {
	r.Rows, r.undo, r.files, r.notes = append(r.Rows, part.Rows...), append(r.undo, part.undo...), append(r.files, part.files...), append(r.notes, part.notes...)
}

// put is own for a new row.
func (r *record) put(k store.Key, value []byte, fields ...store.FieldValue) {
	r.own(store.Mutation{Key: k, Op: store.Put, Value: value, Fields: fields})
}

func (r *record) undoWith(ms ...store.Mutation) {
	for _, m := range ms {
		r.undo = append(r.undo, removalOf(m))
	}
}

// numbers makes the record's number stand for an id.
func (r *record) numbers(kind schema.ForeignKind, id string) {
	r.add(schema.PutForeign(kind, r.name(), schema.ForeignEntry{ID: id}))
}

// position returns the field that keeps a row's place in Mastodon's lists.
func (r *record) position() store.FieldValue { return schema.ForeignPosition(r.number) }

// flag sets one of the addedFields of an account.
func (r *record) flag(user string, field uint8) {
	r.add(schema.Set(schema.User(user), schema.Flag(field, true)))
}

// idWith returns the record's id, in the slot of another.
func (r *record) idWith(owner string, created stamp) string { return idWith(owner, r.number, created) }

func idWith(owner string, number int64, created stamp) string {
	return social.ForeignID(slotOf(owner), number, created.Time)
}

func slotOf(id string) uint16 {
	slot, _ := social.SlotOf(id)
	return slot
}

// set returns the fields that have a value.
func set(fields ...store.FieldValue) []store.FieldValue {
	return slices.DeleteFunc(fields, func(f store.FieldValue) bool { return len(f.Value) == 0 })
}

// accountRef is what the template function account returns. It is zero after an outer join.
type accountRef struct {
	Number    int64  `json:"f1"`
	Created   stamp  `json:"f2"`
	Username  string `json:"f3"`
	Domain    string `json:"f4"`
	URI       string `json:"f5"`
	Scheme    int    `json:"f6"` // 1 if a member's URI has the number, not the name
	IsDeleted bool   `json:"f7"` // it is local, and Mastodon keeps only its name and what was reported
}

func (a accountRef) isRemote() bool { return a.Domain != "" }

// id returns the account's id, or "" if it cannot come.
func (a accountRef) id() string {
	switch {
	case a.isRemote() && activitypub.Host(a.URI) != "":
		return social.RemoteID(a.URI)
	case a.isRemote() || a.Number <= 0 || a.IsDeleted:
		return ""
	}
	return social.ForeignID(social.NameSlot(strconv.FormatInt(a.Number, 10)), a.Number, a.Created.Time)
}

// path returns the path of a member's URI.
func (a accountRef) path() string {
	if a.Scheme == 1 {
		return social.ActorsPath + strconv.FormatInt(a.Number, 10)
	}
	return "/users/" + a.Username
}

// address returns the username that the account has here.
func (a accountRef) address() string {
	if a.isRemote() {
		return a.Username + "@" + strings.ToLower(a.Domain)
	}
	return a.Username
}

// postRef is what the template function post returns.
type postRef struct {
	Number  int64      `json:"f1"`
	Created stamp      `json:"f2"`
	URI     string     `json:"f3"`
	Author  accountRef `json:"f4"`
}

// id returns the post's id, or "" if it cannot come.
func (p postRef) id() string {
	author := p.Author.id()
	if author == "" || p.Number <= 0 || p.Author.isRemote() && activitypub.Host(p.URI) == "" {
		return ""
	}
	return idWith(author, p.Number, p.Created)
}

// usable fails unless all of some ids exist.
func usable(ids ...string) error {
	if slices.Contains(ids, "") {
		return errUnusable
	}
	return nil
}

// pick returns the value that a number of one of Mastodon's enumerations stands for, or the first if it is unknown.
func pick[T any](n int, values ...T) T {
	if n < 0 || n >= len(values) {
		n = 0
	}
	return values[n]
}
