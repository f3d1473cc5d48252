// Package policy enforces a community's rules: who may read and sign up, which words are filtered, and what
// new accounts may do. services/moderation changes the rules.
//
// The rules are stored in one slot, and every node caches them in memory. An owner's cache is
// invalidated when the rows change; another node's is up to a second old. While no owner is
// reachable, the last known rules apply. A node that has not read the rules since it started checks posts by those that
// it has saved, and accepts no sign-ups, and no login that they might forbid. One that has never read them accepts no
// texts. The members-only setting has stricter rules, which are in visitors.go.
package policy

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/tasks"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	maxAge         = time.Second            // of the cached rules on a node that gets no invalidations
	idleAge        = time.Minute            // of the cached rules on an idle node
	refreshTimeout = 250 * time.Millisecond // how long a post waits for newer rules
)

// Service applies the rules. All its fields but Version, PublicURL, Sharing and Save are required. It is safe for
// concurrent use.
type Service struct {
	// Secrets and Cluster, which returns its ID, are needed for the operator's invitations and the first admin's link.
	Secrets *secrets.Keyring
	Cluster func() string

	Rows store.Rows
	// Current reports whether Invalidate was called for every change of a slot that ctx's session
	// must see.
	Current func(ctx context.Context, slot store.Slot) bool
	Now     func() time.Time
	Version schema.ClusterVersion
	// PublicURL is this node's address for the public, or "".
	PublicURL string
	Sharing   AccessSharing
	// Save keeps a document for Recall after a restart.
	Save func([]byte)

	saved    savedState
	access   accessCache
	last     atomic.Pointer[rules]
	staff    atomic.Pointer[[]string]
	changes  atomic.Uint64
	attended atomic.Bool  // staff were seen since Run has last recorded that
	asked    atomic.Int64 // when other nodes were last queried, in Unix nanoseconds
}

// rules is a snapshot of the policy.
type rules struct {
	social.Settings
	block, hold text.Phrases
	domains     domains
	unpublished
	changes uint64 // the change count before the rules were read
}

// Invalidate is a store.Invalidator: it must be called for every change applied on this node.
func (s *Service) Invalidate(keys []store.Key) {
	for _, k := range keys {
		if k.Family == schema.FamilySetting || k.Family == schema.FamilyFilter {
			s.changes.Add(1)
		}
		if k.Family == schema.FamilySetting {
			s.access.invalidate()
		}
	}
}

// Tasks returns those that keep the rules current on an idle node, so that it has them if it is cut off.
func (s *Service) Tasks() []tasks.Task {
	return []tasks.Task{
		{Name: "refresh_rules", Scope: tasks.Node, Period: idleAge, Run: s.refreshIdle},
		{
			Name: "refresh_members_only", Scope: tasks.Node, Period: idleAge, Retry: maxAge,
			Wake: tasks.On(s.access.wakeUps()), Run: tasks.Plain(s.watchAccess),
		},
	}
}

func (s *Service) refreshIdle(ctx context.Context, pass *tasks.Pass) error {
	_, err := s.read(ctx)
	if !s.IsLoaded() {
		pass.Next(maxAge)
	}
	s.Staff(ctx)
	s.recordAttendance(ctx)
	return err
}

// cached returns the cached rules, after trying to refresh them if they are stale.
func (s *Service) cached(ctx context.Context) *rules {
	last := s.last.Load()
	stale := last == nil || last.changes != s.changes.Load()
	if !s.Current(ctx, schema.User(social.Operators).Slot) {
		asked, now := s.asked.Load(), time.Now().UnixNano()
		stale = time.Duration(now-asked).Abs() > maxAge && s.asked.CompareAndSwap(asked, now)
	}
	if stale {
		ctx, cancel := context.WithTimeout(s.withFallback(ctx), refreshTimeout)
		defer cancel()
		if r, err := s.read(ctx); err == nil {
			return r
		}
	}
	if last == nil {
		return cmp.Or(s.saved.recalled.Load(), new(rules))
	}
	return last
}

// forTexts is like cached, but fails on a node that has never read the rules.
func (s *Service) forTexts(ctx context.Context) (*rules, error) {
	if s.hasRules() {
		return s.cached(ctx), nil
	}
	s.asked.Store(time.Now().UnixNano())
	return s.read(ctx)
}

func (s *Service) hasRules() bool { return s.IsLoaded() || s.saved.recalled.Load() != nil }

// withFallback returns the context of a read for whose result the last known rules can stand in.
func (s *Service) withFallback(ctx context.Context) context.Context {
	if s.hasRules() {
		return store.WithFallback(ctx)
	}
	return ctx
}

func (s *Service) read(ctx context.Context) (r *rules, err error) {
	r = &rules{changes: s.changes.Load()}
	if r.Settings, r.unpublished, err = s.readSettings(ctx); err != nil {
		return nil, err
	}
	if r.domains, err = s.readDomains(ctx, r.domainsVersion); err != nil {
		return nil, err
	}
	filters, err := s.Filters(ctx)
	if err != nil {
		return nil, err
	}
	var block, hold []string
	for _, f := range filters {
		if f.Action == social.FilterHold {
			hold = append(hold, f.Phrase)
		} else {
			block = append(block, f.Phrase)
		}
	}
	r.block, r.hold = text.NewPhrases(block), text.NewPhrases(hold)
	s.last.Store(r)
	s.save(r, block, hold)
	return r, nil
}

