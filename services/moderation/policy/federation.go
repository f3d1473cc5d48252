package policy

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// ownDomainSetting names the row of social.Settings.FederationDomain.
	ownDomainSetting = "federation_domain"
	// domainsSetting names a row that is written with every rule for a domain, relay and network without access. Nodes read the rules,
	// which may be many, only when it has changed.
	domainsSetting = "domains_changed"
)

// Federation is a snapshot of the settings for other servers.
type Federation struct {
	Mode          social.FederationMode
	Domain        string // the community's own; "" if it has never federated
	SignedFetches bool
	Retention     time.Duration // of remote content that no member has interacted with
	NewcomerAge   time.Duration // 0 if no account counts as new
	Foreign       schema.Takeover
	domains       domains
}

// domains holds the rules for domains, without their comments, the relays, and the networks without access.
type domains struct {
	version  string
	rules    map[string]domainRule
	relays   []schema.Relay
	noAccess networks
}

// domainRule is the effect of a social.DomainRule.
type domainRule struct {
	Action                              social.DomainAction
	RejectMedia, RejectReports, Allowed bool
	listed                              bool // a subscription has made it
}

// covering yields the rules that cover a host, the most specific first. Those of block lists count only if moderators
// have set none.
func (f Federation) covering(host string) iter.Seq[domainRule] {
	return func(yield func(domainRule) bool) {
		var listed []domainRule
		byHand := false
		for domain := range text.Domains(host) {
			switch rule, ok := f.domains.rules[domain]; {
			case !ok:
			case rule.listed:
				listed = append(listed, rule)
			case !yield(rule):
				return
			default:
				byHand = true
			}
		}
		for _, rule := range listed {
			if byHand || !yield(rule) {
				return
			}
		}
	}
}

// Allows reports whether the community federates with a host, which is in lower case and may have a port.
func (f Federation) Allows(host string) bool {
	if !f.Mode.On() || host == "" {
		return false
	}
	for rule := range f.covering(host) {
		if rule.Action == social.DomainSuspend || rule.Allowed || f.Mode == social.FederationOpen {
			return rule.Action != social.DomainSuspend
		}
	}
	return f.Mode == social.FederationOpen
}

// RuleFor returns what applies to a server that is known by some names: its host, and the domain of its
// addresses. Their rules are combined. The action is "" if there is none.
func (f Federation) RuleFor(names ...string) (combined social.NewDomainRule) {
	severity := []social.DomainAction{"", social.DomainAllow, social.DomainNone, social.DomainLimit, social.DomainSuspend}
	for _, name := range names {
		for rule := range f.covering(name) {
			combined.Action = severity[max(slices.Index(severity, combined.Action), slices.Index(severity, rule.Action))]
			combined.RejectMedia, combined.RejectReports = combined.RejectMedia || rule.RejectMedia, combined.RejectReports || rule.RejectReports
			break
		}
	}
	return combined
}

// With returns the settings as they would be with further rules.
func (f Federation) With(rules ...social.DomainRule) Federation {
	all := make(map[string]domainRule, len(f.domains.rules)+len(rules))
	maps.Copy(all, f.domains.rules)
	for _, r := range rules {
		all[r.Domain] = domainRule{r.Action, r.RejectMedia, r.RejectReports, r.Allowed, r.Subscription != ""}
	}
	f.domains.rules = all
	return f
}

func (r *rules) federation() Federation {
	return Federation{
		Mode: r.Settings.Federation, Domain: r.FederationDomain, SignedFetches: r.SignedFetches, domains: r.domains, Foreign: r.takeover,
		Retention: time.Duration(cmp.Or(r.RemoteDays, social.DefaultRemoteDays)) * day, NewcomerAge: time.Duration(r.NewcomerDays) * day,
	}
}

// Federation returns the settings for other servers, which are up to a second old. If they say that
// federation is off, it reads them again, because that answer makes other servers give up. It fails
// only if this node has never read them.
func (s *Service) Federation(ctx context.Context) (Federation, error) {
	if r := s.cached(ctx); r.Settings.Federation.On() {
		return r.federation(), nil
	}
	ctx, cancel := context.WithTimeout(store.WithFallback(ctx), refreshTimeout)
	defer cancel()
	if now, further, err := s.readSettings(ctx); err == nil && !now.Federation.On() { // without reading and compiling the filters
		return Federation{Mode: now.Federation, Domain: now.FederationDomain, Foreign: further.takeover}, nil
	}
	r, err := s.read(ctx)
	if err != nil {
		if r = s.last.Load(); r == nil {
			return Federation{}, social.Errorf(social.Unavailable, "this node cannot read the community's settings yet; try again")
		}
	}
	return r.federation(), nil
}

// KnownFederation returns the settings that this node last read, without reading.
func (s *Service) KnownFederation() Federation {
	if r := s.last.Load(); r != nil {
		return r.federation()
	}
	return Federation{}
}

