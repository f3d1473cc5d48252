package mastodon

import "grapevine/services/social"

func (f *Front) timelineRoutes() {
	f.handle("GET /api/v1/timelines/home", member, "read:statuses", f.homeTimeline)
}

// postPage is a page of posts, as services return it.
type postPage = social.Page[*social.Post]

// timeline answers with a page of a list of posts that is sorted by id.
func (c *call) timeline(fetch func(social.Cut) (postPage, error)) ([]*status, error) {
	posts, err := pageByID(c, statusPage, func(p *social.Post) string { return p.ID }, fetch)
	if err != nil {
		return nil, err
	}
	return c.statuses(posts)
}

func (f *Front) homeTimeline(c *call) (any, error) {
	return c.timeline(func(cut social.Cut) (postPage, error) {
		return f.Timelines.Home(c.ctx, c.who, social.PostFilter{}, cut)
	})
}
