package moderation

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"grapevine/services/social"
	"grapevine/store"
)

// This file has what admins can publish about other servers.

// peerList caches the domains of the known servers, since anybody can ask for their number.
type peerList struct {
	reading sync.Mutex
	expires time.Time
	domains atomic.Pointer[[]string]
}

// peers returns the known servers that are not blocked, sorted. The longer the list, the longer it is kept.
func (s *Service) peers(ctx context.Context) []string {
	f := s.Policy.KnownFederation()
	if !f.Mode.On() {
		return nil
	}
	if known := &s.known; known.reading.TryLock() {
		defer known.reading.Unlock()
		if time.Now().After(known.expires) {
			ctx, cancel := context.WithTimeout(store.WithRequest(ctx, &store.Request{}), 2*communityTimeout)
			defer cancel()
			var domains []string
			_, coverage, err := s.servers(ctx, "", maxServers, func(server social.Server) bool {
				if domain := cmp.Or(server.Domain, server.Host); f.Allows(server.Host) && f.RuleFor(domain).Action != social.DomainSuspend {
					domains = append(domains, domain)
				}
				return false // it needs no counts
			})
			known.expires = time.Now().Add(time.Minute)
			isWhole := err == nil && coverage.Answered == coverage.Asked
			if isWhole {
				known.expires = time.Now().Add(time.Second + time.Duration(len(domains))*20*time.Millisecond)
			}
			if slices.Sort(domains); isWhole || known.domains.Load() == nil {
				known.domains.Store(new(slices.Compact(domains)))
			}
		}
	}
	return *cmp.Or(s.known.domains.Load(), new([]string))
}

// PeerCount returns the number of servers that the community federates with.
func (s *Service) PeerCount(ctx context.Context) int { return len(s.peers(ctx)) }

// PublishedPeers returns their domains, or none unless admins have published them. Callers must not modify the list.
func (s *Service) PublishedPeers(ctx context.Context) ([]string, error) {
	if !s.Policy.KnownFederation().Mode.On() {
		return nil, nil
	}
	if settings, err := s.Settings(ctx); err != nil || !settings.PublishPeers {
		return nil, err
	}
	return s.peers(ctx), nil
}

// PublishedBlock is a limited or suspended domain. Digest is the SHA-256 of its name, which may be obfuscated.
type PublishedBlock struct {
	Domain, Digest, Comment string
	Action                  social.DomainAction
}

// PublishedBlocks returns what admins let a reader see of the rules for domains.
func (s *Service) PublishedBlocks(ctx context.Context, who social.Identity) (all []PublishedBlock, _ error) {
	settings, err := s.Settings(ctx)
	if err != nil || !settings.PublishBlocks.Includes(!who.Anonymous()) {
		return nil, err
	}
	rules, err := s.Policy.DomainRules(ctx)
	for _, r := range rules {
		if r.Action != social.DomainLimit && r.Action != social.DomainSuspend {
			continue
		}
		b := PublishedBlock{Domain: r.Domain, Digest: fmt.Sprintf("%x", sha256.Sum256([]byte(r.Domain))), Action: r.Action}
		if r.Obfuscate {
			b.Domain = obfuscated(r.Domain)
		}
		if settings.PublishBlockReasons.Includes(!who.Anonymous()) {
			b.Comment = r.PublicComment
		}
		all = append(all, b)
	}
	return all, err
}

// obfuscated replaces the middle half of a domain with asterisks, except its dots.
func obfuscated(domain string) string {
	name := []byte(domain)
	for i := len(name)/4 + 1; i < len(name)-len(name)/4; i++ {
		if name[i] != '.' {
			name[i] = '*'
		}
	}
	return string(name)
}