// Settings returns the current settings or, if they cannot be read, the last known ones. MembersOnly is what
// this node applies.
func (s *Service) Settings(ctx context.Context) (social.Settings, error) {
	all, _, err := s.latestSettings(ctx)
	if err == nil {
		all.MembersOnly = s.inForce(ctx, all.MembersOnly)
	}
	return all, err
}

func (s *Service) latestSettings(ctx context.Context) (social.Settings, unpublished, error) {
	last := s.last.Load()
	if last == nil {
		return s.readSettings(ctx)
	}
	ctx, cancel := context.WithTimeout(store.WithFallback(ctx), maxAge)
	defer cancel()
	if now, further, err := s.readSettings(ctx); err == nil {
		return now, further, nil
	}
	return last.Settings, last.unpublished, nil
}

// PatchMutations returns the mutations for a patch, or social.ErrUpgrading. Each setting is a row, so that the sides of a
// network split can change different ones.
func (s *Service) PatchMutations(ctx context.Context, patch social.SettingsPatch) (ms []store.Mutation, _ error) {
	values, err := schema.DecodeDocumentValue[map[string]json.RawMessage](schema.Document(patch))
	delete(values, membersOnlySetting)
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if value := string(values[name]); s.Version.Enables(schema.SettingFeature(name)) {
			ms = append(ms, store.Mutation{Key: schema.Setting(name), Op: store.Put, Value: schema.Document(map[string]any{name: values[name]})})
		} else if value != "false" && value != "0" {
			return nil, social.ErrUpgrading
		}
	}
	if patch.MembersOnly != nil {
		ms = append(ms, s.accessMutation(ctx, *patch.MembersOnly))
	}
	return ms, err
}

func (s *Service) settings(ctx context.Context) (social.Settings, error) {
	all, _, err := s.readSettings(ctx)
	return all, err
}

// unpublished has what is stored with the settings, but is not shown with them.
type unpublished struct {
	domainsVersion string // it changes whenever a rule for a domain does
	takeover       schema.Takeover
	provider       schema.Provider
	lists          []social.SignUpList // that have had a rule
}

func (s *Service) readSettings(ctx context.Context) (all social.Settings, further unpublished, _ error) {
	all = social.Settings{SignUp: social.SignUpOpen, NewcomerPosts: 20}
	entries, err := scan(ctx, s.Rows, schema.FamilySetting)
	for _, e := range entries {
		switch p, err := schema.DecodeDocument[social.SettingsPatch](e.Row); {
		case err != nil:
			return all, further, err
		case e.Key == schema.Setting(domainsSetting):
			further.domainsVersion = fmt.Sprint(e.Row.Births)
		case e.Key == schema.TakeoverSetting():
			if further.takeover, err = schema.DecodeDocument[schema.Takeover](e.Row); err != nil {
				return all, further, err
			}
			all.HandleDomain = further.takeover.HandleDomain
		case e.Key == schema.ProviderSetting():
			_ = schema.DecodeDocumentInto(e.Row, &further.provider) // it is valid JSON
			all.SingleSignOn = further.provider.SingleSignOn
		case e.Key == schema.Setting(ownDomainSetting):
			if all.FederationDomain, err = ownDomainOf(e.Row); err != nil {
				return all, further, err
			}
		case strings.HasPrefix(schema.Last(e.Key), listSetting):
			further.lists = append(further.lists, social.SignUpList(strings.TrimPrefix(schema.Last(e.Key), listSetting)))
		case p.MembersOnly != nil:
			a, err := accessOf(e.Row)
			if err != nil {
				return all, further, err
			}
			all.MembersOnly = a.MembersOnly
		default:
			_ = schema.DecodeDocumentInto(e.Row, &all) // a patch has the same names and types
		}
	}
	if all.MembersOnly && all.Federation.On() { // the sides of a split have set both
		all.Federation = social.FederationOff
	}
	return all, further, err
}

// Filters returns all filters.
func (s *Service) Filters(ctx context.Context) ([]social.Filter, error) {
	entries, err := scan(ctx, s.Rows, schema.FamilyFilter)
	if err != nil {
		return nil, err
	}
	all := make([]social.Filter, len(entries))
	for i, e := range entries {
		if all[i], err = schema.DecodeDocument[social.Filter](e.Row); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func scan(ctx context.Context, rows store.Rows, f store.Family) ([]store.Entry, error) {
	entries, err := rows.Scan(ctx, schema.Of(f, social.Operators, "", false, 2*social.MaxFilters)) // both sides of a network split may add some
	if err != nil {
		return nil, fmt.Errorf("read the %s: %w", schema.KindOf(f).Name, err)
	}
	return entries, nil
}
