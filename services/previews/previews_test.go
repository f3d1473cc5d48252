package previews_test

import (
	"context"
	"errors"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"

	"grapevine/services/previews"
	"grapevine/services/social"
)

// fakePosts has posts by id. Only ada sees them.
type fakePosts map[string]social.Post

func (s fakePosts) View(_ context.Context, viewer social.Identity, id string) (*social.Post, error) {
	p, ok := s[id]
	if !ok || viewer.User != "ada" {
		return nil, social.Errorf(social.NotFound, "there is no post %s", id)
	}
	return &p, nil
}

// web returns a page and counts the requests.
type web struct {
	kind, text string
	wrong      error
	asked      atomic.Int32
	wait       chan struct{}
}

func (w *web) Get(ctx context.Context, _ string) (string, io.ReadCloser, error) {
	w.asked.Add(1)
	if w.wait != nil {
		select {
		case <-w.wait:
		case <-ctx.Done():
			return "", nil, ctx.Err()
		}
	}
	return w.kind, io.NopCloser(strings.NewReader(w.text)), w.wrong
}

var ada = social.Identity{User: "ada"}

func service(t *testing.T, posts fakePosts, w previews.Web, now func() time.Time) *previews.Service {
	t.Helper()
	s, err := previews.New(posts, w, now)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestPreviewUsesPageMetadata(t *testing.T) {
	t.Parallel()
	latin, err := charmap.Windows1252.NewEncoder().String(`<meta charset=windows-1252><title>Größe – café</title>`)
	if err != nil {
		t.Fatal(err)
	}
	japan, err := japanese.ShiftJIS.NewEncoder().String(`<title>葡萄</title>`)
	if err != nil {
		t.Fatal(err)
	}
	const url = "https://www.example.org/a"
	late := "<script>" + strings.Repeat(" ", 5000) + "</script>"
	for name, c := range map[string]struct {
		kind, text string
		want       social.Preview
	}{
		"only a title":            {"text/html", "<title>\n Grapes &amp; more\n</title>", social.Preview{Title: "Grapes & more"}},
		"Open Graph comes first":  {"text/html", `<title>a</title><meta name="twitter:title" content="b"><META PROPERTY="og:title" CONTENT="c"><meta property=og:description content=d><meta property="og:site_name" content=e>`, social.Preview{Title: "c", Description: "d", Site: "e"}},
		"then Twitter's":          {"text/html", `<title>a</title><meta name=description content=x><meta name="twitter:title" content="b"><meta name="twitter:description" content="d">`, social.Preview{Title: "b", Description: "d"}},
		"markup is text":          {"text/html", `<title><b>bold</b></title><meta name=description content="&lt;script&gt;alert(1)&lt;/script&gt;">`, social.Preview{Title: "<b>bold</b>", Description: "<script>alert(1)</script>"}},
		"the body says nothing":   {"text/html", `<title>a</title><body><meta property="og:title" content="by a reader"><svg><title>b</title></svg>`, social.Preview{Title: "a"}},
		"a charset in the page":   {"text/html", latin, social.Preview{Title: "Größe – café"}},
		"a charset in the header": {"text/html; charset=Shift_JIS", japan, social.Preview{Title: "葡萄"}},
		"a late charset":          {"text/html", late + `<meta charset="UTF-8"><title>Größe</title>`, social.Preview{Title: "Größe"}},
		"one after the title":     {"text/html", late + japan + `<meta http-equiv=Content-Type content="text/html; charset=shift_jis">`, social.Preview{Title: "葡萄"}},
		"UTF-8 that is not named": {"text/html", late + `<title>Größe</title>`, social.Preview{Title: "Größe"}},
		"Latin that is not named": {"text/html", late + "<title>Gr\xf6&szlig;e</title>", social.Preview{Title: "Größe"}},
		"a long title is cut":     {"text/html", "<title>" + strings.Repeat("ü", 300) + "</title>", social.Preview{Title: strings.Repeat("ü", 199) + "…"}},
		"XHTML":                   {"application/xhtml+xml; charset=utf-8", `<?xml version="1.0"?><html><head><title>x</title></head></html>`, social.Preview{Title: "x"}},
	} {
		c.want.URL = url
		if c.want.Site == "" {
			c.want.Site = "example.org"
		}
		got, err := service(t, fakePosts{"p": {Text: "see " + url + "."}}, &web{kind: c.kind, text: c.text}, time.Now).Of(t.Context(), ada, "p")
		if err != nil || got != c.want {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
}

func TestMissingPreviewReportsTheReason(t *testing.T) {
	t.Parallel()
	posts := fakePosts{"plain": {Text: "no link, http:// alone"}, "link": {Text: "https://example.org/"}, "repost": {Reposted: &social.Post{Text: "https://example.org/"}}}
	for _, c := range []struct {
		post, who string
		web       previews.Web
		want      string
	}{
		{"plain", "ada", &web{}, "the post has no link"},
		{"link", "eve", &web{}, "there is no post link"},
		{"link", "ada", &web{kind: "image/png", text: "x"}, "it is not an HTML page"},
		{"link", "ada", &web{kind: "text/html"}, "it is not an HTML page"},
		{"repost", "ada", &web{kind: "text/html", text: "<p>hello"}, "the page has no title"},
		{"link", "ada", &web{wrong: errors.New("the website answered 500")}, "the website answered 500"},
		{"link", "ada", nil, "link previews are disabled; the operator can enable them with --link-previews"},
	} {
		p, err := service(t, posts, c.web, time.Now).Of(t.Context(), social.Identity{User: c.who}, c.post)
		if err != nil && (social.KindOf(err) != social.NotFound || !strings.Contains(err.Error(), c.want)) ||
			err == nil && p != (social.Preview{URL: "https://example.org/", Missing: c.want}) {
			t.Errorf("%s gives %+v, %v, want %s", c.post, p, err, c.want)
		}
	}
}

func TestPageIsCachedForADayAndFailureBriefly(t *testing.T) {
	t.Parallel()
	now := time.Unix(1e9, 0)
	good, bad := &web{kind: "text/html", text: "<title>a</title>"}, &web{wrong: errors.New("no")}
	for _, c := range []struct {
		web   *web
		after time.Duration
		want  int32
	}{{good, 0, 1}, {good, 23 * time.Hour, 1}, {good, 25 * time.Hour, 2}, {bad, 0, 1}, {bad, 5 * time.Minute, 1}, {bad, 11 * time.Minute, 2}} {
		c.web.asked.Store(0)
		at := now
		s := service(t, fakePosts{"p": {Text: "https://example.org/"}, "q": {Text: "again https://example.org/"}}, c.web, func() time.Time { return at })
		_, _ = s.Of(t.Context(), ada, "p") // the result is tested above
		at = now.Add(c.after)
		_, _ = s.Of(t.Context(), ada, "q")
		if got := c.web.asked.Load(); got != c.want {
			t.Errorf("asked %d times within %v, want %d", got, c.after, c.want)
		}
	}
}

func TestConcurrentRequestsShareOneFetchEvenIfFirstCancels(t *testing.T) {
	t.Parallel()
	w := &web{kind: "text/html", text: "<title>a</title>", wait: make(chan struct{})}
	s := service(t, fakePosts{"p": {Text: "https://example.org/"}}, w, time.Now)
	first, leave := context.WithCancel(t.Context())
	var all sync.WaitGroup
	ask := func(ctx context.Context) {
		all.Go(func() {
			if p, err := s.Of(ctx, ada, "p"); err != nil || p.Title != "a" {
				t.Errorf("got %+v, %v", p, err)
			}
		})
	}
	ask(first)
	for w.asked.Load() == 0 {
		time.Sleep(time.Millisecond)
	}
	leave()
	for range 20 {
		ask(t.Context())
	}
	close(w.wait)
	all.Wait()
	if n := w.asked.Load(); n != 1 {
		t.Errorf("the website was asked %d times", n)
	}
}

func TestConcurrentFetchesAreLimited(t *testing.T) {
	t.Parallel()
	const most = 16
	w := &web{kind: "text/html", text: "<title>a</title>", wait: make(chan struct{})}
	posts := fakePosts{}
	for i := range most + 1 {
		posts[string(rune('a'+i))] = social.Post{Text: "https://example.org/" + string(rune('a'+i))}
	}
	s := service(t, posts, w, time.Now)
	var all sync.WaitGroup
	for i := range most {
		all.Go(func() {
			if _, err := s.Of(t.Context(), ada, string(rune('a'+i))); err != nil {
				t.Error(err)
			}
		})
	}
	for w.asked.Load() < most {
		time.Sleep(time.Millisecond)
	}
	last := string(rune('a' + most))
	if _, err := s.Of(t.Context(), ada, last); social.KindOf(err) != social.Overloaded {
		t.Errorf("one more gives %v", err)
	}
	close(w.wait)
	all.Wait()
	if _, err := s.Of(t.Context(), ada, last); err != nil {
		t.Errorf("afterwards: %v", err) // overload errors are not cached
	}
}
