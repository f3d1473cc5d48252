package policy

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"grapevine/services/platform/ratelimit"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// The rules for sign-ups are looked up by their values in one round trip, so their number does not matter.

// listSetting begins the name of a setting that exists once a list has had a rule. Other lists are not read.
const listSetting = "has rules for "

// ListChanged returns the mutations to write along with a rule.
func ListChanged(r social.SignUpRule) []store.Mutation {
	ms := []store.Mutation{{Key: schema.Setting(listSetting + string(r.List)), Op: store.Put, Value: []byte("{}")}}
	if r.Effect == social.EffectNoAccess {
		ms = append(ms, Reload())
	}
	return ms
}

// ParseNetwork reads an IP address or a network.
func ParseNetwork(s string) (netip.Prefix, bool) {
	network, err := netip.ParsePrefix(s)
	if addr, notOne := netip.ParseAddr(s); notOne == nil {
		network, err = addr.Prefix(addr.BitLen())
	}
	if network.Addr().Is4In6() && network.Bits() >= 96 {
		network = netip.PrefixFrom(network.Addr().Unmap(), network.Bits()-96)
	}
	return network.Masked(), err == nil
}

// covering returns the ranges of the rules of a list that cover an email address, a domain or a network.
func covering(list social.SignUpList, subject string) (ranges []store.Range) {
	var values []string
	switch network, isNetwork := ParseNetwork(subject); {
	case subject == "":
	case list == social.BlockedMailboxes:
		values = text.MailboxHashes(subject)
	case list != social.BlockedNetworks:
		values = slices.Collect(text.Domains(text.MailDomain(subject)))
	case isNetwork:
		for bits := schema.ClientNetwork(network).Bits(); bits >= 0; bits-- {
			values = append(values, netip.PrefixFrom(network.Addr(), bits).String())
		}
	}
	for _, value := range values {
		ranges = append(ranges, schema.SignUpRules(list, schema.RuleValue(value), "", true, social.MaxPage))
	}
	return ranges
}

// RulesFor returns the rules of a list that cover an email address, a domain or a network, including expired ones.
func (s *Service) RulesFor(ctx context.Context, list social.SignUpList, subject string) ([]social.SignUpRule, error) {
	return s.ReadRules(ctx, covering(list, subject)...)
}

// ReadRules returns the rules in some ranges of schema.SignUpRules.
func (s *Service) ReadRules(ctx context.Context, ranges ...store.Range) (rules []social.SignUpRule, _ error) {
	if len(ranges) == 0 {
		return nil, nil
	}
	found, err := s.Rows.ScanMany(ctx, ranges...)
	if err != nil {
		return nil, fmt.Errorf("read the rules for sign-ups: %w", err)
	}
	for _, e := range slices.Concat(found...) {
		r, err := schema.DecodeDocument[social.SignUpRule](e.Row)
		if err != nil {
			return nil, err
		}
		rules = append(rules, r)
	}
	return rules, nil
}

// EachRule visits the rules under schema.AllRules or schema.NoAccessRules.
func (s *Service) EachRule(ctx context.Context, list social.SignUpList, under string, visit func(social.SignUpRule)) error {
	const chunk = 1000
	for after := ""; ; {
		page, err := s.ReadRules(ctx, schema.SignUpRules(list, under, after, false, chunk))
		for _, r := range page {
			visit(r)
			after = r.ID
		}
		if len(page) < chunk {
			return err
		}
	}
}

var (
	errNoAddress = social.InvalidField("email", "is required in this community").WithCode(social.CodeRequired)
	errNetwork   = social.Errorf(social.Forbidden,
		"this community accepts no sign-ups from your network; contact the moderators").WithCode(social.CodeNetworkBlocked)
)

// applyLists decides on an email address and a client by the lists that are in use. Either may be empty.
func (s *Service) applyLists(ctx context.Context, inUse []social.SignUpList, address, client string) (a social.Admission, _ error) {
	ctx, cancel := context.WithTimeout(ctx, 2*maxAge)
	defer cancel()
	var ranges []store.Range
	for _, list := range inUse {
		switch list {
		case social.BlockedNetworks:
			ranges = append(ranges, covering(list, client)...)
		case social.AllowedMailDomains: // any one rule shows that it is not empty
			ranges = append(ranges, schema.SignUpRules(list, schema.AllRules, "", false, 1))
			fallthrough
		default:
			ranges = append(ranges, covering(list, address)...)
		}
	}
	rules, err := s.ReadRules(ctx, ranges...)
	allowed := false
	for _, r := range rules {
		switch {
		case !r.InForce(s.Now()):
		case r.List == social.AllowedMailDomains: // or anybody could claim an address there
			a.NeedsConfirmation, allowed = true, allowed || strings.HasSuffix("."+text.MailDomain(address), "."+r.Value)
		case r.Effect == social.EffectApproval:
			a.NeedsApproval, a.Why = true, "It matches a rule for sign-ups"
		case r.List == social.BlockedNetworks:
			return a, errNetwork
		default:
			return a, social.ErrAddressRefused
		}
	}
	if a.NeedsConfirmation && !allowed && address != "" {
		return a, social.ErrAddressRefused
	}
	return a, err
}

// CheckAddress refuses a member's new email address, or "" for none, if a sign-up with it would be refused.
func (s *Service) CheckAddress(ctx context.Context, address string) (social.Admission, error) {
	settings, further, err := s.latestSettings(ctx)
	if err != nil {
		return social.Admission{}, err
	}
	a, err := s.applyLists(ctx, further.lists, address, "")
	if address == "" && (settings.RequireEmail || a.NeedsConfirmation) {
		err = errNoAddress
	}
	return a, err
}

// networks has the networks without any access, with the times at which their rules expire.
type networks struct {
	until map[netip.Prefix]time.Time
	bits  []int // the lengths that occur
}

func (s *Service) readNetworks(ctx context.Context) (networks, error) {
	all := networks{until: map[netip.Prefix]time.Time{}}
	err := s.EachRule(ctx, social.BlockedNetworks, schema.NoAccessRules, func(r social.SignUpRule) {
		network, _ := ParseNetwork(r.Value)
		network = schema.ClientNetwork(network)
		if all.until[network] = r.ExpiresAt; !slices.Contains(all.bits, network.Bits()) {
			all.bits = append(all.bits, network.Bits())
		}
	})
	return all, err
}

// RefusesClient reports whether the client of a request is in a network without any access. It never reads, so a
// change can take a minute.
func (s *Service) RefusesClient(ctx context.Context) bool {
	last := s.last.Load()
	if last == nil || len(last.domains.noAccess.bits) == 0 {
		return false
	}
	client, _ := ParseNetwork(ratelimit.Client(ctx))
	return slices.ContainsFunc(last.domains.noAccess.bits, func(bits int) bool {
		until, ok := last.domains.noAccess.until[netip.PrefixFrom(client.Addr(), bits).Masked()]
		return ok && (until.IsZero() || s.Now().Before(until))
	})
}

// IPDays returns for how many days the addresses of sign-ups and logins are kept. It fails if this node has never read that.
func (s *Service) IPDays(ctx context.Context) (int, error) {
	if days := s.cached(ctx).IPDays; s.IsLoaded() {
		return days, nil
	}
	return 0, store.ErrUnavailable
}
