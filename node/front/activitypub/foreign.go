package activitypub

import (
	"context"
	"net/http"
	"strings"

	"grapevine/services/social"
	"grapevine/services/transfer/takeover/oldids"
)

// A community that has taken over a Mastodon server also serves other servers at that one's paths.

// isForeign reports whether a request is for such a path. A delivery counts even before the takeover has begun,
// because its sender would give up after a 404.
func (f *Front) isForeign(r *http.Request) bool {
	path := strings.TrimSuffix(r.URL.Path, ".json")
	if !oldids.IsActivityPub(path) || path == r.URL.Path && leadsToPage(path) && !asksForActivityPub(r) {
		return false
	}
	return f.federation.Takeover(r.Context()).Exists() || r.Method == http.MethodPost && f.mayTakeOver(r.Context())
}

// leadsToPage reports whether browsers open a path too. It is that of an account or a post.
func leadsToPage(path string) bool {
	rest, ok := strings.CutPrefix(path, "/users/")
	_, rest, _ = strings.Cut(rest, "/")
	return ok && (rest == "" || strings.HasPrefix(rest, "statuses/") && strings.Count(rest, "/") == 1)
}

// mayTakeOver reports whether the community has no members yet. In doubt it has none.
func (f *Front) mayTakeOver(ctx context.Context) bool {
	if !f.hasMembers.Load() {
		isEmpty, err := f.isEmpty(ctx)
		f.hasMembers.Store(err == nil && !isEmpty)
	}
	return !f.hasMembers.Load()
}

// targetKey is the context key for the path and query that a request had when it was signed.
type targetKey struct{}

// withOwnPath returns a request with our path in place of that of a server that the community has taken over.
func (f *Front) withOwnPath(r *http.Request) (*http.Request, error) {
	if t := f.federation.Takeover(r.Context()); t.Copying || !t.Exists() && r.Method == http.MethodPost && f.isForeign(r) {
		return r, social.ErrCopying
	}
	theirs := strings.TrimSuffix(r.URL.Path, ".json")
	path, err := f.federation.OwnPath(r.Context(), theirs)
	if path == theirs && r.Method == http.MethodPost && oldids.IsActivityPub(path) && strings.HasSuffix(path, oldids.InboxPath) {
		path = social.InboxPath // all inboxes do the same
	}
	if err != nil || path == theirs {
		return r, err
	}
	own := r.Clone(context.WithValue(r.Context(), targetKey{}, r.URL.RequestURI()))
	own.URL.Path, own.URL.RawPath = path, ""
	return own, nil
}

// targetOf returns what the signature of a request covers of its URL.
func targetOf(r *http.Request) string {
	if target, ok := r.Context().Value(targetKey{}).(string); ok {
		return target
	}
	return r.URL.RequestURI()
}
