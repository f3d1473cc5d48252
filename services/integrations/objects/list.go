package objects

import (
	"context"
	"fmt"
	"strings"
	"unicode/utf8"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Query selects a page of a bucket: the keys that begin with Prefix and sort after After, which is
// a key or a common prefix. Keys that are equal up to the first Delimiter after Prefix are listed
// as one common prefix.
type Query struct {
	Prefix    string
	Delimiter string
	After     string
	Limit     int
}

// Listing is a page of a bucket, in byte order of the keys. Next is its last key or common prefix,
// and empty on the last page.
type Listing struct {
	Objects  []social.Object
	Prefixes []string
	Next     string
}

// prefixEnd returns a string that no key under a common prefix sorts after. It is valid UTF-8.
func prefixEnd(common string) string {
	return common + strings.Repeat(string(utf8.MaxRune), max(0, social.MaxObjectKey-len(common))/utf8.UTFMax+1)
}

const (
	firstRows = 50        // rows in the first scan, before their size is known
	scanBytes = 512 << 10 // target size of a scan; an owner's reply is at most twice that
)

// List returns a page.
func (s *Service) List(ctx context.Context, b social.Bucket, cut Query) (Listing, error) {
	ctx = strong(ctx)
	var page Listing
	after := cut.After
	if common, ok := cut.Common(after); ok && common == after {
		after = prefixEnd(common)
	}
	if !strings.HasPrefix(after, cut.Prefix) {
		if after > cut.Prefix {
			return page, nil
		}
		after = ""
	}
	last, rows := "", firstRows
	for {
		entries, err := s.cfg.Rows.Scan(ctx, schema.Objects(b.Owner, b.Name, cut.Prefix, after, rows))
		if err != nil {
			return page, fmt.Errorf("read bucket %s: %w", b.Name, err)
		}
		size, useful := 0, 0
		for _, e := range entries {
			size += sizeOf(e)
			key := schema.ObjectKey(b.Owner, b.Name, e.Key)
			if after != "" && key <= after {
				continue // under a common prefix that is already on the page
			}
			useful++
			if len(page.Objects)+len(page.Prefixes) == cut.Limit {
				page.Next = last
				return page, nil
			}
			if common, ok := cut.Common(key); ok {
				page.Prefixes = append(page.Prefixes, common)
				last, after = common, prefixEnd(common)
			} else {
				o, err := schema.DecodeObject(key, e.Row)
				if err != nil {
					return page, err
				}
				page.Objects = append(page.Objects, o)
				last, after = key, key
			}
		}
		if len(entries) < rows {
			return page, nil
		}
		if rest := cut.Limit - len(page.Objects) - len(page.Prefixes) + 1; useful*2 < len(entries) {
			rows = max(2, rows/4) // most rows are under common prefixes, which the next scan skips
		} else {
			rows = max(2, min(rest, 4*rows, scanBytes*len(entries)/size))
		}
	}
}

func sizeOf(e store.Entry) int {
	size := len(e.Key.Sort) + 64
	for _, b := range e.Row.Births {
		size += len(b.Value)
	}
	for _, f := range e.Row.Fields {
		size += len(f.Value)
	}
	return size
}

// Common returns the common prefix under which a key is listed, and false if there is none.
func (c Query) Common(key string) (string, bool) {
	rest, ok := strings.CutPrefix(key, c.Prefix)
	if !ok || c.Delimiter == "" {
		return "", false
	}
	i := strings.Index(rest, c.Delimiter)
	if i < 0 {
		return "", false
	}
	return key[:len(c.Prefix)+i+len(c.Delimiter)], true
}
