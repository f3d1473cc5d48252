package front_test

import (
	"net/http"
	"slices"
	"strings"

	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

// postList is a list of posts, with the rule for which of the viewer's visible posts it contains.
type postList struct {
	path     string
	contains func(v *viewing, n *worldPost) bool
	accounts bool // it needs a token
}

// postLists are the lists of posts and their rules.
var postLists = []postList{
	{path: "/v1/users/@ada/posts", contains: func(_ *viewing, n *worldPost) bool { return n.by == "ada" }},
	{path: "/v1/users/@eve/posts", contains: func(_ *viewing, n *worldPost) bool { return n.by == "eve" }},
	{path: "/v1/users/@friend/posts", contains: func(_ *viewing, n *worldPost) bool { return n.by == "friend" }},
	{path: "/v1/timelines/public", contains: func(v *viewing, n *worldPost) bool { return n.public() && !v.mutes(n) }},
	{path: "/v1/timelines/tags/grape", contains: func(v *viewing, n *worldPost) bool {
		return n.public() && strings.Contains(n.text, "#grape") && !v.mutes(n)
	}},
	{path: "/v1/search?q=common", contains: func(v *viewing, n *worldPost) bool {
		followed := n.by == v.viewer || slices.Contains(follows[v.viewer], n.by)
		return (n.to.Open() || n.to == social.Followers && followed) && n.repostOf == "" && !v.mutes(n)
	}},
	{path: "/v1/timelines/home", accounts: true, contains: func(v *viewing, n *worldPost) bool {
		return (n.by == v.viewer || slices.Contains(follows[v.viewer], n.by)) && !v.mutes(n)
	}},
	{path: "/v1/timelines/mentions", accounts: true, contains: func(v *viewing, n *worldPost) bool {
		return n.by != v.viewer && n.isInMentionsOf(v.viewer) && !v.mutes(n)
	}},
	{path: "/v1/timelines/lists/{list}", accounts: true, contains: func(v *viewing, n *worldPost) bool {
		return slices.Contains(listMembers, n.by) && n.by != v.viewer && !v.mutes(n)
	}},
	{path: "/v1/notifications", accounts: true, contains: func(v *viewing, n *worldPost) bool {
		answers := n.replyTo != "" && v.postNamed(n.replyTo).by == v.viewer && !v.postNamed(n.replyTo).deleted
		return n.by != v.viewer && (answers || n.isInMentionsOf(v.viewer)) && !v.mutes(n)
	}},
}

// isInMentionsOf reports whether a post belongs in a user's mentions, provided that they may see
// it.
func (n *worldPost) isInMentionsOf(who string) bool {
	return n.named && slices.Contains(n.mentions, who) || strings.Contains(n.text, "@"+who)
}

func (n *worldPost) public() bool { return n.to == social.Public && n.repostOf == "" }

// mutes reports whether the viewer mutes the author of a post, or of the original.
func (v *viewing) mutes(n *worldPost) bool {
	return slices.Contains(mutes[v.viewer], n.by) || n.repostOf != "" && v.mutes(v.postNamed(n.repostOf))
}

// checkVisible checks that the viewer finds every post that they may see, both directly and in the
// lists to which it belongs.
func (v *viewing) checkVisible() {
	for _, n := range v.notes {
		want := http.StatusOK
		if !v.shows(n, v.viewer) {
			want = http.StatusNotFound
		}
		if got := v.Do(0, v.who[v.viewer], "GET", "/v1/posts/"+v.ids[n.name], nil, nil); got != want {
			v.report("get-post", "%s is answered with %d, want %d", n.name, got, want)
		}
	}
	if root := "/v1/posts/" + v.ids["ada-public"]; v.shows(v.postNamed("ada-public"), v.viewer) {
		if isShown := slices.Contains(v.posts(root+"/thread"), "stranger-to-public"); isShown != (v.viewer == "ada") {
			v.report("get-thread", "the reply that ada hides is shown: %t", isShown)
		}
	}
	for _, list := range postLists {
		if list.accounts && v.viewer == simcluster.Visitor {
			continue
		}
		var want []string
		for _, n := range slices.Backward(v.notes) {
			if v.shows(n, v.viewer) && list.contains(v, n) {
				want = append(want, n.name)
			}
		}
		path := strings.Replace(list.path, "{list}", v.ids["list-"+v.viewer], 1)
		if got := v.posts(path); !slices.Equal(got, want) {
			v.report(list.path, "%s shows %q, want %q", list.path, got, want)
		}
	}
}

// posts returns the names of the posts in a list, newest first, each once.
func (v *viewing) posts(path string) []string {
	join := "?"
	if strings.Contains(path, "?") {
		join = "&"
	}
	var page struct {
		Items []struct {
			ID, Kind string
			Post     struct{ ID string }
		}
	}
	v.Expect(http.StatusOK, 0, v.who[v.viewer], "GET", path+join+"limit=100", nil, &page)
	listed := map[string]bool{}
	for _, item := range page.Items {
		switch item.Kind {
		case "", "mention", "reply":
			listed[item.ID], listed[item.Post.ID] = true, true
		}
	}
	var names []string
	for _, n := range slices.Backward(v.notes) {
		if listed[v.ids[n.name]] {
			names = append(names, n.name)
		}
	}
	return names
}
