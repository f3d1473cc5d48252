package schema

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// ActionEvidence is the key of the Document of a Case.
func ActionEvidence(user, action string) store.Key { return pair(FamilyEvidence, user, action) }

// CaseEntry is the key of a further part of a Case, which is the Document of another: that of a report, or of the post
// that the action has hidden.
func CaseEntry(user, action, subject string) store.Key {
	return pair(FamilyCaseEntry, user, action+separator+subject)
}

// Case is what an action was based on, for its appeal.
type Case struct {
	// Text is that of the report, unless Removed has the same.
	Text string `json:"text,omitempty"`
	// Data is that of the report, or else of the content.
	Data social.Data `json:"data,omitempty"`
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

// FileHashes identifies the content of some files, even after their deletion. Its lists are sorted.
type FileHashes struct {
	Files  []string `json:"files,omitempty"`  // their IDs
	Cached []string `json:"cached,omitempty"` // the names of remote ones in the cache
	Blocks []string `json:"blocks,omitempty"`
	Sums   []string `json:"sums,omitempty"`  // of each form of each file: see SumOf
	Heads  []string `json:"heads,omitempty"` // the first block of each form, by which copies are looked up

	unsummed []string // the blocks of files for which an earlier release has logged no sums
}

// SumOf identifies a whole content, given the names of its blocks in order.
func SumOf(blocks []string) string {
	if len(blocks) == 1 {
		return blocks[0]
	}
	// No single block can have this name, because it would have to be longer than any.
	return fmt.Sprintf("%x", sha256.Sum256(append(make([]byte, store.MaxBlock), strings.Join(blocks, "")...)))
}

// Union returns the hashes that are in any of some.
func Union(some ...FileHashes) (all FileHashes) {
	union := func(of func(FileHashes) []string) (names []string) {
		for _, h := range some {
			names = append(names, of(h)...)
		}
		slices.Sort(names)
		return slices.Compact(names)
	}
	return FileHashes{
		Files:    union(func(h FileHashes) []string { return h.Files }),
		Cached:   union(func(h FileHashes) []string { return h.Cached }),
		Blocks:   union(func(h FileHashes) []string { return h.Blocks }),
		Sums:     union(func(h FileHashes) []string { return h.Sums }),
		Heads:    union(func(h FileHashes) []string { return h.Heads }),
		unsummed: union(func(h FileHashes) []string { return h.unsummed }),
	}
}

// Covers reports whether one file has, in one of its forms, the whole content of one in h.
func (h FileHashes) Covers(file FileHashes) bool {
	has := func(names []string, name string) bool {
		_, found := slices.BinarySearch(names, name)
		return found
	}
	hasOtherBlock := slices.ContainsFunc(file.Blocks, func(block string) bool { return !has(h.unsummed, block) })
	return slices.ContainsFunc(file.Sums, func(sum string) bool { return has(h.Sums, sum) }) ||
		len(file.Blocks) > 0 && !hasOtherBlock
}

// maxLoggedBlocks is the number of blocks that a row keeps for a purge. Any others are found through copies of the
// file, or are deleted because nothing uses them.
const maxLoggedBlocks = 200

// Field returns the hashes as a field of an action or a report.
func (h FileHashes) Field(id uint8) store.FieldValue {
	return store.FieldValue{ID: id, Value: h.logged()}
}

func (h FileHashes) logged() []byte {
	h.Blocks = h.Blocks[:min(len(h.Blocks), maxLoggedBlocks)]
	return Document(h)
}

// PutFormerFile returns the mutation that keeps the Document of the hashes of a file that a post has lost.
func PutFormerFile(post, file string, h FileHashes) store.Mutation {
	return store.Mutation{Key: pair(FamilyFormerFile, post, file), Op: store.Put, Value: h.logged()}
}

// DecodeFileHashes reads such a field, which may be missing.
func DecodeFileHashes(row crdt.Row, id uint8) (h FileHashes, _ error) {
	err := decodeOptional(row, id, &h)
	if len(h.Sums) == 0 {
		h.Heads, h.unsummed = h.Blocks, h.Blocks
	}
	return h, err
}

// FileSum is the key that lists media under one of its sums.
func FileSum(file, sum string) store.Key { return pair(FamilyFileSum, file, sum) }

// Purged is the key that forbids one element of a FileHashes.
func Purged(name string) store.Key { return pair(FamilyPurged, social.Operators, name) }

// LastPurge is the key of a row that is written with each Purged. Nodes read those when it has changed.
func LastPurge() store.Key { return Purged("last") }

// UnderHash selects the rows of FamilyBlockUse or FamilySummedFile for a block or a sum.
func UnderHash(f store.Family, hash string, limit int) store.Range {
	return ofIn(blockSlot(hash), f, hash, "", false, limit)
}
