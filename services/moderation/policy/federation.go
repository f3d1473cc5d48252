package policy

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"strings"

	"golang.org/x/net/idna"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// ownDomainSetting names the row of social.Settings.FederationDomain.
	ownDomainSetting = "federation_domain"
	// domainsSetting names a row that is written with every rule for a domain. Nodes read the rules,
	// which may be many, only when it has changed.
	domainsSetting = "domains_changed"
)

// Federation is a snapshot of the settings for other servers.
type Federation struct {
	Mode    social.FederationMode
	Domain  string // the community's own; "" if it has never federated
	domains *domains
}

// domains holds the rules for domains.
type domains struct {
	version string
	actions map[string]social.DomainAction
}

// Allows reports whether the community federates with a host, which is in lower case and may have a port.
func (f Federation) Allows(host string) bool {
	if !f.Mode.On() || host == "" {
		return false
	}
	name, port := splitPort(host)
	for name, more := strings.TrimRight(name, "."), true; more; _, name, more = strings.Cut(name, ".") {
		for _, domain := range [...]string{name + port, name} {
			if action, ok := f.domains.actions[domain]; ok {
				return action == social.DomainAllow
			}
		}
	}
	return f.Mode == social.FederationOpen
}

// splitPort returns the port with its colon, or "".
func splitPort(host string) (name, port string) {
	if _, port, err := net.SplitHostPort(host); err == nil {
		return strings.TrimSuffix(host, ":"+port), ":" + port
	}
	return host, ""
}

func (r *rules) federation() Federation {
	return Federation{r.Settings.Federation, r.FederationDomain, r.domains}
}

// Federation returns the settings for other servers, which are up to a second old. If they say that
// federation is off, it reads them again, because that answer makes other servers give up. It fails
// only if this node has never read them.
func (s *Service) Federation(ctx context.Context) (Federation, error) {
	if r := s.cached(ctx); r.Settings.Federation.On() {
		return r.federation(), nil
	}
	ctx, cancel := context.WithTimeout(ctx, refreshTimeout)
	defer cancel()
	if now, err := s.settings(ctx); err == nil && !now.Federation.On() { // without reading and compiling the filters
		return Federation{Mode: now.Federation, Domain: now.FederationDomain}, nil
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
func (s *Service) readDomains(ctx context.Context, version string) (*domains, error) {
	if last := s.last.Load(); last != nil && last.domains.version == version {
		return last.domains, nil
	}
	d := &domains{version, map[string]social.DomainAction{}}
	if version == "" {
		return d, nil
	}
	all, err := s.DomainRules(schema.Everyone(ctx)) // the owner that had the version has them too
	for _, rule := range all {
		d.actions[rule.Domain] = rule.Action
	}
	return d, err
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

// DomainsChanged returns the mutation to write along with a rule for a domain.
func DomainsChanged() store.Mutation {
	return store.Mutation{Key: schema.Setting(domainsSetting), Op: store.Put, Value: []byte("{}")}
}

// ParseDomain returns a domain as rules have it. It also accepts a URL, an address and *.example.org.
func ParseDomain(typed string) (string, error) {
	host := strings.TrimSpace(typed)
	if u, err := url.Parse(host); err == nil && u.Host != "" {
		host = u.Host
	}
	name, port := splitPort(strings.TrimSuffix(host[strings.LastIndex(host, "@")+1:], "/"))
	name = strings.TrimSuffix(strings.TrimPrefix(name, "*."), ".")
	ascii, err := idna.New(idna.MapForLookup(), idna.VerifyDNSLength(true)).ToASCII(name)
	if ip := net.ParseIP(strings.Trim(name, "[]")); ip != nil {
		ascii, err = strings.ToLower(name), nil
	}
	if err != nil || strings.Trim(port, ":0123456789") != "" || len(port) > len(":65535") {
		return "", social.InvalidField("domain", "must be a domain name such as example.org")
	}
	if port == ":443" || port == ":" {
		port = ""
	}
	return ascii + port, nil
}

// OwnDomain returns the host of this node's public URL, or "" unless that is an https URL.
func (s *Service) OwnDomain() string {
	if !strings.HasPrefix(strings.ToLower(s.PublicURL), "https://") {
		return ""
	}
	domain, _ := ParseDomain(s.PublicURL)
	return domain
}

type ownDomain struct {
	Domain string `json:"domain"`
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
	now, err := schema.Latest(ctx, s.settings)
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
	case s.Upgrading():
		return nil, social.ErrUpgrading
	case domain == "":
		return nil, conflict("federation", "needs an https address; start all nodes with --public-url https://DOMAIN")
	case now.FederationDomain == "":
		return []store.Mutation{{Key: schema.Setting(ownDomainSetting), Op: store.Put, Value: schema.Document(ownDomain{domain})}}, nil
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
