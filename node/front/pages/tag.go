package pages

import (
	"strings"

	"grapevine/services/social"
)

// tag returns the hashtag in the path, as it is written there and folded.
func (v *visit) tag() (name, folded string, err error) {
	name = strings.TrimLeft(v.values["tag"], "#＃﹟")
	if folded = social.FoldTag(name); folded == "" {
		err = errNotFound
	}
	return name, folded, err
}

func (v *visit) describeTag(name string) string {
	return v.T("Public posts tagged {hashtag}", "hashtag", "#"+name)
}

func tagPage(v *visit) error {
	name, tag, err := v.tag()
	if err != nil {
		return err
	}
	asked, err := v.pageRequest()
	if err != nil {
		return err
	}
	found, err := v.tagged(name, asked)
	if err != nil {
		return err
	}
	if err := v.meet(found.Items...); err != nil {
		return err
	}
	v.noIndex = len(found.Items) == 0 // there is such a page for every word
	p := page{Title: "#" + name, Description: v.describeTag(name), Feed: tagPath(tag) + ".rss"}
	p.Content, p.Path = v.list(tagPath(tag), asked, found)
	return v.show("tag", p)
}

func tagFeed(v *visit) error {
	name, tag, err := v.tag()
	if err != nil {
		return err
	}
	found, err := v.tagged(name, social.PageRequest{Limit: pageSize})
	if err != nil {
		return err
	}
	return v.sendFeed("#"+name, v.describeTag(name), tagPath(tag), found.Items)
}

func (v *visit) tagged(name string, asked social.PageRequest) (social.Page[*social.Post], error) {
	return firstWithPosts(asked, func(r social.PageRequest) (social.Page[*social.Post], error) {
		return v.f.Timelines.Tagged(v.ctx, visitor, name, social.PostFilter{}, r)
	})
}
