package previews

import (
	"cmp"
	"context"
	"io"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode"

	"golang.org/x/net/html"
	"golang.org/x/net/html/atom"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// maxVerified is the number of a profile's links that are checked.
const maxVerified = 8

// VerifyTime is the longest that VerifyLinks takes.
const VerifyTime = (maxVerified + 2) * maxTime

// VerifyLinks handles schema.LinksChanged: it marks the links of a profile whose pages link back with rel=me. A page that
// cannot be read keeps its mark. Other servers' profiles cause requests only while previews are on.
func (s *Service) VerifyLinks(ctx context.Context, t schema.Timer) error {
	rows, err := consistency.GetConfirmed(ctx, s.Rows, schema.User(t.Subject))
	if err != nil || !rows[0].Exists() || social.IsRemote(t.Subject) && !s.isOn() {
		return err
	}
	u, err := schema.DecodeUser(t.Subject, rows[0])
	if err != nil {
		return err
	}
	site := strings.TrimSuffix(s.PublicURL, "/")
	profile := []string{site + "/@" + u.Username, site + "/users/" + u.Username}
	if u.Origin != nil {
		profile = []string{u.Origin.URL, u.Origin.URI}
	}
	var verified []social.VerifiedLink
	links := u.Links()
	for _, link := range links[:min(len(links), maxVerified)] {
		since := u.VerifiedAt(link)
		if found, err := s.linksBack(ctx, link, profile); found || err != nil && since != nil {
			verified = append(verified, social.VerifiedLink{URL: link, VerifiedAt: *cmp.Or(since, new(s.Now().UTC().Truncate(time.Second)))})
		}
	}
	field := schema.VerifiedLinks(verified)
	if string(field.Value) == schema.TextOf(rows[0], field.ID) {
		return nil
	}
	return s.write(ctx, schema.Set(schema.User(u.ID), field))
}

func (s *Service) linksBack(ctx context.Context, link string, profile []string) (bool, error) {
	// Such addresses can pass for those of other pages.
	page, err := url.Parse(link)
	if err != nil || page.User != nil || strings.Contains(page.Path, "/..") || strings.ContainsFunc(page.Host, func(r rune) bool { return r > unicode.MaxASCII }) {
		return false, err
	}
	ctx, cancel := context.WithTimeout(ctx, maxTime)
	defer cancel()
	contentType, content, err := s.Web.Get(ctx, link)
	if err != nil {
		return false, err
	}
	defer content.Close()
	if !strings.Contains(strings.ToLower(contentType), "html") {
		return false, nil
	}
	z := html.NewTokenizer(io.LimitReader(content, maxPage))
	for z.Next() != html.ErrorToken {
		if to := ownLink(z.Token()); to != "" && slices.ContainsFunc(profile, func(own string) bool { return strings.EqualFold(to, own) }) {
			return true, nil
		}
	}
	return false, ctx.Err()
}

// ownLink returns the target of a link with rel=me, and "" for any other token.
func ownLink(t html.Token) string {
	if t.DataAtom != atom.A && t.DataAtom != atom.Link {
		return ""
	}
	of := map[string]string{}
	for _, a := range t.Attr {
		of[a.Key] = a.Val
	}
	if !slices.Contains(strings.Fields(strings.ToLower(of["rel"])), "me") {
		return ""
	}
	return strings.Replace(strings.TrimSuffix(strings.TrimSpace(of["href"]), "/"), "/%40", "/@", 1)
}
