package oldids

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// idLength is the number of characters in an id.
const idLength = 26

// undated is how the id of another server's file begins. It is a hash, like that of an account there.
const undated = "0000000000"

// Show returns a JSON document with the names of the other server in place of ours. It replaces only whole
// strings: the values of members that hold ids, and URLs that begin with base. After an error, the
// document has our names for some things; they work too, but other servers must not learn them.
func (m *Map) Show(ctx context.Context, base string, doc []byte) ([]byte, error) {
	if m == nil || m.rules.HasNoTakeover(ctx) {
		return doc, nil
	}
	spans := find(doc, base)
	if len(spans) == 0 || !m.Takeover(ctx).Exists() {
		return doc, nil
	}
	texts := make([]string, len(spans))
	for i, s := range spans {
		texts[i] = string(doc[s.start:s.end])
	}
	err := m.show(ctx, base, texts)
	shown, at := make([]byte, 0, len(doc)+16*len(spans)), 0
	for i, s := range spans {
		shown, at = append(append(shown, doc[at:s.start]...), texts[i]...), s.end
	}
	return append(shown, doc[at:]...), err
}

// ShowURIs is Show for URIs. It replaces them in place.
func (m *Map) ShowURIs(ctx context.Context, base string, uris []string) error {
	if !m.Takeover(ctx).Exists() {
		return nil
	}
	return m.show(ctx, base, uris)
}

// show translates texts in place. It goes over them twice: to find out which entries they need, and with these.
func (m *Map) show(ctx context.Context, base string, texts []string) error {
	wanted := map[store.Key]bool{}
	var keys []store.Key
	for _, s := range texts {
		translate(base, s, func(kind schema.ForeignKind, name string) (none schema.ForeignEntry) {
			if k := schema.Foreign(kind, name); !wanted[k] {
				wanted[k], keys = true, append(keys, k)
			}
			return none
		})
	}
	found, err := m.lookup(ctx, keys...)
	for i, s := range texts {
		texts[i] = translate(base, s, func(kind schema.ForeignKind, name string) schema.ForeignEntry {
			return found[schema.Foreign(kind, name)]
		})
	}
	return err
}

// translate returns the other server's name for an id or a URL, or the text unchanged.
func translate(base, s string, entry func(schema.ForeignKind, string) schema.ForeignEntry) string {
	p, isURL := strings.CutPrefix(s, base)
	switch {
	case isURL:
		return base + translatePath(p, entry)
	case len(s) != idLength:
		return s
	case social.IsRemote(s), strings.HasPrefix(s, undated):
		if e := entry(schema.ForeignNumber, s); e.Number != 0 {
			return strconv.FormatInt(e.Number, 10)
		}
	}
	return Numbered(s)
}

func translatePath(p string, entry func(schema.ForeignKind, string) schema.ForeignEntry) string {
	if p == social.InboxPath {
		return InboxPath
	}
	if rest, ok := strings.CutPrefix(p, social.InstancePath); ok {
		if rest == "#main-key" {
			rest = cmp.Or(entry(schema.ForeignAccount, social.Operators).KeyName, rest)
		}
		return InstancePath + rest
	}
	if file, ok := strings.CutPrefix(p, social.MediaPath); ok {
		return cmp.Or(translateFile(file, entry), p)
	}
	at := strings.Index(p, social.ForeignMark) - social.ForeignMarkAt
	if at < 0 || len(p) < at+idLength || !social.IsForeign(p[at:at+idLength]) {
		return p
	}
	before, id, rest := p[:at], p[at:at+idLength], p[at+idLength:]
	switch {
	case before == social.ActorsPath:
		e := entry(schema.ForeignAccount, Numbered(id))
		if rest == "#main-key" {
			rest = cmp.Or(e.KeyName, rest)
		} else if strings.HasPrefix(rest, "/featured") {
			rest = "/collections" + rest
		}
		return orElse(e.Path, rest, p)
	case before == social.ObjectsPath:
		post := orElse(entry(schema.ForeignPost, Numbered(id)).Path, rest, p)
		if quote, ok := strings.CutPrefix(rest, "/quotes/"); ok && social.IsForeign(quote) {
			return cmp.Or(entry(schema.ForeignPost, Numbered(quote)).Approval, post)
		}
		return post
	case strings.HasPrefix(before, "/@"):
		return before + Numbered(id) + rest
	}
	return p
}

// translateFile returns the other server's path for the id of a file and what follows it in a URL, or "".
func translateFile(file string, entry func(schema.ForeignKind, string) schema.ForeignEntry) string {
	id, rest, _ := strings.Cut(file, "/")
	version, _, _ := strings.Cut(rest, "?")
	e := entry(schema.ForeignFile, id)
	return orElse(map[string]string{"original": e.Path, "preview": e.Preview}[version], rest[len(version):], "")
}

// span is the content of a string in a JSON document.
type span struct{ start, end int }

// find returns, in order, the strings of a document that may have to be translated.
func find(doc []byte, base string) (spans []span) {
	for _, sign := range [...]string{social.ForeignMark, social.RemotePrefix, undated, social.InstancePath, social.InboxPath} {
		for at := 0; ; {
			i := bytes.Index(doc[at:], []byte(sign))
			if i < 0 {
				break
			}
			start, length := at+bytes.LastIndexByte(doc[at:at+i], '"')+1, bytes.IndexByte(doc[at+i:], '"')
			if length < 0 {
				break
			}
			s := span{start, at + i + length}
			if at = s.end; isName(doc, s, base) {
				spans = append(spans, s)
			}
		}
	}
	slices.SortFunc(spans, func(a, b span) int { return a.start - b.start })
	return slices.Compact(spans)
}

// isName reports whether a span is a whole string, and is one of the community's URLs or in the place of an id.
func isName(doc []byte, s span, base string) bool {
	if s.start < 2 || doc[s.start-2] == '\\' || doc[s.end-1] == '\\' {
		return false
	}
	if s.end-s.start != idLength {
		return bytes.HasPrefix(doc[s.start:s.end], []byte(base+"/"))
	}
	before := doc[:s.start-1]
	if bytes.HasSuffix(before, []byte(`id":`)) {
		return true
	}
	list := before[:bytes.LastIndexAny(before, "[]")+1]
	return bytes.HasSuffix(list, []byte(`ids":[`)) || bytes.HasSuffix(list, []byte(`"status_matches":[`)) || bytes.HasPrefix(doc[s.start:s.end], []byte(base+"/"))
}
