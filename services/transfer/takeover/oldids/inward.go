package oldids

import (
	"cmp"
	"context"
	"path"
	"regexp"
	"strings"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Mastodon's paths.
const (
	FilesPath    = "/system/"
	InboxPath    = "/inbox"
	InstancePath = "/actor"

	postsSuffix    = "/statuses/"
	featuredSuffix = "/collections/featured"
)

// Each pattern ends with what follows the name in it.
var (
	actorPattern    = regexp.MustCompile(`^(/users/\w+|/ap/users/\d{1,19})([/#?].*)?$`)
	postPattern     = regexp.MustCompile(`^` + postsSuffix + `(\d{1,19})([/#?].*)?$`)
	pagePattern     = regexp.MustCompile(`^(/@[^/]+/)(\d{1,19})([/#?].*)?$`)
	instancePattern = regexp.MustCompile(`^` + InstancePath + `([/#?].*)?$`)
)

// IsActivityPub reports whether a path has the form of one at which Mastodon serves other servers.
func IsActivityPub(p string) bool {
	return p == InboxPath || (strings.HasPrefix(p, "/users/") || strings.HasPrefix(p, social.ActorsPath)) && actorPattern.MatchString(p) ||
		strings.HasPrefix(p, InstancePath) && instancePattern.MatchString(p)
}

// PutPath returns the mutation that makes a path of the other server stand for one of ours. All versions of a
// file share one.
func PutPath(theirs, ours string) store.Mutation {
	if name, _, isFile := fileName(theirs); isFile {
		theirs = name
	}
	return schema.PutForeign(schema.ForeignPath, strings.ToLower(theirs), schema.ForeignEntry{Path: ours})
}

// fileName returns the path of a file without its version, which is its last folder, and without its extension.
func fileName(p string) (name string, isPreview, isFile bool) {
	folder, file := path.Split(p)
	folder, version := path.Split(strings.TrimSuffix(folder, "/"))
	return folder + strings.TrimSuffix(file, path.Ext(file)), version != "original", strings.HasPrefix(p, FilesPath)
}

// Path returns our path for one of the other server, which may have a query or a fragment. It returns
// anything else unchanged.
func (m *Map) Path(ctx context.Context, p string) (string, error) {
	if !IsActivityPub(p) && !strings.HasPrefix(p, FilesPath) && !pagePattern.MatchString(p) || !m.Takeover(ctx).Exists() {
		return p, nil
	}
	if name, isPreview, isFile := fileName(p); isFile {
		e, err := m.Lookup(ctx, schema.ForeignPath, strings.ToLower(name))
		if file := social.MediaOf(e.Path); file != "" && isPreview {
			return social.MediaURL(file, true), nil
		}
		return orElse(e.Path, "", p), err
	}
	if page := pagePattern.FindStringSubmatch(p); page != nil {
		id, err := m.ID(ctx, schema.ForeignPost, page[2])
		return page[1] + id + page[3], err
	}
	if actor := actorPattern.FindStringSubmatch(p); actor != nil {
		return m.belowActor(ctx, actor[1], actor[2])
	}
	if p == InboxPath {
		return social.InboxPath, nil
	}
	return social.InstancePath + strings.TrimPrefix(p, InstancePath), nil
}

// belowActor is Path for the path of an actor, followed by rest.
func (m *Map) belowActor(ctx context.Context, actor, rest string) (string, error) {
	theirs := actor + rest
	if post := postPattern.FindStringSubmatch(rest); post != nil {
		e, err := m.Lookup(ctx, schema.ForeignPost, post[1])
		if e.Path == "" {
			return theirs, err
		}
		return social.ObjectsPath + e.ID + post[2], nil
	}
	switch {
	case strings.HasPrefix(rest, "/quote_authorizations/"):
		actor, rest = theirs, ""
	case strings.HasPrefix(rest, featuredSuffix):
		rest = strings.TrimPrefix(rest, "/collections")
	}
	e, err := m.Lookup(ctx, schema.ForeignPath, strings.ToLower(actor))
	if err == nil && e.HasNamesakes {
		var exact schema.ForeignEntry
		exact, err = m.Lookup(ctx, schema.ForeignExactPath, actor)
		e.Path = cmp.Or(exact.Path, e.Path)
	}
	return orElse(e.Path, rest, theirs), err
}

// orElse returns a path followed by rest or, if the path is empty, the other.
func orElse(p, rest, other string) string {
	if p == "" {
		return other
	}
	return p + rest
}

// URI is Path for a URI, which is the community's if it begins with base.
func (m *Map) URI(ctx context.Context, base, uri string) (string, error) {
	p, ok := strings.CutPrefix(uri, base)
	if !ok || !strings.HasPrefix(p, "/") {
		return uri, nil
	}
	p, err := m.Path(ctx, p)
	return base + p, err
}
