package takeout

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
}

// Limits on the accounts that an import asks other servers for. Those that are found are stored, so
// repeating the import continues with the rest.
const (
	maxLookups    = 2000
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

// findRemote replaces the ids of people with an address on another server, if the community federates.
// A member with the same name is somebody else then. The id is "" if that server has no such account, or
// does not answer.
func (im *importer) findRemote(ctx context.Context, people []person, ids []string) {
	if im.Federation == nil || !im.Federation.On(ctx) {
		return
	}
	own, addresses := strings.TrimPrefix(im.Federation.Base(), "https://"), map[int]string{}
	for i, p := range people {
		address, ok := text.Address(p.name())
		if _, isMember := text.LocalName(address, own); ok && !isMember {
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
