package policy

import (
	"bytes"
	"encoding/json"
	"sync"
	"sync/atomic"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// savedRules are those that requests apply without waiting for an owner. A node keeps them across restarts, since it
// would otherwise take unreachable or lost rules for a community without any. Those that admit somebody are not among
// them: a request that needs one fails instead.
type savedRules struct {
	Block            []string        `json:"block"`
	Hold             []string        `json:"hold"`
	NewcomerDays     int             `json:"newcomer_days"`
	NewcomerPosts    int             `json:"newcomer_posts"`
	FederationDomain string          `json:"federation_domain"`
	Takeover         schema.Takeover `json:"takeover"`
}

// savedState is what a node has recalled and saved.
type savedState struct {
	recalled atomic.Pointer[rules]

	mu      sync.Mutex // held while saving
	encoded []byte
}

// Recall applies what Save was last given, until the rules are read.
func (s *Service) Recall(encoded []byte) error {
	var saved savedRules
	if err := json.Unmarshal(encoded, &saved); err != nil {
		return err
	}
	s.saved.recalled.Store(&rules{
		Settings: social.Settings{
			NewcomerDays: saved.NewcomerDays, NewcomerPosts: saved.NewcomerPosts,
			FederationDomain: saved.FederationDomain,
		},
		block: text.NewPhrases(saved.Block), hold: text.NewPhrases(saved.Hold),
		unpublished: unpublished{takeover: saved.Takeover},
	})
	return nil
}

// save calls Save if the rules differ from those that it was last given.
func (s *Service) save(r *rules, block, hold []string) {
	if s.Save == nil {
		return
	}
	encoded := schema.Document(savedRules{
		Block: block, Hold: hold, NewcomerDays: r.NewcomerDays, NewcomerPosts: r.NewcomerPosts,
		FederationDomain: r.FederationDomain, Takeover: r.takeover,
	})
	s.saved.mu.Lock()
	defer s.saved.mu.Unlock()
	if !bytes.Equal(encoded, s.saved.encoded) {
		s.saved.encoded = encoded
		s.Save(encoded)
	}
}
