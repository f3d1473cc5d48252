package mastodon

import (
	"errors"
	"time"

	"grapevine/services/social"
	"grapevine/store"
)

const (
	// firstPause is the delay before the first retry of a page. Each further delay is twice as
	// long.
	firstPause = 100 * time.Millisecond
	// retryWithin is the period within which a retry may begin.
	retryWithin = 2 * time.Second
)

// fetchPage fetches a page again while some of its data is unreachable and that failure is fresh. This API cannot
// say that a page is partial, so an app pages past the missing items. But it must not stay blank during a split.
func fetchPage[T any](c *call, pageReq social.PageRequest, fetch func(social.PageRequest) (social.Page[T], error)) (social.Page[T], error) {
	request, deadline := store.RequestOf(c.ctx), time.Now().Add(retryWithin)
	for pause := firstPause; ; pause *= 2 {
		before := request.Gaps()
		page, err := fetch(pageReq)
		if request.Gaps() == before || err != nil && !errors.Is(err, store.ErrUnavailable) {
			return page, err
		}
		if !c.f.FailureIsFresh() || time.Until(deadline) < pause {
			return page, err
		}
		select {
		case <-time.After(pause):
		case <-c.ctx.Done():
			return social.Page[T]{}, c.ctx.Err()
		}
	}
}
