package federation

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"
	"time"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/delivery"
	"grapevine/services/social"
)

const maxRedirects = 3

// errGone is returned for an object that its server says is deleted.
var errGone = social.Errorf(social.NotFound, "its server says that it was deleted")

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
	case r.Status == 410:
		return errGone
	case r.Status == 408 || r.Status == 429 || r.Status >= 500 && r.Status != 501:
		return unreachable(reason, r.RetryAfter)
	default:
		return social.Errorf(social.NotFound, "the other server refused: %s", reason)
	}
}

// admit fails unless the community federates with the server of a URL.
func (c community) admit(uri string) error {
	switch host := activitypub.Host(uri); {
	case host == "":
		return social.Errorf(social.Invalid, "%.100q is not an https URL", uri)
	case host == c.Domain:
		return social.Errorf(social.NotFound, "there is nothing at %.100q", uri)
	case !c.Allows(host):
		return social.Errorf(social.Forbidden, "this community does not federate with %s", host)
	}
	return nil
}

// request sends a request, signed by an account unless that is "".
func (c community) request(ctx context.Context, signer, target, accept string, body []byte) (delivery.Response, error) {
	if err := c.admit(target); err != nil {
		return delivery.Response{}, err
	}
	header := map[string]string{}
	if signer != "" {
		key, err := c.keys.of(ctx, signer)
		if method := map[bool]string{true: "GET", false: "POST"}[body == nil]; err == nil {
			header, err = activitypub.Sign(method, target, body, c.keyURI(signer), key, c.cfg.Now())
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
func (c community) get(ctx context.Context, signer, target, accept string) (delivery.Response, string, error) {
	for range 1 + maxRedirects {
		target, _, _ = strings.Cut(target, "#")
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
	body             []byte
}

// read fetches a document, within limits of time and size. Concurrent calls share one request.
func (c community) read(ctx context.Context, signer, target, accept string) (document, error) {
	return share(ctx, &c.fetches, accept+" "+target, func() (document, error) {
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
		return document{from, response.ContentType, body}, nil
	})
}

// acceptObject is the Accept header for objects.
const acceptObject = activitypub.MediaType + `, application/ld+json; profile="` + activitypub.Context + `"`

// fetch returns the object at a URL, from the server that its ID names. That ID may differ from the URL.
func (c community) fetch(ctx context.Context, target string) (*activitypub.Object, error) {
	for i := range 2 {
		d, err := c.read(ctx, social.Operators, target, acceptObject)
		if err != nil {
			return nil, err
		}
		if !activitypub.IsMediaType(d.contentType) {
			return nil, social.Errorf(social.NotFound, "%.100q is not an ActivityPub object", target)
		}
		o, err := activitypub.Parse(d.body)
		switch {
		case err != nil:
			return nil, social.Errorf(social.NotFound, "%.100q: %v", target, err)
		case o.ID == "" && i == 0: // as in some pages of collections
			o.ID = d.url
			return o, nil
		case activitypub.SameOrigin(o.ID, d.url) && o.Is("Tombstone"):
			return nil, errGone
		case activitypub.SameOrigin(o.ID, d.url):
			return o, nil
		}
		target = o.ID
	}
	return nil, social.Errorf(social.NotFound, "the object does not come from the server that its ID names")
}

// finger asks the server of an address for its actor.
func (c community) finger(ctx context.Context, address string) (activitypub.Finger, error) {
	_, host, _ := strings.Cut(address, "@")
	d, err := c.read(ctx, "", "https://"+host+"/.well-known/webfinger?resource="+url.QueryEscape("acct:"+address), "application/jrd+json, application/json")
	if err != nil {
		return activitypub.Finger{}, err
	}
	f, err := activitypub.ParseFinger(d.body)
	if err != nil {
		return f, social.Errorf(social.NotFound, "@%s: %v", address, err)
	}
	return f, nil
}

// FetchFile downloads an image, video or audio file of another server. The caller limits its size and the time.
func (s *Service) FetchFile(ctx context.Context, target string) (io.ReadCloser, error) {
	c, err := s.open(ctx)
	if err != nil {
		return nil, err
	}
	response, _, err := c.get(ctx, social.Operators, target, "*/*")
	if isRefusal(err) {
		err = social.Errorf(social.NotFound, "the file cannot be fetched: %v", err)
	}
	return response.Body, err
}

// items visits up to limit items of a collection, which is a reference or embedded, on a few pages of its own server.
func (c community) items(ctx context.Context, collection *activitypub.Object, origin string, limit int, visit func(*activitypub.Object) error) (err error) {
	const maxPages = 5
	page := collection
	for fetched := 0; page != nil && limit > 0; {
		if page.Type == "" && len(page.Items) == 0 {
			if fetched++; fetched > maxPages || !activitypub.SameOrigin(page.ID, origin) {
				return nil
			}
			if page, err = c.fetch(ctx, page.ID); err != nil {
				return err
			}
		}
		for _, item := range page.Items[:min(limit, len(page.Items))] {
			if !activitypub.SameOrigin(page.ID, origin) && page.ID != "" {
				return nil
			}
			if err := visit(item); err != nil {
				return err
			}
		}
		switch limit -= len(page.Items); {
		case page.First != nil && len(page.Items) == 0:
			page = page.First
		case page.Next != "":
			page = &activitypub.Object{ID: page.Next}
		default:
			page = nil
		}
	}
	return nil
}