// HasFederated reports whether federation has ever been turned on.
func (s *Service) HasFederated(ctx context.Context) bool { return s.cached(ctx).FederationDomain != "" }

// readDomains returns the rules for domains. It reads them unless their version is the known one.
func (s *Service) readDomains(ctx context.Context, version string) (domains, error) {
	if last := s.last.Load(); last != nil && last.domains.version == version {
		return last.domains, nil
	}
	if version == "" {
		return domains{}, nil
	}
	ctx = consistency.Everyone(ctx) // the owner that had the version has them too
	all, err := s.DomainRules(ctx)
	if err != nil {
		return domains{}, err
	}
	relays, err := s.Relays(ctx)
	noAccess, unread := s.readNetworks(ctx)
	return Federation{domains: domains{version: version, relays: relays, noAccess: noAccess}}.With(all...).domains, cmp.Or(err, unread)
}

// DomainRules returns the rules for domains, ordered by domain.
func (s *Service) DomainRules(ctx context.Context) (all []social.DomainRule, _ error) {
	const chunk = 1000
	for after, more := "", true; more; {
		entries, err := s.Rows.Scan(ctx, schema.Of(schema.FamilyDomainRule, social.Operators, after, false, chunk))
		if err != nil {
			return nil, fmt.Errorf("read the rules for domains: %w", err)
		}
		for _, e := range entries {
			rule, err := schema.DecodeDocument[social.DomainRule](e.Row)
			if err != nil {
				return nil, err
			}
			all, after = append(all, rule), rule.Domain
		}
		more = len(entries) == chunk
	}
	return all, nil
}

// applyDelay is the time within which all nodes read changed rules, and stop storing accounts by the old ones.
const applyDelay = 2 * maxAge

// DomainsChanged returns the mutations to write along with rules for domains. They make the nodes reload
// the rules, and start a job that applies them to the stored accounts.
func (s *Service) DomainsChanged() []store.Mutation {
	apply := schema.FederationJob{Actor: social.Operators, Kind: schema.ApplyRules, Due: s.Now().Truncate(time.Second).Add(applyDelay).UTC()}
	return []store.Mutation{Reload(), apply.Put()}
}

// Reload returns the mutation that makes the nodes read the rules for domains and the relays again.
func Reload() store.Mutation {
	return store.Mutation{Key: schema.Setting(domainsSetting), Op: store.Put, Value: []byte("{}")}
}

// OwnDomain returns the host of this node's public URL, or "" unless that is an https URL.
func (s *Service) OwnDomain() string {
	if !strings.HasPrefix(strings.ToLower(s.PublicURL), "https://") {
		return ""
	}
	domain, _ := text.Domain(s.PublicURL)
	return domain
}

type ownDomain struct {
	Domain string `json:"domain"`
}

// RecordDomain returns the mutation that makes OwnDomain the domain by which other servers know the community.
func (s *Service) RecordDomain() store.Mutation {
	return store.Mutation{Key: schema.Setting(ownDomainSetting), Op: store.Put, Value: schema.Document(ownDomain{s.OwnDomain()})}
}

// ownDomainOf returns the domain that was recorded first.
func ownDomainOf(row crdt.Row) (string, error) {
	first, _ := row.First()
	d, err := schema.DecodeDocument[ownDomain](crdt.Row{Births: []crdt.Birth{first}})
	return d.Domain, err
}

// CheckFederation returns an error if a patch would turn federation on where that cannot work, or together
// with members-only. Otherwise it returns the mutation that records the community's domain, if that is due.
func (s *Service) CheckFederation(ctx context.Context, patch social.SettingsPatch) ([]store.Mutation, error) {
	turnsOn, closes := patch.Federation != nil && patch.Federation.On(), patch.MembersOnly != nil && *patch.MembersOnly
	if !turnsOn && (!closes || patch.Federation != nil) {
		return nil, nil
	}
	now, err := s.settings(ctx)
	conflict := func(field, format string, args ...any) error {
		return &social.Error{Kind: social.Conflict, Field: field, Detail: fmt.Sprintf(format, args...)}
	}
	switch domain := s.OwnDomain(); {
	case err != nil:
		return nil, err
	case !turnsOn && now.Federation.On():
		return nil, conflict("members_only", "a community that federates cannot be members-only; turn federation off first")
	case !turnsOn:
		return nil, nil
	case closes || now.MembersOnly && patch.MembersOnly == nil:
		return nil, conflict("federation", "a members-only community cannot federate; turn members-only off first")
	case domain == "":
		return nil, conflict("federation", "needs an https address; start all nodes with --public-url https://DOMAIN")
	case now.FederationDomain == "":
		return []store.Mutation{s.RecordDomain()}, nil
	case now.FederationDomain != domain:
		return nil, conflict("federation", "other servers know this community as %s; start all nodes with --public-url https://%[1]s", now.FederationDomain)
	}
	return nil, nil
}

// Refresh makes this node apply a change that ctx's session has made.
func (s *Service) Refresh(ctx context.Context) error {
	_, err := s.read(ctx)
	return err
}
