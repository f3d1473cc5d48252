package previews_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"

	"grapevine/services/content/previews"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

// site runs a Service and its deliveries on one store, in virtual time.
type site struct {
	*previews.Service
	t    *testing.T
	rows *servicetest.Store
}

func simulate(t *testing.T, w previews.Web, test func(*site)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &site{t: t, rows: servicetest.New(nil)}
		links := previews.Links{PublicURL: "https://social.example", Now: time.Now}
		s.Service = &previews.Service{Links: links, Rows: s.rows, Posts: s, Web: w}
		dispatcher := delivery.New(delivery.Config{
			Log: s.rows, Rows: s.rows, PartitionOf: servicetest.PartitionOf, Now: time.Now, Logger: slog.New(slog.DiscardHandler),
			Leads: func(store.Partition) bool { return true }, Partitions: func() int { return servicetest.Partitions },
			Index: func(r store.IndexRange, _ []store.Partition) ([]store.Entry, error) {
				entries, _, err := s.rows.ScanIndex(t.Context(), r)
				return entries, err
			},
		}, s.Kind())
		go dispatcher.Run(t.Context())
		test(s)
	})
}

// post writes a post, public by default, and returns its id.
func (s *site) post(p social.Post) string {
	s.t.Helper()
	p.Visibility = cmp.Or(p.Visibility, social.Public)
	id := social.NewID(1, time.Now())
	m := store.Mutation{Key: schema.Post(id), Op: store.Put, Value: schema.EncodePost(p), Fields: []store.FieldValue{schema.Text(schema.FieldRepostOf, p.RepostOf)}}
	if _, err := s.rows.Write(s.t.Context(), store.Write{Mutations: []store.Mutation{m}}); err != nil {
		s.t.Fatal(err)
	}
	return id
}

// View implements previews.Posts. Only ada sees posts.
func (s *site) View(ctx context.Context, viewer social.Identity, id string) (*social.Post, error) {
	row, err := s.rows.Get(ctx, schema.Post(id))
	if err != nil || viewer.User != "ada" {
		return nil, social.Errorf(social.NotFound, "there is no post %s", id)
	}
	p, err := schema.DecodePost(id, row)
	if err == nil && p.RepostOf != "" {
		p.Reposted, err = s.View(ctx, viewer, p.RepostOf)
	}
	return &p, err
}

// preview returns the preview of a new public post.
func (s *site) preview(text string) (social.Preview, error) {
	return s.Of(s.t.Context(), ada, s.post(social.Post{Text: text}))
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
		simulate(t, &web{kind: c.kind, text: c.text}, func(s *site) {
			if got, err := s.preview("see " + url + "."); err != nil || got != c.want {
				s.t.Errorf("%s: got %+v, %v", name, got, err)
			}
		})
	}
}

func TestMissingPreviewReportsTheReason(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		post, who string
		web       previews.Web
		want      string
	}{
		{"plain", "ada", &web{}, "the post has no link"},
		{"link", "eve", &web{}, "there is no post"},
		{"link", "ada", &web{kind: "image/png", text: "x"}, "it is not an HTML page"},
		{"link", "ada", &web{kind: "text/html"}, "it is not an HTML page"},
		{"repost", "ada", &web{kind: "text/html", text: "<p>hello"}, "the page has no title"},
		{"link", "ada", &web{wrong: errors.New("the website answered 500")}, "the website answered 500"},
		{"link", "ada", nil, "link previews are disabled; the operator can enable them with --link-previews"},
	} {
		simulate(t, c.web, func(s *site) {
			posts := map[string]string{"plain": s.post(social.Post{Text: "no link, http:// alone"}), "link": s.post(social.Post{Text: "https://example.org/"})}
			posts["repost"] = s.post(social.Post{RepostOf: posts["link"]})
			p, err := s.Of(s.t.Context(), social.Identity{User: c.who}, posts[c.post])
			if err != nil && (social.KindOf(err) != social.NotFound || !strings.Contains(err.Error(), c.want)) ||
				err == nil && p != (social.Preview{URL: "https://example.org/", Missing: c.want}) {
				s.t.Errorf("%s gives %+v, %v, want %s", c.post, p, err, c.want)
			}
		})
	}
}

func TestPageIsCachedForADayAndFailureBriefly(t *testing.T) {
	t.Parallel()
	good, bad := &web{kind: "text/html", text: "<title>a</title>"}, &web{wrong: errors.New("no")}
	for _, c := range []struct {
		web   *web
		after time.Duration
		want  int32
	}{{good, 0, 1}, {good, 23 * time.Hour, 1}, {good, 25 * time.Hour, 2}, {bad, 0, 1}, {bad, 5 * time.Minute, 1}, {bad, 11 * time.Minute, 2}} {
		c.web.asked.Store(0)
		simulate(t, c.web, func(s *site) {
			_, _ = s.preview("https://example.org/") // the result is tested above
			synctest.Wait()
			s.Now = func() time.Time { return time.Now().Add(c.after) }
			_, _ = s.preview("again https://example.org/")
		})
		if got := c.web.asked.Load(); got != c.want {
			t.Errorf("asked %d times within %v, want %d", got, c.after, c.want)
		}
	}
}

