package accountarchive

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// Federation is what the service needs of services/federation.
type Federation interface {
	On(ctx context.Context) bool
	// Base returns https:// and the community's domain.
	Base() string
	// Accounts returns the ids of the accounts at some addresses, even with an error. It asks their
	// servers for those that are not stored, for at most wait.
	Accounts(ctx context.Context, addresses []string, wait time.Duration) (map[string]string, error)
	// Posts is like Accounts, for the posts at some URLs.
	Posts(ctx context.Context, urls []string, wait time.Duration) map[string]string
	PostURI(id string) string
}

// Limits on the accounts and posts that an import asks other servers for. Those that are found are stored, so
// repeating the import continues with the rest.
const (
	maxLookups    = 20_000
	lookupsAtOnce = 32
	lookupWait    = 6 * time.Second
)

// personOf returns an account as a file names it.
func personOf(u social.User) person {
	p := person{ID: u.ID, Username: u.Username}
	if u.Origin != nil {
		p.URI = u.Origin.URI
	}
	return p
}

// domain returns the community's domain, or "" unless it federates.
func (s *Service) domain(ctx context.Context) string {
	if s.Federation == nil || !s.Federation.On(ctx) {
		return ""
	}
	return strings.TrimPrefix(s.Federation.Base(), "https://")
}

func (s *Service) isFederating(ctx context.Context) bool { return s.domain(ctx) != "" }

// hosts returns the hosts of members' addresses, the preferred one first.
func (s *Service) hosts(ctx context.Context) []string {
	hosts := []string{s.domain(ctx)}
	if s.Hosts != nil {
		hosts = append(hosts, s.Hosts()...)
	}
	return slices.DeleteFunc(hosts, func(host string) bool { return host == "" })
}

// withAddress gives a member of the community that an export comes from their address there.
func (im *importer) withAddress(p person) person {
	if im.origin != "" && !strings.Contains(p.Username, "@") {
		p.address = p.Username + "@" + im.origin
	}
	return p
}

// findRemote fills in the missing ids of people with an address on another server, if the community federates.
// An id stays "" if that server has no such account, or does not answer.
func (im *importer) findRemote(ctx context.Context, people []person, ids []string) {
	if !im.federates {
		return
	}
	own, addresses := im.hosts(ctx), map[int]string{}
	for i, p := range people {
		address, ok := text.SpelledAddress(p.name())
		if _, isMember := text.LocalName(address, own...); ok && !isMember && ids[i] == "" {
			addresses[i] = address
		}
	}
	all, found := slices.Compact(slices.Sorted(maps.Values(addresses))), map[string]string{}
	find := func(some []string, wait time.Duration) {
		more, _ := im.Federation.Accounts(ctx, some, wait) // the others are reported as skipped
		maps.Copy(found, more)
	}
	find(all, 0)
	unknown := slices.DeleteFunc(all, func(address string) bool { return found[address] != "" })
	unknown = unknown[:min(len(unknown), maxLookups-im.lookups)]
	im.lookups += len(unknown)
	for some := range slices.Chunk(unknown, lookupsAtOnce) {
		find(some, lookupWait)
	}
	for i, address := range addresses {
		ids[i] = found[address]
	}
}

// findPosts returns the ids of the posts at some URLs. It is "" for one that is not found.
func (im *importer) findPosts(ctx context.Context, urls []string) map[string]string {
	found := map[string]string{}
	if im.Federation == nil || len(urls) == 0 || !im.Federation.On(ctx) {
		return found
	}
	urls = slices.Compact(slices.Sorted(slices.Values(urls)))
	urls = urls[:min(len(urls), maxLookups-im.lookups)]
	im.lookups += len(urls)
	for some := range slices.Chunk(urls, lookupsAtOnce) {
		maps.Copy(found, im.Federation.Posts(ctx, some, lookupWait))
	}
	return found
}

// postURL is the URL of a post in a file.
type postURL string

func (u postURL) name() string { return string(u) }

// bookmark queues the bookmark of the post at a URL.
func (im *importer) bookmark(ctx context.Context, url string) error {
	if queueItem(im, &im.pendingBookmarks, postURL(url)) {
		return im.flushBookmarks(ctx)
	}
	return nil
}

func (im *importer) flushBookmarks(ctx context.Context) (err error) {
	urls := make([]string, len(im.pendingBookmarks.items))
	for i, url := range im.pendingBookmarks.items {
		urls[i] = url.name()
	}
	ids, reasons := im.findPosts(ctx, urls), make([]string, len(urls))
	for i, url := range urls {
		if reasons[i] = social.SkipNoSuchPost; ids[url] == "" {
			continue
		}
		if reasons[i], err = skipReason(im.Posts.ImportMark(ctx, social.MarkBookmark, im.who, ids[url]), social.SkipNoSuchPost); err != nil {
			return err
		}
	}
	finishBatch(im, &im.pendingBookmarks, typeBookmark, reasons, &im.done.Bookmarks)
	return nil
}
