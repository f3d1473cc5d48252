package pages

import (
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// pageSize is the number of posts on a page of a list, and in a feed.
const pageSize = 20

// list is a page of a list of posts.
type list struct {
	Posts         []*post
	Older, Newest string // the paths of other pages, if any
}

// pageRequest returns the page of a list that the request asks for.
func (v *visit) pageRequest() (social.PageRequest, error) {
	before, err := v.f.Foreign.Bound(v.ctx, schema.ForeignPost, v.Request.URL.Query().Get("max_id"))
	if err != nil {
		return social.PageRequest{}, err
	}
	if _, isID := social.SlotOf(before); before != "" && !isID {
		return social.PageRequest{}, social.InvalidField("max_id", "must be the ID of a post; remove it to see the newest posts")
	}
	return social.PageRequest{Cursor: before, Limit: pageSize}, nil
}

// maxScans limits the reads for a page on which no post has been found yet.
const maxScans = 5

// firstWithPosts reads a page of a list. A read ends early after a long run of hidden posts, so it
// goes on while it has found none.
func firstWithPosts(asked social.PageRequest, read func(social.PageRequest) (social.Page[*social.Post], error)) (found social.Page[*social.Post], err error) {
	for range maxScans {
		if found, err = read(asked); err != nil || len(found.Items) > 0 || found.Next == "" {
			break
		}
		asked.Cursor = found.Next
	}
	return found, err
}

// list returns a page of the list at a path, and the page's own path. Call meet first.
func (v *visit) list(path string, asked social.PageRequest, found social.Page[*social.Post]) (l list, canonical string) {
	l.Posts, canonical = v.posts(found.Items), path
	// Next is not used, because after a long run of hidden posts it is the id of one of them.
	if found.Next != "" && len(found.Items) > 0 {
		l.Older = path + "?max_id=" + found.Items[len(found.Items)-1].ID
	}
	if asked.Cursor != "" {
		l.Newest, canonical = path, path+"?max_id="+asked.Cursor
	}
	return l, canonical
}
