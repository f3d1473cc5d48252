// Package activitypub is the front that serves other ActivityPub servers. It is mounted on
// node/front/gateway and only translates: services/federation verifies requests and builds documents.
package activitypub

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"sync/atomic"

	"grapevine/node/front/gateway"
	"grapevine/services/federation"
	"grapevine/services/federation/activitypub"
	"grapevine/services/social"
	"grapevine/store"
)

const webFingerPath = "/.well-known/webfinger"

// Front implements gateway.Front.
type Front struct {
	federation *federation.Service
	mux        *http.ServeMux
	mounted    http.Handler

	isEmpty    func(context.Context) (bool, error)
	hasMembers atomic.Bool
}

// read returns the document for a request.
type read func(ctx context.Context, from federation.Reader, r *http.Request) (federation.Document, error)

// New returns the front. isEmpty reports whether the community has no members.
func New(gw *gateway.Gateway, service *federation.Service, isEmpty func(context.Context) (bool, error)) *Front {
	f := &Front{federation: service, isEmpty: isEmpty, mux: http.NewServeMux()}
	user, post := federation.UsersPath+"{id}", federation.PostsPath+"{id}"
	for _, path := range []string{federation.InboxPath, federation.InstancePath + "/inbox", user + "/inbox"} {
		f.handle("POST "+path, f.receive)
	}
	actor := func(ctx context.Context, from federation.Reader, r *http.Request) (federation.Document, error) {
		return from.Actor(ctx, actorOf(r))
	}
	f.serve(user, actor)
	f.serve(federation.InstancePath, actor)
	for path, name := range map[string]string{
		user + "/outbox": "outbox", user + "/featured": "featured", user + "/followers": "followers", user + "/following": "following", federation.InstancePath + "/outbox": "outbox",
		federation.InstancePath + "/followers": "followers", federation.InstancePath + "/following": "following",
	} {
		f.serve(path, func(ctx context.Context, from federation.Reader, r *http.Request) (federation.Document, error) {
			return from.Collection(ctx, actorOf(r), name, r.URL.Query().Get("page"))
		})
	}
	f.serve(user+federation.SyncSuffix, func(ctx context.Context, from federation.Reader, r *http.Request) (federation.Document, error) {
		return from.Followers(ctx, r.PathValue("id"))
	})
	for path, asActivity := range map[string]bool{post: false, post + "/activity": true} {
		f.serve(path, func(ctx context.Context, from federation.Reader, r *http.Request) (federation.Document, error) {
			return from.Post(ctx, r.PathValue("id"), asActivity)
		})
	}
	f.serve(post+"/replies", func(ctx context.Context, from federation.Reader, r *http.Request) (federation.Document, error) {
		return from.Replies(ctx, r.PathValue("id"), r.URL.Query().Get("page"))
	})
	f.serve(post+"/quotes/{quote}", func(ctx context.Context, from federation.Reader, r *http.Request) (federation.Document, error) {
		return from.Approval(ctx, r.PathValue("id"), r.PathValue("quote"))
	})
	f.serve(webFingerPath, func(ctx context.Context, from federation.Reader, r *http.Request) (federation.Document, error) {
		resource := r.URL.Query().Get("resource")
		if resource == "" {
			return federation.Document{}, gateway.NewError(gateway.BadRequest, "resource", "is required, such as acct:ada@example.org")
		}
		return from.WebFinger(ctx, resource)
	})
	// The pages of profiles and posts, for a client that asks for ActivityPub.
	f.serve("/{page}", func(ctx context.Context, from federation.Reader, r *http.Request) (federation.Document, error) {
		return from.Actor(ctx, r.PathValue("page"))
	})
	f.serve("/{page}/{id}", func(ctx context.Context, from federation.Reader, r *http.Request) (federation.Document, error) {
		if !strings.HasPrefix(r.PathValue("page"), "@") {
			return federation.Document{}, errNoRoute
		}
		return from.Post(ctx, r.PathValue("id"), false)
	})
	f.handle("/", func(*gateway.Exchange) error { return errNoRoute })
	f.mounted = gw.Mount(f)
	return f
}

var errNoRoute = social.Errorf(social.NotFound, "there is nothing at this path for this method")

func actorOf(r *http.Request) string {
	if id := r.PathValue("id"); id != "" {
		return id
	}
	return social.Operators
}

