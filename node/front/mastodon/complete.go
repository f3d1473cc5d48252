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

var errIncomplete = social.Errorf(social.Unavailable, "some of the data for this list cannot be reached right now; try again later")

// fetchComplete returns a page only if all of its data could be read. Services omit items in
// unreachable partitions. This API cannot report that, and an app would page past the gap and never
// see those items.
func fetchComplete[T any](c *call, pageReq social.PageRequest, fetch func(social.PageRequest) (social.Page[T], error)) (social.Page[T], error) {
	request, deadline := store.RequestOf(c.ctx), time.Now().Add(retryWithin)
	for pause := firstPause; ; pause *= 2 {
		before := request.Gaps()
		page, err := fetch(pageReq)
		if request.Gaps() == before || err != nil && !errors.Is(err, store.ErrUnavailable) {
			return page, err
		}
		if time.Until(deadline) < pause {
			return social.Page[T]{}, errIncomplete
		}
		select {
		case <-time.After(pause):
		case <-c.ctx.Done():
			return social.Page[T]{}, c.ctx.Err()
		}
	}
}
