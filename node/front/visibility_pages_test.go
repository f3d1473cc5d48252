package front_test

import (
	"net/http"
	"regexp"
	"slices"
	"strings"

	"grapevine/testnet/simcluster"
)

// anyHue is the colour of an avatar, which follows from the account's random id.
var anyHue = regexp.MustCompile(`hue\d`)

// recordPages records every public page and feed of the world, and checks that they have the posts that
// the API gives a visitor.
func (v *viewing) recordPages() {
	op := &apiOperation{ID: "pages", method: "GET"}
	get := func(path string) (status int, body string) {
		w := v.ask(op, path, request{path: path})
		last := &v.replies[len(v.replies)-1]
		last.said = anyHue.ReplaceAllString(last.said, "hue")
		return w.Code, w.Body.String()
	}
	lists := map[string]func(*worldPost) bool{}
	for _, tag := range []string{"grape", "hush", "late"} {
		tagged := func(n *worldPost) bool { return n.public() && strings.Contains(n.text, "#"+tag) }
		lists["/tags/"+tag], lists["/tags/"+tag+".rss"] = tagged, tagged
		lists["/@ada/tagged/"+tag] = func(n *worldPost) bool { return n.by == "ada" && tagged(n) }
	}
	for _, name := range append([]string{banned}, people...) {
		lists["/@"+name+"/with_replies.rss"] = func(n *worldPost) bool { return n.by == name }
		lists["/@"+name+"/with_replies"] = func(n *worldPost) bool {
			return n.by == name || slices.ContainsFunc(v.notes, func(o *worldPost) bool { return o.by == name && o.repostOf == n.name && v.shows(o, simcluster.Visitor) })
		}
		for _, tab := range []string{"", ".rss", "/media"} {
			get("/@" + name + tab)
		}
	}
	for path, contains := range lists {
		_, body := get(path)
		for _, n := range v.notes {
			if want := v.shows(n, simcluster.Visitor) && contains(n); n.repostOf == "" && want != strings.Contains(body, " "+markOf(n.name)) {
				v.report(op.ID, "%s shows %s: %t, want %t", path, n.name, !want, want)
			}
		}
	}
	for _, n := range v.notes {
		path := "/@" + n.by + "/" + v.ids[n.name]
		status, body := get(path)
		if shown := v.shows(n, simcluster.Visitor); shown == (status == http.StatusNotFound) || shown && n.repostOf == "" && !strings.Contains(body, markOf(n.name)) {
			v.report(op.ID, "the page of %s: %d %s", n.name, status, body)
		}
		for _, other := range []string{path + "/history", path + "?offset=1", "/@somebody/" + v.ids[n.name], "/@" + n.by + "?max_id=" + v.ids[n.name]} {
			get(other)
		}
	}
}
