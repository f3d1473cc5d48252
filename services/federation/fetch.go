package federation

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/semaphore"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/delivery"
	"grapevine/services/social"
)

const maxRedirects = 3

var (
	// errGone is returned for an object that its server says is deleted.
	errGone = social.Errorf(social.NotFound, "its server says that it was deleted")
	// errMissing is returned for one that its server does not have, or does not show.
	errMissing = social.Errorf(social.NotFound, "the other server answered with status 404")
	errSlow    = unreachable("the request timed out", 0)
)

// unreachable returns the error for a failure of another server that may pass.
func unreachable(reason string, retryAfter time.Duration) error {
	return &social.Error{Kind: social.Unavailable, Detail: "the other server is not available: " + reason, Err: &social.RetryError{Reason: reason, After: retryAfter}}
}

// isUnreachable reports whether an error comes from unreachable.
func isUnreachable(err error) bool {
	_, ok := errors.AsType[*social.RetryError](err)
	return ok
}

// statusError returns the error for a reply that is not a success.
func statusError(r delivery.Reply) error {
	switch reason := fmt.Sprintf("it answered with status %d", r.Status); {
	case r.Status == 404:
		return errMissing
	case r.Status == 410:
		return errGone
	case r.Status == 408 || r.Status == 429 || r.Status >= 500 && r.Status != 501:
		return unreachable(reason, r.RetryAfter)
	default:
		return social.Errorf(social.NotFound, "the other server refused: %s", reason)
	}
}

// fetcher signs and sends the requests to other servers, and fetches their documents.
type fetcher struct {
	*scope
	keys    *keyring
	signing *semaphore.Weighted // so that members' requests never queue behind many signatures
	fetches *flights            // by URL
	slow    *recent             // hosts that brief work does not wait for

	fetchUntil time.Time // set by briefly
}

func newFetcher(keys *keyring) fetcher {
	signing := semaphore.NewWeighted(int64(runtime.GOMAXPROCS(0)))
	return fetcher{keys: keys, signing: signing, fetches: new(flights), slow: new(recent)}
}

func (c fetcher) within(s *scope) fetcher {
	c.scope = s
	return c
}

// request sends a request, signed by an account unless that is "". The caller has admitted the target.
func (c fetcher) request(
	ctx context.Context, signer, target, accept string, body []byte, signed ...activitypub.Header,
) (delivery.Response, error) {
	method, header, target := "GET", map[string]string{}, activitypub.ASCII(target)
	if body != nil {
		method = "POST"
	}
	if signer != "" {
		key, name, err := c.signingKey(ctx, signer)
		if err == nil {
			err = c.signing.Acquire(ctx, 1)
		}
		if err == nil {
			header, err = activitypub.Sign(method, target, body, name, key, c.cfg.Now(), signed...)
			c.signing.Release(1)
		}
		if err != nil {
			return delivery.Response{}, err
		}
	}
	header["accept"], header["user-agent"] = accept, fmt.Sprintf("Grapevine/%s (+%s)", c.cfg.Version, c.base)
	response, err := c.cfg.Client.Do(ctx, delivery.Request{URL: target, Header: header, Body: body})
	if err != nil {
		return response, unreachable(err.Error(), 0)
	}
	return response, nil
}

// get returns a successful response, and the URL from which it came. Every redirect must be admitted.
func (c fetcher) get(ctx context.Context, signer, target, accept string) (delivery.Response, string, error) {
	for range 1 + maxRedirects {
		target = location(target)
		if err := c.admit(target); err != nil {
			return delivery.Response{}, target, err
		}
		response, err := c.request(ctx, signer, target, accept, nil)
		if err != nil || response.Status == 200 {
			return response, target, err
		}
		response.Body.Close()
		if response.Status/100 != 3 || response.Location == "" {
			return response, target, statusError(response.Reply)
		}
		target = activitypub.Resolve(target, response.Location)
	}
	return delivery.Response{}, target, social.Errorf(social.NotFound, "the other server redirects too often")
}

// document is a fetched document.
type document struct {
	url, contentType string
	link             string // the header
	body             []byte
}

// A server that has let brief work wait for slowWait is left out of such work for slowAge.
const slowWait, slowAge = 2 * time.Second, time.Minute

// briefly returns the fetcher for work that must not wait long for other servers, such as another account's
// activity. Only fetches end early, so what was fetched is stored whole. A quarter of ctx's time is left for that.
func (c fetcher) briefly(ctx context.Context, wait time.Duration) fetcher {
	if deadline, ok := ctx.Deadline(); ok {
		wait = min(wait, time.Until(deadline)*3/4)
	}
	if until := time.Now().Add(wait); c.fetchUntil.IsZero() || until.Before(c.fetchUntil) {
		c.fetchUntil = until
	}
	return c
}

// mayFetch reports whether the work may wait for another server. If not, it cancels the work, so that nothing
// is stored as if that server had failed.
func (c fetcher) mayFetch() bool {
	if c.abandon != nil {
		c.abandon()
	}
	return c.abandon == nil
}

