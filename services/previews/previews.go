// Package previews creates previews of the links in posts. A node fetches a page only for a user
// who can see a post with the link, so nobody can make it fetch a URL secretly. The result is
// cached for later viewers.
package previews

import (
	"context"
	"io"
	"time"

	"github.com/maypok86/otter/v2"

	"grapevine/services/platform/text"
	"grapevine/services/social"
)

const (
	cacheTTL      = 24 * time.Hour
	errorTTL      = 10 * time.Minute // for pages that could not be read
	maxCacheBytes = 4 << 20          // bytes of all previews
	maxTime       = 6 * time.Second  // for one page
	maxPage       = 1 << 20          // bytes read per page
	maxFetches    = 16               // pages fetched concurrently
)

// Posts returns posts to viewers who may see them.
type Posts interface {
	// View returns a post as the viewer sees it, or NotFound.
	View(ctx context.Context, viewer social.Identity, id string) (*social.Post, error)
}

// Web fetches pages from other websites.
type Web interface {
	// Get returns a page's content type and its content, which the caller must close. Error
	// messages must be safe to show to any user.
	Get(ctx context.Context, url string) (contentType string, content io.ReadCloser, err error)
}

// Service creates previews. It is safe for concurrent use.
type Service struct {
	posts Posts
	web   Web
	asked chan struct{}
	pages *otter.Cache[string, social.Preview]
}

// New returns a Service. If web is nil, there are no previews.
func New(posts Posts, web Web, now func() time.Time) (*Service, error) {
	pages, err := otter.New(&otter.Options[string, social.Preview]{
		MaximumWeight: maxCacheBytes,
		Weigher: func(url string, p social.Preview) uint32 {
			return uint32(100 + 2*len(url) + len(p.Title) + len(p.Description) + len(p.Site) + len(p.Missing))
		},
		ExpiryCalculator: otter.ExpiryWritingFunc(func(e otter.Entry[string, social.Preview]) time.Duration {
			if e.Value.Missing != "" {
				return errorTTL
			}
			return cacheTTL
		}),
		Clock:    clock(now),
		Executor: func(fn func()) { fn() }, // start no background goroutines
	})
	return &Service{posts: posts, web: web, asked: make(chan struct{}, maxFetches), pages: pages}, err
}

// clock provides the time to the cache. It does not tick, so the cache needs no goroutine: expired
// entries are removed when they are looked up or evicted.
type clock func() time.Time

func (c clock) NowNano() int64                      { return c().UnixNano() }
func (c clock) Tick(time.Duration) <-chan time.Time { return nil }

// Of returns the preview of the first link in a post, or of the original of a repost. It
// fails with NotFound if the viewer may not see the post or it has no link, and with
// Overloaded if too many pages are being read.
func (s *Service) Of(ctx context.Context, viewer social.Identity, id string) (social.Preview, error) {
	none := social.Preview{}
	post, err := s.posts.View(ctx, viewer, id)
	if err != nil {
		return none, err
	}
	if post.Reposted != nil {
		post = post.Reposted
	}
	url := firstLink(post.Text)
	if url == "" {
		return none, social.Errorf(social.NotFound, "the post has no link")
	}
	if s.web == nil {
		return social.Preview{URL: url, Missing: "link previews are disabled; the operator can enable them with --link-previews"}, nil
	}
	return s.pages.Get(ctx, url, otter.LoaderFunc[string, social.Preview](s.load))
}

// load fetches a page. It continues if the first requester cancels, since others may be waiting.
func (s *Service) load(ctx context.Context, url string) (social.Preview, error) {
	select {
	case s.asked <- struct{}{}:
		defer func() { <-s.asked }()
	default:
		return social.Preview{}, social.Errorf(social.Overloaded, "this node is fetching too many pages; try again shortly")
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), maxTime)
	defer cancel()
	contentType, content, err := s.web.Get(ctx, url)
	if err != nil {
		return social.Preview{URL: url, Missing: err.Error()}, nil
	}
	defer content.Close()
	p, err := read(io.LimitReader(content, maxPage), contentType)
	if err != nil {
		return social.Preview{URL: url, Missing: err.Error()}, nil
	}
	p.URL = url
	if p.Site == "" {
		p.Site = hostOf(url)
	}
	return p, nil
}

// firstLink returns the URL of the first link in a text, or "".
func firstLink(s string) string {
	for _, e := range text.Entities(s) {
		if e.Type == text.Link {
			return e.URL
		}
	}
	return ""
}
