package policy

import (
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// Relays are cached with the rules for domains, so a community without any reads nothing for them.

// Relays returns the relays of the snapshot. The caller must not change them.
func (f Federation) Relays() []schema.Relay { return f.domains.relays }

// Relays reads the relays, oldest first.
func (s *Service) Relays(ctx context.Context) ([]schema.Relay, error) {
	entries, err := s.Rows.Scan(ctx, schema.Relays())
	if err != nil {
		return nil, fmt.Errorf("read the relays: %w", err)
	}
	all := make([]schema.Relay, len(entries))
	for i, e := range entries {
		if all[i], err = schema.DecodeDocument[schema.Relay](e.Row); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// HasRelays reports whether a relay may want the members' public posts. One that is pending counts, because it may
// have accepted since the rules were read. So does any that unreachable rules may have. While federation is off, a
// relay counts too, since deletions wait for it.
func (s *Service) HasRelays(ctx context.Context) bool {
	r := s.cached(ctx)
	if !s.IsLoaded() {
		return r.FederationDomain != ""
	}
	return slices.ContainsFunc(r.domains.relays, func(r schema.Relay) bool { return r.State != social.RelayRejected })
}
