package moderation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"grapevine/services/moderation/policy"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// maxIPs is the number of an account's latest addresses that are shown.
const maxIPs = 20

// Links tells an admin from where an account was used, and which others share an address or its mailbox.
func (s *Service) Links(ctx context.Context, who social.Identity, ref string) (l social.AccountLinks, _ error) {
	if err := s.CheckAdmin(ctx, who); err != nil {
		return l, err
	}
	u, mailbox, err := s.Users.Inspect(ctx, ref)
	if err != nil {
		return l, err
	}
	address := cmp.Or(mailbox.Address, mailbox.Unconfirmed)
	rules, err := s.Policy.RulesFor(ctx, social.BlockedMailboxes, address)
	used, unread := s.usedIPs(ctx, u.ID)
	if err := cmp.Or(err, unread); err != nil {
		return l, err
	}
	l = social.AccountLinks{MailDomain: text.MailDomain(address), IPs: used[0], Links: []social.AccountLink{}}
	for _, r := range rules {
		if r.User != "" && r.User != u.ID && r.InForce(s.Now()) {
			l.Links = append(l.Links, social.AccountLink{User: r.User, Username: r.Username, Banned: true})
		}
	}
	var others []social.AccountLink
	for _, at := range l.IPs {
		accounts, err := s.accountsAt(ctx, who, at.IP)
		if err != nil {
			return l, err
		}
		for _, a := range slices.DeleteFunc(accounts, func(a Account) bool { return a.ID == u.ID }) {
			if link := (social.AccountLink{User: a.ID, Username: a.Username, IP: at.IP, Banned: a.Standing == social.Suspended || a.Disabled}); link.Banned {
				l.Links = append(l.Links, link)
			} else {
				others = append(others, link)
			}
		}
	}
	l.Links = append(l.Links, others...)[:min(len(l.Links)+len(others), social.MaxPage)]
	return l, nil
}

// accountsAt returns the newest accounts that were used from an address.
func (s *Service) accountsAt(ctx context.Context, who social.Identity, ip string) ([]Account, error) {
	entries, err := s.Rows.Scan(ctx, schema.Of(schema.FamilyIPUser, schema.AddressID(ip), "", true, social.MaxPage))
	if err != nil {
		return nil, fmt.Errorf("find the accounts of an IP address: %w", err)
	}
	accounts, err := s.AccountsOf(ctx, who, schema.Others(entries)...)
	return slices.DeleteFunc(accounts, func(a Account) bool { // the rows outlast their time by up to a day
		return !slices.ContainsFunc(a.IPs, func(used social.UsedIP) bool { return used.IP == ip })
	}), err
}

// usedIPs returns the addresses of each account, the latest first.
func (s *Service) usedIPs(ctx context.Context, ids ...string) ([][]social.UsedIP, error) {
	all, ranges := make([][]social.UsedIP, len(ids)), make([]store.Range, len(ids))
	for i, id := range ids {
		all[i], ranges[i] = []social.UsedIP{}, schema.Of(schema.FamilyUsedIP, id, "", false, 10*maxIPs)
	}
	days, _ := s.Policy.IPDays(ctx) // in doubt, none are shown
	if days == 0 || len(ids) == 0 {
		return all, nil
	}
	found, err := s.Rows.ScanMany(ctx, ranges...)
	for i, entries := range found {
		for _, e := range entries {
			if used, _ := schema.DecodeDocument[social.UsedIP](e.Row); isKept(used, days, s.Now()) {
				all[i] = append(all[i], used)
			}
		}
		slices.SortFunc(all[i], func(a, b social.UsedIP) int { return b.UsedAt.Compare(a.UsedAt) })
		all[i] = all[i][:min(len(all[i]), maxIPs)]
	}
	return all, err
}

// addIPs sets the IPs of accounts, for an admin.
func (s *Service) addIPs(ctx context.Context, by staff, accounts []Account) error {
	if by.rank < social.RoleAdmin.Rank() {
		return nil
	}
	ids := make([]string, len(accounts))
	for i, a := range accounts {
		ids[i] = a.ID
	}
	used, err := s.usedIPs(ctx, ids...)
	for i := range accounts {
		accounts[i].IPs = used[i]
	}
	return err
}

// AccountsAt returns to an admin the accounts that q selects among those that were used from an IP address, newest first.
func (s *Service) AccountsAt(ctx context.Context, who social.Identity, ip string, q AccountQuery) ([]Account, error) {
	if err := s.CheckAdmin(ctx, who); err != nil {
		return nil, err
	}
	network, ok := policy.ParseNetwork(ip)
	switch days, err := s.Policy.IPDays(ctx); {
	case days == 0:
		return nil, cmp.Or(err, error(social.InvalidField("ip", "this server does not store IP addresses; search by username")))
	case !ok || network.Bits() < min(network.Addr().BitLen(), 64):
		return nil, social.InvalidField("ip", "must be one address, not a network")
	}
	accounts, err := s.accountsAt(ctx, who, strings.TrimSuffix(schema.ClientNetwork(network).String(), "/32"))
	slices.Reverse(accounts)
	return slices.DeleteFunc(accounts, func(a Account) bool { return !q.matches(a) }), err
}