// read fetches a document. It fails with errSlow if brief work cannot wait for it.
func (c fetcher) read(ctx context.Context, signer, target, accept string) (document, error) {
	if !c.mayFetch() {
		return document{}, errQueue
	}
	if c.fetchUntil.IsZero() {
		return c.download(ctx, signer, target, accept)
	}
	host, wait := activitypub.Host(target), time.Until(c.fetchUntil)
	if wait <= 0 || c.slow.expiry(host).After(c.cfg.Now()) {
		return document{}, errSlow
	}
	waiting, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	if d, err := c.download(waiting, signer, target, accept); err == nil || waiting.Err() == nil {
		return d, err
	}
	if wait >= slowWait && ctx.Err() == nil {
		c.slow.add(host, c.cfg.Now(), slowAge)
	}
	return document{}, errSlow
}

// download fetches a document, within limits of time and size. Concurrent calls share one request.
func (c fetcher) download(ctx context.Context, signer, target, accept string) (document, error) {
	return share(ctx, c.fetches, accept+" "+target, func() (document, error) {
		ctx, cancel := context.WithTimeout(ctx, delivery.Timeout)
		defer cancel()
		response, from, err := c.get(ctx, signer, target, accept)
		if err != nil {
			return document{url: from}, err
		}
		defer response.Body.Close()
		body, err := io.ReadAll(io.LimitReader(response.Body, activitypub.MaxDocument+1))
		if err != nil {
			return document{}, unreachable("its response was cut off or too slow", 0)
		}
		return document{from, response.ContentType, response.Link, body}, nil
	})
}

// acceptObject is the Accept header for objects.
const acceptObject = activitypub.MediaType + `, application/ld+json; profile="` + activitypub.Context + `"`

// acceptPage is that for a URL that a member has typed, which may be a web page.
const acceptPage = acceptObject + ", text/html;q=0.1"

// fetch returns the object with a URI. Its ID may be another one, but only on the same server.
func (c fetcher) fetch(ctx context.Context, uri string) (*activitypub.Object, error) {
	o, err := c.locate(ctx, uri, acceptObject)
	if err == nil && !activitypub.SameOrigin(o.ID, uri) {
		return nil, social.Errorf(social.NotFound, "%.100q leads to another server", uri)
	}
	return o, err
}

// locate returns the object to which a URL leads, on whatever server. A document that is not at its own ID
// is only a reason to fetch that ID. With acceptPage, the URL may be that of a page that links to the object.
func (c fetcher) locate(ctx context.Context, start, accept string) (*activitypub.Object, error) {
	target := start
	for range 2 {
		d, err := c.read(ctx, social.Operators, target, accept)
		if err == nil && accept == acceptPage && !activitypub.IsMediaType(d.contentType) {
			if linked := activitypub.Alternate(d.url, d.link, d.contentType, d.body); linked != "" {
				return c.locate(ctx, linked, acceptObject)
			}
		}
		var o *activitypub.Object
		if err == nil {
			o, err = d.object()
		}
		if err == nil {
			err = c.inward(ctx, o)
		}
		switch {
		case (errors.Is(err, errGone) || errors.Is(err, errMissing)) && !activitypub.SameOrigin(d.url, start):
			return nil, social.Errorf(social.NotFound, "%.100q leads to another server", start)
		case err != nil:
			return nil, err
		case activitypub.SameOrigin(o.ID, d.url) && (o.IsCollection() || slices.Contains([]string{d.url, location(target)}, location(o.ID))):
			return o, nil
		}
		target, accept = o.ID, acceptObject
	}
	return nil, social.Errorf(social.NotFound, "the object is not served at its own ID")
}

// object parses a document that its server has served as ActivityPub.
func (d document) object() (*activitypub.Object, error) {
	if !activitypub.IsMediaType(d.contentType) {
		return nil, social.Errorf(social.NotFound, "%.100q is not an ActivityPub object", d.url)
	}
	o, err := activitypub.Parse(d.body)
	switch {
	case err != nil:
		return nil, social.Errorf(social.NotFound, "%.100q: %v", d.url, err)
	case o.Is("Tombstone"):
		return nil, errGone
	case o.ID == "" && o.IsCollection():
		o.ID = d.url
	case o.ID == "":
		return nil, social.Errorf(social.NotFound, "the object at %.100q has no https ID", d.url)
	}
	return o, nil
}

func withoutFragment(uri string) string {
	uri, _, _ = strings.Cut(uri, "#")
	return uri
}

// location returns the URL that is requested for a URI.
func location(uri string) string { return activitypub.ASCII(withoutFragment(uri)) }

// FetchFile downloads an image, video or audio file of another server. The caller limits its size and the time.
func (s *Remote) FetchFile(ctx context.Context, target string) (io.ReadCloser, error) {
	c, err := s.open(ctx)
	if err != nil {
		return nil, err
	}
	response, _, err := s.fetcher.within(c).get(ctx, social.Operators, target, "*/*")
	if isRefusal(err) {
		err = social.Errorf(social.NotFound, "the file cannot be fetched: %v", err)
	}
	return response.Body, err
}

// RefusesFile reports whether a rule for a domain forbids showing a file that an account has at a URL.
func (s *Remote) RefusesFile(ctx context.Context, owner, source string) bool {
	if !s.cfg.Rules.HasFederated(ctx) {
		return false
	}
	names := []string{activitypub.Host(source)}
	if found, _ := s.cfg.Users.GetMany(ctx, []string{owner}); len(found) > 0 {
		names = append(names, found[0].Domains()...)
	}
	rule := s.cfg.Rules.KnownFederation().RuleFor(names...)
	return rule.RejectMedia || rule.Action == social.DomainSuspend
}
