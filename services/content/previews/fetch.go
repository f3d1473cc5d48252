package previews

import (
	"context"
	"io"
	"net/url"
	"time"

	"grapevine/services/social"
)

const (
	maxTime  = 6 * time.Second // for a page, and again for its image
	maxPage  = 1 << 20         // bytes read of a page
	maxImage = 8 << 20         // bytes read of an image
)

// fetch returns the preview of a page, or the reason why there is none. Its image is an upload of owner.
func (s *Service) fetch(ctx context.Context, link, owner string) social.Preview {
	p, image, err := s.fetchPage(ctx, link)
	if err != nil {
		return social.Preview{URL: link, Missing: err.Error()}
	}
	if p.URL = link; p.Site == "" {
		p.Site = hostOf(link)
	}
	if page, err := url.Parse(link); err == nil && image != "" {
		if u, err := page.Parse(image); err == nil && (u.Scheme == "http" || u.Scheme == "https") {
			p.Image = s.fetchImage(ctx, u.String(), owner)
		}
	}
	return p
}

func (s *Service) fetchPage(ctx context.Context, link string) (p social.Preview, image string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, maxTime)
	defer cancel()
	contentType, content, err := s.Web.Get(ctx, link)
	if err != nil {
		return p, "", err
	}
	defer content.Close()
	return read(io.LimitReader(content, maxPage), contentType)
}

// fetchImage returns nil for any failure: a card is useful without its image.
func (s *Service) fetchImage(ctx context.Context, address, owner string) *social.Media {
	download, cancel := context.WithTimeout(ctx, maxTime)
	defer cancel()
	_, content, err := s.Web.Get(download, address)
	if err != nil {
		return nil
	}
	defer content.Close()
	m, err := s.Media.UploadCardPicture(ctx, owner, io.LimitReader(content, maxImage))
	if err != nil {
		return nil
	}
	return &m
}
