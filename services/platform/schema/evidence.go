package schema

import (
	"maps"
	"slices"

	"grapevine/services/social"
	"grapevine/store"
)

// ActionEvidence is the key of the Document of a Case.
func ActionEvidence(user, action string) store.Key { return pair(FamilyEvidence, user, action) }

// Case is what an action was based on, for its appeal.
type Case struct {
	// Text is that of the report, unless Removed has the same.
	Text string `json:"text,omitempty"`
	// Copies maps the IDs of files to those of their copies, which have FieldAction.
	Copies  map[string]string `json:"copies,omitempty"`
	Removed Publishable       `json:"removed,omitzero"`
}

// Publishable is something that an account has published. At most one field is set.
type Publishable struct {
	Post    *social.Post           `json:"post,omitempty"`
	Message *social.ChannelMessage `json:"message,omitempty"`
	Channel *social.Channel        `json:"channel,omitempty"`
	Object  *BucketObject          `json:"object,omitempty"`
	Profile *social.User           `json:"profile,omitempty"`
}

// BucketObject is an object with its place.
type BucketObject struct {
	social.Object
	Owner, Bucket string
}

// OpaqueType is the type of evidence that is not media.
const OpaqueType = "application/octet-stream"

// RemoveCopies returns the mutations that delete the copies of files in a report or a Case.
func RemoveCopies(copies map[string]string) (ms []store.Mutation) {
	for _, id := range slices.Sorted(maps.Values(copies)) {
		ms = append(ms, store.Mutation{Key: File(id), Op: store.Remove})
	}
	return ms
}

// FileHashes identifies the content of some files, even after their deletion.
type FileHashes struct {
	Files  []string `json:"files,omitempty"`  // their IDs
	Cached []string `json:"cached,omitempty"` // the names of remote ones in the cache
	Blocks []string `json:"blocks,omitempty"` // including Medium.Hashes
}

// Add adds what h lacks of another.
func (h *FileHashes) Add(other FileHashes) {
	union := func(a, b []string) []string { return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b)))) }
	h.Files, h.Cached, h.Blocks = union(h.Files, other.Files), union(h.Cached, other.Cached), union(h.Blocks, other.Blocks)
}

// Purged is the key that forbids one element of a FileHashes.
func Purged(name string) store.Key { return pair(FamilyPurged, social.Operators, name) }

// LastPurge is the key of a row that is written with each Purged. Nodes read those when it has changed.
func LastPurge() store.Key { return Purged("last") }

// BlockUses selects the references to a block.
func BlockUses(block string, limit int) store.Range {
	return ofIn(blockSlot(block), FamilyBlockUse, block, "", false, limit)
}
