// Package search finds posts, users and hashtags. Each node indexes the partitions that
// it serves, from its change log (Indexer). A query asks one node for each partition and
// merges the results (Service). DESIGN.md describes the guarantees.
package search

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"math"
	"strings"
	"unicode/utf8"

	"github.com/fxamacker/cbor/v2"
	"github.com/oklog/ulid/v2"

	"grapevine/services/discovery/search/text"
	"grapevine/services/platform/paging"
	"grapevine/services/social"
)

// params is a search as sent to the nodes that answer it. Author is an id, and Query has been
// validated.
type params struct {
	Query    string            `cbor:"1,keyasint"`
	Type     social.SearchType `cbor:"2,keyasint"`
	Newest   bool              `cbor:"3,keyasint,omitempty"`
	Author   string            `cbor:"4,keyasint,omitempty"`
	Tag      string            `cbor:"5,keyasint,omitempty"`
	Language string            `cbor:"6,keyasint,omitempty"`
	Since    int64             `cbor:"7,keyasint,omitempty"` // Unix milliseconds, 0 for any
	Until    int64             `cbor:"8,keyasint,omitempty"`
}

// parse parses the query of a search for posts or users.
func (w params) parse() (*text.Query, error) {
	if w.Type == social.SearchUsers {
		return text.ParseUsers(w.Query)
	}
	return text.ParsePosts(w.Query, text.Filter{Author: w.Author, Tag: w.Tag, Language: w.Language})
}

// firstID returns the least id of a time in Unix milliseconds, and "" for 0.
func firstID(at int64) string {
	if at <= 0 {
		return ""
	}
	return ulid.MustNew(min(uint64(at), ulid.MaxTime()), nil).String()
}

// parseParams validates a client's search and converts it, except for the author.
func parseParams(in social.Search) (params, error) {
	w := params{Query: in.Query, Type: in.Type, Newest: in.Order == social.NewestFirst, Tag: in.Tag}
	switch in.Type {
	case social.SearchPosts, social.SearchUsers, social.SearchTags:
	case "":
		w.Type = social.SearchPosts
	default:
		return w, social.InvalidField("type", "must be posts, users or tags")
	}
	switch in.Order {
	case "", social.ByRelevance, social.NewestFirst:
	default:
		return w, social.InvalidField("sort", "must be relevance or newest")
	}
	w.Language = strings.ToLower(in.Language)
	if n := len(w.Language); n != 0 && n != 2 && n != 3 || strings.ContainsFunc(w.Language, notLower) {
		return w, social.InvalidField("lang", "must be a two-letter language code such as en, or und")
	}
	if !in.Since.IsZero() {
		w.Since = max(1, in.Since.UnixMilli())
	}
	if !in.Until.IsZero() {
		w.Until = max(1, in.Until.UnixMilli())
	}
	if w.Since != 0 && w.Until != 0 && w.Since >= w.Until {
		return w, social.InvalidField("until", "must be later than since")
	}
	return w, w.rejectPostFilters(in)
}

// rejectPostFilters rejects post filters in searches of other types.
func (w params) rejectPostFilters(in social.Search) error {
	if w.Type == social.SearchPosts {
		return nil
	}
	for _, f := range []struct {
		field string
		set   bool
	}{
		{"author", in.Author != ""}, {"tag", in.Tag != ""}, {"lang", in.Language != ""},
		{"since", !in.Since.IsZero()}, {"until", !in.Until.IsZero()},
	} {
		if f.set {
			return social.InvalidField(f.field, "applies only when searching for posts")
		}
	}
	if w.Type == social.SearchTags && w.Newest {
		return social.InvalidField("sort", "must be relevance when tags are searched")
	}
	return nil
}

func notLower(r rune) bool { return r < 'a' || r > 'z' }

// pageCursor is the end of a page: the last hit examined, and the ranking statistics. So all pages
// of a search rank consistently, whichever nodes answer and whatever is written in between.
type pageCursor struct {
	_     struct{} `cbor:",toarray"`
	Score float64
	ID    string // of a hit, or the tag
	Stats text.Statistics
}

func (p pageCursor) String() string {
	b, err := cbor.Marshal(p)
	if err != nil {
		panic(err) // a struct of numbers and strings
	}
	return base64.RawURLEncoding.EncodeToString(b)
}

// maxCursor is the maximum length of a cursor in characters.
const maxCursor = 1024

// parseCursor decodes the cursor of a search with the given number of leafs. It returns nil for an
// empty cursor.
func parseCursor(cursor string, kind social.SearchType, leafs int) (*pageCursor, error) {
	if cursor == "" {
		return nil, nil
	}
	bad := paging.InvalidCursor("search")
	b, err := base64.RawURLEncoding.DecodeString(cursor)
	if err != nil || len(cursor) > maxCursor {
		return nil, bad
	}
	p := new(pageCursor)
	if err := bounded.NewDecoder(bytes.NewReader(b)).Decode(p); err != nil {
		return nil, bad
	}
	_, isID := social.SlotOf(p.ID)
	isTag := p.ID != "" && utf8.ValidString(p.ID)
	if math.IsNaN(p.Score) || math.IsInf(p.Score, 0) || len(p.Stats.Found) != leafs || kind == social.SearchTags && !isTag || kind != social.SearchTags && !isID {
		return nil, bad
	}
	return p, nil
}

// bounded decodes data from clients and other nodes.
var bounded = func() cbor.DecMode {
	mode, err := cbor.DecOptions{MaxArrayElements: 1 << 16, MaxMapPairs: 32, MaxNestedLevels: 6, UTF8: cbor.UTF8DecodeInvalid}.DecMode()
	if err != nil {
		panic(fmt.Sprint("search: ", err)) // the options are constants
	}
	return mode
}()
