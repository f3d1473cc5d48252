package mastodon

import (
	"errors"
	"net/http"
	"time"

	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/fault"
)

const (
	// firstPause is the delay before the first retry of a read. Each further delay is twice as
	// long.
	firstPause = 100 * time.Millisecond
	// retryWithin is the period within which a retry may begin.
	retryWithin = 2 * time.Second
)

var errIncomplete = social.Errorf(social.Unavailable, "some of the server's nodes cannot be reached; try again later")

// serveWhole is serve, but fails a read whose reply would lack something: this API cannot say so, and an app would
// poll past the missing items. It tries again while the failure is fresh.
func (rt *route) serveWhole(c *call) (any, error) {
	request, deadline := store.RequestOf(c.ctx), time.Now().Add(retryWithin)
	isRead := c.Request.Method == http.MethodGet || c.Request.Method == http.MethodHead
	if !isRead || rt.isOpen || rt.policy.Stream { // an app cannot log in without the open routes
		return rt.serve(c)
	}
	if fault.PassHoles.IsOn() {
		request.Partial = true
		return rt.serve(c)
	}
	for pause := firstPause; ; pause *= 2 {
		before := request.Holes()
		reply, err := rt.serve(c)
		if request.Holes() == before || c.Status() != 0 || err != nil && !errors.Is(err, store.ErrUnavailable) {
			return reply, err
		}
		c.Header().Del("Link")
		if !c.f.FailureIsFresh() || time.Until(deadline) < pause {
			return nil, errIncomplete
		}
		select {
		case <-time.After(pause):
		case <-c.ctx.Done():
			return nil, c.ctx.Err()
		}
	}
}
