package mastodon

import (
	"errors"
	"time"

	"grapevine/services/social"
	"grapevine/store"
)

const (
	// firstPause precedes the second attempt at a page. Each further pause is twice as long.
	firstPause = 100 * time.Millisecond
	// retryWithin is the time in which further attempts may begin.
	retryWithin = 2 * time.Second
)

var errIncomplete = social.Errorf(social.Unavailable, "some of the data for this list cannot be reached right now; try again later")

// fetchComplete returns a page for which everything could be read. Services leave out what is in
// unreachable partitions. This API cannot say so, and an app would page past the gap for good.
func fetchComplete[T any](c *call, cut social.PageRequest, fetch func(social.PageRequest) (social.Page[T], error)) (social.Page[T], error) {
	request, deadline := store.RequestOf(c.ctx), time.Now().Add(retryWithin)
	for pause := firstPause; ; pause *= 2 {
		before := request.Gaps()
		page, err := fetch(cut)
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