func TestPrivatePostsUseTheCacheButLeaveNothingInIt(t *testing.T) {
	t.Parallel()
	w := &web{kind: "text/html", text: "<title>a</title>"}
	simulate(t, w, func(s *site) {
		for _, c := range []struct {
			visibility social.Visibility
			asked      int32
		}{{social.Direct, 1}, {social.Followers, 2}, {social.Public, 3}, {social.Direct, 3}} {
			p, err := s.Of(s.t.Context(), ada, s.post(social.Post{Text: "https://example.org/", Visibility: c.visibility}))
			if n := w.asked.Load(); err != nil || p.Title != "a" || n != c.asked {
				s.t.Errorf("%s: got %+v, %v after %d requests, want %d", c.visibility, p, err, n, c.asked)
			}
		}
	})
}

func TestCardIsForTheFirstLinkWithASchemeToAnotherSite(t *testing.T) {
	t.Parallel()
	simulate(t, &web{kind: "text/html", text: "<title>a</title>"}, func(s *site) {
		for text, want := range map[string]string{
			"https://a.example/ https://b.example/":           "https://a.example/",
			"example.org or https://b.example/":               "https://b.example/",
			"https://SOCIAL.example/@ada https://b.example/":  "https://b.example/",
			"example.org or https://social.example/@ada":      "",
			"https://a.example/" + strings.Repeat("a", 2<<10): "",
		} {
			id := s.post(social.Post{Text: text})
			before, _ := s.View(s.t.Context(), ada, id)
			p, err := s.Of(s.t.Context(), ada, id)
			after, _ := s.View(s.t.Context(), ada, id)
			if err != nil || p.Title != "a" || s.Wanted(*before) != want || cmp.Or(after.Card, &social.Preview{}).URL != want || s.Wanted(*after) != "" {
				s.t.Errorf("%.60s: wanted %q, got the card %+v, %v", text, s.Wanted(*before), after.Card, err)
			}
		}
	})
}

func TestConcurrentRequestsShareOneFetchEvenIfFirstCancels(t *testing.T) {
	t.Parallel()
	w := &web{kind: "text/html", text: "<title>a</title>"}
	simulate(t, w, func(s *site) {
		w.wait = make(chan struct{})
		first, leave := context.WithCancel(s.t.Context())
		var all sync.WaitGroup
		all.Go(func() { _, _ = s.Of(first, ada, s.post(social.Post{Text: "https://example.org/"})) })
		time.Sleep(2 * time.Second) // virtual time: the fetch has begun
		leave()
		for range 20 {
			all.Go(func() {
				if p, err := s.preview("https://example.org/"); err != nil || p.Title != "a" {
					s.t.Errorf("got %+v, %v", p, err)
				}
			})
		}
		synctest.Wait()
		close(w.wait)
		all.Wait()
		if n, left := w.asked.Load(), s.rows.Keys(schema.FamilyPreviewRequest); n != 1 || len(left) > 0 {
			s.t.Errorf("the website was asked %d times, and %v are left", n, left)
		}
	})
}

func TestConcurrentFetchesAreLimited(t *testing.T) {
	t.Parallel()
	const most = 32
	w := &web{kind: "text/html", text: "<title>a</title>"}
	simulate(t, w, func(s *site) {
		w.wait = make(chan struct{})
		var all sync.WaitGroup
		for i := range most + 1 {
			all.Go(func() {
				if p, err := s.preview(fmt.Sprintf("https://site%d.example/", i)); err != nil || p.Title != "a" {
					s.t.Errorf("got %+v, %v", p, err)
				}
			})
		}
		time.Sleep(2 * time.Second) // virtual time
		if n := w.asked.Load(); n != most {
			s.t.Errorf("%d pages are fetched at once", n)
		}
		close(w.wait)
		all.Wait()
	})
}

func TestPreviewThatArrivesDuringAFetchStays(t *testing.T) {
	t.Parallel()
	const link = "https://example.org/a"
	w := &web{kind: "text/html", text: "<title>second</title>"}
	simulate(t, w, func(s *site) {
		w.wait = make(chan struct{})
		write := func(m store.Mutation) {
			if _, err := s.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{m}}); err != nil {
				s.t.Fatal(err)
			}
		}
		id := s.post(social.Post{Text: link})
		write(schema.RequestPreview(link, id))
		for w.asked.Load() == 0 {
			time.Sleep(time.Millisecond)
		}
		first := schema.FetchedPreview{Preview: social.Preview{URL: link, Title: "first"}, At: time.Now(), IsCard: true}
		write(schema.Set(schema.Post(id), store.FieldValue{ID: schema.FieldPreview, Value: schema.Document(first)}))
		close(w.wait)
		synctest.Wait()
		if got, err := s.Of(s.t.Context(), ada, id); err != nil || got.Title != "first" {
			s.t.Errorf("got %+v, %v", got, err)
		}
	})
}