// Before returns a handler that serves the paths of this front while the community federates, and passes
// all others to next.
func (f *Front) Before(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		path, isRead := r.URL.Path, r.Method == http.MethodGet || r.Method == http.MethodHead
		isPage := strings.HasPrefix(path, "/@")
		if isPage && f.federation.Base() != "" {
			w.Header().Add("Vary", "Accept")
		}
		shared := isRead && (path == webFingerPath || isPage && asksForActivityPub(r))
		if strings.HasPrefix(path, federation.PathPrefix) || shared && !f.federation.IsOff(r.Context()) || f.isForeign(r) {
			f.mounted.ServeHTTP(w, r)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func asksForActivityPub(r *http.Request) bool {
	accept := r.Header.Get("Accept")
	return strings.Contains(accept, activitypub.MediaType) || strings.Contains(accept, "application/ld+json")
}

// Policy implements gateway.Front. A signed request may wait for another server, which is no sign of load.
func (f *Front) Policy(r *http.Request) gateway.Policy {
	p := gateway.Policy{Session: true, Slow: r.Header.Get("Signature") != ""}
	if r.Method == http.MethodPost {
		p.MaxBody = activitypub.MaxDocument
	}
	return p
}

// Serve implements gateway.Front.
func (f *Front) Serve(x *gateway.Exchange) {
	r, err := f.withOwnPath(x.Request)
	if err != nil {
		x.Fail(err)
		return
	}
	f.mux.ServeHTTP(x, r)
}

func (f *Front) handle(pattern string, serve func(*gateway.Exchange) error) {
	f.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		x := w.(*gateway.Exchange)
		x.Request = r
		if err := serve(x); errors.Is(err, federation.ErrDeleted) {
			x.Fail(gateway.NewError(gateway.Class{Status: http.StatusGone, Name: "gone", Title: "Gone"}, "", err.Error()))
		} else if err != nil {
			x.Fail(err)
		}
	})
}

func requestOf(x *gateway.Exchange) activitypub.Request {
	_, host, _ := strings.Cut(x.Origin(), "://")
	return activitypub.NewRequest(x.Request.Method, host, targetOf(x.Request), x.Request.Header, x.Body())
}

func (f *Front) receive(x *gateway.Exchange) error {
	if err := f.federation.Receive(x.Request.Context(), requestOf(x)); err != nil {
		return err
	}
	x.WriteHeader(http.StatusAccepted)
	return nil
}

func (f *Front) serve(path string, document read) {
	f.handle("GET "+path, func(x *gateway.Exchange) error {
		ctx := x.Request.Context()
		from, err := f.federation.Reader(ctx, requestOf(x))
		if err != nil {
			return err
		}
		d, err := document(ctx, from, x.Request)
		if err == nil {
			d, err = from.Publish(ctx, d)
		}
		if err == nil && store.RequestOf(ctx).Gaps() > 0 { // the other server would drop what the document lacks
			err = store.ErrUnavailable
		}
		if err != nil {
			return err
		}
		h := x.Header()
		if d.Page != "" && !d.Private && strings.Contains(x.Request.Header.Get("Accept"), "text/html") && !asksForActivityPub(x.Request) {
			h.Set("Cache-Control", "no-store")
			http.Redirect(x, x.Request, d.Page, http.StatusFound)
			return nil
		}
		h.Set("Content-Type", activitypub.MediaType+"; charset=utf-8")
		h.Set("Vary", "Accept")
		if h.Set("Cache-Control", "public, max-age=30"); d.Private || from.SignedFetches && path != webFingerPath {
			h.Set("Cache-Control", "private, no-store")
		} else {
			h.Set("Access-Control-Allow-Origin", "*")
		}
		if path == webFingerPath {
			h.Set("Content-Type", "application/jrd+json")
		}
		_, _ = x.Write(d.JSON) // the client has gone
		return nil
	})
}

// WriteError implements gateway.Front.
func (f *Front) WriteError(x *gateway.Exchange, e *gateway.Error) {
	h := x.Header()
	h.Set("Content-Type", "application/json")
	h.Set("Cache-Control", "no-store")
	if e.Status == http.StatusUnauthorized {
		h.Set("WWW-Authenticate", `Signature headers="(request-target) host date digest"`)
	}
	status := e.Status
	if e.Class == gateway.Invalid {
		status = http.StatusBadRequest
	}
	x.WriteHeader(status)
	_ = json.NewEncoder(x).Encode(map[string]string{"error": strings.TrimSpace(e.Field + " " + e.Detail)}) // the client has gone
}
