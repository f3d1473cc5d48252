package activitypub_test

import (
	"testing"

	"grapevine/services/federation/activitypub"
)

func TestAPageNamesItsObjectInAHeaderOrAnElement(t *testing.T) {
	t.Parallel()
	const want = "https://a.example/users/1"
	for _, c := range []struct{ header, contentType, page, want string }{
		{header: `<https://a.example/a,b>; rel="lrdd"; title="a, b", <` + want + `>; rel="alternate"; type="application/activity+json"`, want: want},
		{header: `</users/1>;type="application/ld+json; profile=\"https://www.w3.org/ns/activitystreams\"";rel=alternate`, want: want},
		{header: `<` + want + `>; rel="alternate"; type="application/rss+xml", <` + want + `>; rel="me"; type="application/activity+json"`},
		{contentType: "text/html; charset=utf-8", page: `<link rel=icon href=/i><LINK href="/users/1" REL="me Alternate" type='application/activity+json'/>`, want: want},
		{contentType: "text/html", page: `<!-- <link rel=alternate type="application/activity+json" href=/users/1> -->`},
		{contentType: "text/html", page: `<link rel=alternate type="application/activity+json" href="http://a.example/users/1">`},
		{contentType: "text/plain", page: `<link rel=alternate type="application/activity+json" href=/users/1>`},
	} {
		if got := activitypub.Alternate("https://a.example/@ada", c.header, c.contentType, []byte(c.page)); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
