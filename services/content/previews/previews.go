// Package previews fetches the pages that posts link to, and stores their previews in the posts' rows. It also verifies the links of profiles.
//
// Fan-out writes a request into the slot of the link. Outbound delivery runs the requests for a link
// one at a time, on the leader of that slot: the first fetches the page, and the others find it in
// the cache. Each post gets its own copy of the image, which is deleted with it.
//
// Only posts that anyone may read fill the cache. Otherwise a card that is older than its post would
// reveal that someone has sent the link in private.
package previews

import (
	"context"
	"fmt"
	"io"
	"net/url"
	"strings"
	"time"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	cacheTTL = 24 * time.Hour
	errorTTL = 10 * time.Minute // for pages that could not be read
	// maxPostAge keeps a restore or a repair, which derive old posts again, from fetching all their links.
	maxPostAge = 24 * time.Hour
	maxWait    = maxTime + 2*time.Second // in Of
	pollEvery  = 100 * time.Millisecond
)

// Posts returns posts to viewers who may see them.
type Posts interface {
	// View returns a post as the viewer sees it, or NotFound.
	View(ctx context.Context, viewer social.Identity, id string) (*social.Post, error)
}

// Media is the part of services/content/media that stores the images of pages.
type Media interface {
	UploadCardPicture(ctx context.Context, owner string, r io.Reader) (social.Media, error)
	CopyCardPicture(ctx context.Context, owner, id string) (social.Media, error)
	Remember(ctx context.Context, post string, files ...string) ([]store.Mutation, error)
}

// Web fetches pages and images from other websites.
type Web interface {
	// Get returns a page's content type and its content, which the caller must close. Error
	// messages must be safe to show to any user.
	Get(ctx context.Context, url string) (contentType string, content io.ReadCloser, err error)
}

// Links decides which links are fetched.
type Links struct {
	// PublicURL is the cluster's address, if it is known. Links to it get no card.
	PublicURL string
	Now       func() time.Time
}

// Wanted returns the link for which a new or edited post needs a card, or "".
func (l Links) Wanted(p social.Post) string {
	written := p.CreatedAt
	if p.EditedAt != nil {
		written = *p.EditedAt
	}
	link, isCard := l.choose(p)
	if !isCard || p.Card != nil && p.Card.URL == link || l.Now().Sub(written) > maxPostAge {
		return ""
	}
	return link
}

// choose returns the link of a post's card or, if it gets none, its first link or "".
func (l Links) choose(p social.Post) (link string, isCard bool) {
	own, _ := url.Parse(l.PublicURL) // nil if it is invalid
	for _, link := range p.CardLinks() {
		if u, err := url.Parse(link); err == nil && (own == nil || !strings.EqualFold(u.Host, own.Host)) {
			return link, true
		}
	}
	for _, e := range p.Entities {
		if e.Type == social.EntityLink {
			return e.URL, false
		}
	}
	return "", false
}

// isFresh reports whether an outcome is about a link, and recent enough to be used for it.
func (l Links) isFresh(f schema.FetchedPreview, link string) bool {
	age := l.Now().Sub(f.At).Abs()
	return f.URL == link && (age < errorTTL || f.Missing == "" && age < cacheTTL)
}

// isFinal reports whether a post that has this outcome for a link needs no other.
func (l Links) isFinal(f schema.FetchedPreview, link string) bool {
	return f.URL == link && f.Missing == "" || l.isFresh(f, link)
}

// Service creates previews. It is safe for concurrent use.
type Service struct {
	// IsOff, if set, reports whether the operator has turned previews off.
	IsOff func() bool

	Links
	Rows  store.Rows
	Posts Posts
	Media Media
	Web   Web // nil means that there are no previews
}

// Of returns the card of a post, or of the original of a repost. If the post gets no card, it returns
// the preview of its first link. It requests a preview that the post lacks, and waits for it. It
// fails with NotFound if the viewer may not see the post or it has no link.
func (s *Service) Of(ctx context.Context, viewer social.Identity, id string) (social.Preview, error) {
	post, err := s.Posts.View(ctx, viewer, id)
	if err != nil {
		return social.Preview{}, err
	}
	if post.Reposted != nil {
		post = post.Reposted
	}
	switch link, _ := s.choose(*post); {
	case link == "":
		return social.Preview{}, errNoLink
	case post.Card != nil:
		return *post.Card, nil
	case !s.isOn():
		return social.Preview{URL: link, Missing: "link previews are disabled; the operator can enable them with --link-previews"}, nil
	}
	return s.await(ctx, post.ID)
}

func (s *Service) isOn() bool { return s.Web != nil && (s.IsOff == nil || !s.IsOff()) }

var errNoLink = social.Errorf(social.NotFound, "the post has no link")

// await returns the preview of a post, and first requests it if the post has none.
func (s *Service) await(ctx context.Context, id string) (social.Preview, error) {
	for waited := time.Duration(0); ; waited += pollEvery {
		p, stored, err := s.post(ctx, id)
		link, _ := s.choose(p)
		switch {
		case err != nil:
			return social.Preview{}, err
		case link == "":
			return social.Preview{}, errNoLink
		case s.isFinal(stored, link):
			return stored.Preview, nil
		case waited >= maxWait:
			return social.Preview{URL: link, Missing: "the page has not been fetched yet; try again later"}, nil
		case waited == 0:
			if err := s.write(ctx, schema.RequestPreview(link, p.ID)); err != nil {
				return social.Preview{}, err
			}
		}
		select {
		case <-time.After(pollEvery):
		case <-ctx.Done():
			return social.Preview{}, ctx.Err()
		}
	}
}

// post returns a post and its preview, both zero if it is gone. It asks all owners, since fan-out can
// write a request before a majority has the post.
func (s *Service) post(ctx context.Context, id string) (social.Post, schema.FetchedPreview, error) {
	rows, err := s.Rows.GetMany(consistency.Everyone(ctx), []store.Key{schema.Post(id)})
	if err != nil {
		return social.Post{}, schema.FetchedPreview{}, fmt.Errorf("read post %s: %w", id, err)
	}
	if !rows[0].Exists() {
		return social.Post{}, schema.FetchedPreview{}, nil
	}
	p, err := schema.DecodePost(id, rows[0])
	return p, schema.PreviewOf(rows[0]), err
}

func (s *Service) write(ctx context.Context, ms ...store.Mutation) error {
	if _, err := s.Rows.Write(ctx, store.Write{Mutations: ms}); err != nil {
		return fmt.Errorf("write %s: %w", ms[0].Key, err)
	}
	return nil
}
