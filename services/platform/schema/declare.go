package schema

import (
	"fmt"
	"strings"

	"grapevine/services/social"
	"grapevine/store"
)

// Kind declares a family of rows. All code that treats families differently reads these declarations, which are
// in the files families_*.go. Number, Name, Key, Origin, Lifetime and Handler are required.
type Kind struct {
	Number store.Family // stored, so it never changes its meaning
	Name   string       // as operators see it
	// Key has the parts of the key. The first determines the slot. A row whose key begins with that of an
	// account, post, list, webhook or file is removed with it, even if it arrives later.
	Key      Parts
	Origin   Origin
	Lifetime Lifetime
	Handler  Handler
	// Feature is required if the previous release does not know the family.
	Feature Feature

	Indexed bool // replicas keep an index over all slots, for Rows.ScanIndex
	Private bool // operators are not shown whose rows they are
	// Cached lets requests read from the row cache. It is for what pages and profiles are built from, and not for
	// rows that are rarely read twice or that determine what a write does.
	Cached bool
	// Sync selects the changes that must hold on every reachable node once the response is sent.
	Sync store.Sync
	// Reads says when one owner's answer is not enough.
	Reads store.Reads
	// Essential rows are written on a full disk too, because they are needed to log in, to delete, or to change the cluster.
	// Derived rows always are, so that fan-out can finish what was accepted.
	Essential bool
	// Switched rows stand for something that a person turns on and off, under one key. The later action wins: see
	// store.Defaults.
	Switched bool
	// Prefetched rows affect how every page looks to their account: see ReaderRows.
	Prefetched bool
	// Stream is Published for rows that many accounts read, and Announced for lists that live streams follow. Cached
	// implies Announced.
	Stream store.Publication
	// Notifies has the notifications that a row causes. It is in the recipient's slot, its value is a Cause, and
	// the notification's Subject determines its key: see StoredNotification.Cause.
	Notifies []social.NotificationKind

	// These four are required of a source.
	Export  Export
	Restore Restore
	Feed    Feed
	Access  Access
	// Tie makes the deletion of an account record these rows of it or its posts: see Ties.
	Tie bool
	// Priority orders the families in a LastState, which has limited room. The highest comes first.
	Priority int

	fields  []Field
	reverse store.Family // of its reverse index rows
}

// The usual values of Kind.Sync.
var (
	everyChange = store.Sync{Put: true, Update: true, Remove: true}
	removals    = store.Sync{Remove: true}
)

// Field declares a field of a row.
type Field struct {
	Number uint8  // stored, so it never changes its meaning
	Name   string // as operators see it
	// DecidesAccess means that it says who may see or do what, so a restore must not bring back an outdated value.
	DecidesAccess bool
	// NoSync exempts its updates from Kind.Sync.
	NoSync bool
	// Feature is required if the previous release does not know the field.
	Feature Feature
}

// kinds is complete once the package is initialized, and never changes afterwards.
var kinds [256]Kind

// causes has the inverse of Kind.Notifies.
var causes = map[social.NotificationKind]store.Family{}

// family adds a declaration, and returns its number.
func family(k Kind) store.Family {
	if other := kinds[k.Number].Name; other != "" {
		panic(fmt.Sprintf("schema: %q and %q are both family %d", k.Name, other, k.Number))
	}
	if k.Cached && k.Stream == store.Unpublished {
		k.Stream = store.Announced
	}
	if k.IsReverse() {
		kinds[k.Origin.of[0]].reverse = k.Number
	}
	for _, notification := range k.Notifies {
		causes[notification] = k.Number
	}
	kinds[k.Number] = k
	return k.Number
}

// field adds a field to families, and returns its number.
func field(f Field, of ...store.Family) uint8 {
	for _, number := range of {
		k := &kinds[number]
		if other := k.Field(f.Number).Name; other != "" {
			panic(fmt.Sprintf("schema: %q and %q are both field %d of %q", f.Name, other, f.Number, k.Name))
		}
		k.fields = append(k.fields, f)
		if f.NoSync {
			k.Sync.Except = append(k.Sync.Except, f.Number)
		}
	}
	return f.Number
}

// Parts describes a key.
type Parts []part

type part struct {
	name string
	typ  partType
}

type partType uint8

const (
	labelPart partType = iota
	userPart
	postPart
	channelPart
	blockPart
)

// userID and postID are for an account or post without which the row means nothing: see References.
func userID(name string) part      { return part{name, userPart} }
func postID(name string) part      { return part{name, postPart} }
func channelName(name string) part { return part{name, channelPart} }
func blockHash(name string) part   { return part{name, blockPart} }

// label is any other ID, name or number.
func label(name string) part { return part{name, labelPart} }

func (p Parts) String() string {
	names := make([]string, len(p))
	for i := range p {
		names[i] = p[i].name
	}
	return strings.Join(names, separator)
}

// Origin describes where the rows of a family come from. Rows that are not a source are derived: by
// services/fanout, or in the same write as their source if both are in one slot.
type Origin struct {
	how uint8
	of  []store.Family
}

const (
	bySource uint8 = iota + 1
	byReversal
	byCause
	byOthers
)

var source = Origin{how: bySource}

// reverseOf declares a reverse index: the row repeats its source in the other party's slot. Its key
// has the parts of the source's key, with the last one first.
func reverseOf(f store.Family) Origin { return Origin{byReversal, []store.Family{f}} }

// causedBy declares a row whose value is a Cause, which names the acting user.
func causedBy(of ...store.Family) Origin { return Origin{byCause, of} }

func from(of ...store.Family) Origin { return Origin{byOthers, of} }

// Lifetime specifies what a row is deleted with. Posts, lists, webhooks and queues are deleted with their
// account, and a file with whatever refers to it.
type Lifetime uint8

const (
	never Lifetime = iota + 1
	withAccount
	withPost
	withList
	withWebhook
	withFile
	withBucket
	withUpload
	withQueue
	withChannel
	withAnnouncement
	withEvidence
)

// Handler specifies which owners process a change to a row.
type Handler uint8

const (
	nobody Handler = iota + 1 // nothing is derived from the row, and it is kept if it arrives by itself after its parent was deleted
	leader
	everyOwner // the row may interact with rows that not all owners have yet
)
