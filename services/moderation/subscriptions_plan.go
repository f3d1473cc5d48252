package moderation

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// A domain's rule is the one that moderators have set, or else the strictest that a list has for it.

type listEntry = schema.BlocklistEntry

// lists is the rules for domains, and the entries from which subscriptions have made theirs.
type lists struct {
	rules   map[string]social.DomainRule
	entries map[string][]listEntry // by domain, the oldest subscription first
	active  map[string]bool        // the subscriptions that are not ending
	now     time.Time
}

func (s *Service) readLists(ctx context.Context) (lists, error) {
	l := lists{map[string]social.DomainRule{}, map[string][]listEntry{}, map[string]bool{}, s.Now().UTC().Truncate(time.Millisecond)}
	subs, err := s.subscriptions(ctx)
	if err != nil {
		return l, err
	}
	for _, sub := range subs {
		l.active[sub.ID] = !sub.Ending
	}
	return txn.Result(ctx, social.Operators, func(tx context.Context) (lists, error) { // which only reads, and so runs once
		rules, err := s.Policy.DomainRules(tx)
		for _, r := range rules {
			l.rules[r.Domain] = r
		}
		for r, more := schema.BlocklistEntries(1000), true; more && err == nil; {
			var page []store.Entry
			page, err = s.Rows.Scan(tx, r)
			for _, row := range page {
				e, malformed := schema.DecodeDocument[listEntry](row.Row)
				l.entries[e.Domain], r.After, err = append(l.entries[e.Domain], e), row.Key.Sort, cmp.Or(err, malformed)
			}
			more = len(page) == r.Limit
		}
		return l, err
	})
}

// entriesOf returns a list's entries by domain.
func (l lists) entriesOf(id string) map[string]listEntry {
	own := map[string]listEntry{}
	for domain, entries := range l.entries {
		if i := slices.IndexFunc(entries, func(e listEntry) bool { return e.List == id }); i >= 0 {
			own[domain] = entries[i]
		}
	}
	return own
}

// isSetByHand reports whether moderators have a rule for a domain, or for a parent.
func (l lists) isSetByHand(domain string) bool {
	for name := range text.Domains(domain) {
		if r, ok := l.rules[name]; ok && r.Subscription == "" {
			return true
		}
	}
	return false
}

// step is what changes for one domain. A missing rule or entry is zero.
type step struct {
	domain     string
	from, to   social.DomainRule
	was, entry listEntry
}

// plan is what applying a list would do. Its preview lacks the subscription and the impact.
type plan struct {
	social.BlocklistPreview
	steps   []step
	shrinks bool // the list has lost more than half of its entries, as if it had been cut off
}

// plan returns the changes that follow if a list has some entries.
func (l lists) plan(id string, listed map[string]social.NewDomainRule) (p plan) {
	p.Add, p.Change, p.Lift, p.Kept, p.Servers = []social.DomainRule{}, []social.DomainRuleChange{}, []social.DomainRule{}, []string{}, []social.Server{}
	before := l.entriesOf(id)
	digest := sha256.New()
	for _, domain := range l.domainsOf(id, before, listed) {
		st := step{domain: domain, from: l.rules[domain], was: before[domain]}
		candidates := slices.DeleteFunc(slices.Clone(l.entries[domain]), func(e listEntry) bool { return e.List == id || !l.active[e.List] })
		n, isListed := listed[domain]
		overruled := st.was.Overruled || slices.ContainsFunc(candidates, func(e listEntry) bool { return e.Overruled })
		if isListed {
			st.entry = listEntry{List: id, Domain: domain, NewDomainRule: n, Overruled: overruled}
			candidates = append(candidates, st.entry)
		}
		decided := overruled || l.isSetByHand(domain)
		switch {
		case st.from.Domain != "" && st.from.Subscription == "":
			st.to = st.from
		case !decided && len(candidates) > 0:
			st.to = strictest(candidates, cmp.Or(st.from.CreatedAt, l.now))
		}
		if decided && isListed {
			p.Kept = append(p.Kept, domain)
		}
		p.add(st)
		digest.Write(schema.Document([]any{domain, st.entry.NewDomainRule, st.from.NewDomainRule, st.to.NewDomainRule}))
	}
	p.Token, p.shrinks = fmt.Sprintf("%.8x", digest.Sum(nil)), 2*len(listed) < len(before)
	return p
}

// domainsOf returns the domains that a list names, named before, or has the rule of, sorted.
func (l lists) domainsOf(id string, before map[string]listEntry, listed map[string]social.NewDomainRule) []string {
	domains := slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(listed))
	for domain, r := range l.rules {
		if r.Subscription == id {
			domains = append(domains, domain)
		}
	}
	slices.Sort(domains)
	return slices.Compact(domains)
}

func (p *plan) add(st step) {
	switch {
	case st.from.NewDomainRule == st.to.NewDomainRule: // at most, another list takes the rule over
	case st.from.Domain == "":
		p.Add = append(p.Add, st.to)
	case st.to.Domain == "":
		p.Lift = append(p.Lift, st.from)
	default:
		p.Change = append(p.Change, social.DomainRuleChange{From: st.from, To: st.to})
	}
	if st.from != st.to || st.was != st.entry {
		p.steps = append(p.steps, st)
	}
}

// strictest combines the entries for a domain. Among equals, the oldest subscription has the rule.
func strictest(entries []listEntry, since time.Time) social.DomainRule {
	severity := []social.DomainAction{social.DomainNone, social.DomainLimit, social.DomainSuspend}
	first := slices.MinFunc(entries, func(a, b listEntry) int {
		return cmp.Or(slices.Index(severity, b.Action)-slices.Index(severity, a.Action), cmp.Compare(a.List, b.List))
	})
	r := social.DomainRule{Domain: first.Domain, NewDomainRule: first.NewDomainRule, Subscription: first.List, CreatedAt: since}
	for _, e := range entries {
		r.RejectMedia, r.RejectReports, r.Obfuscate = r.RejectMedia || e.RejectMedia, r.RejectReports || e.RejectReports, r.Obfuscate || e.Obfuscate
	}
	return r
}

// handOver returns the steps that remove a list's entries, and leave its rules to the moderators.
func (l lists) handOver(id string) (steps []step) {
	before := l.entriesOf(id)
	for _, domain := range l.domainsOf(id, before, nil) {
		st := step{domain: domain, from: l.rules[domain], to: l.rules[domain], was: before[domain]}
		if st.from.Subscription == id {
			st.to.Subscription = ""
		}
		steps = append(steps, st)
	}
	return steps
}

func (st step) mutations() (ms []store.Mutation) {
	switch {
	case st.from == st.to:
	case st.to.Domain == "":
		ms = append(ms, store.Mutation{Key: schema.DomainRule(st.domain), Op: store.Remove})
	default:
		ms = append(ms, putDomainRule(st.to))
	}
	switch {
	case st.was == st.entry:
	case st.entry.Domain == "":
		ms = append(ms, store.Mutation{Key: st.was.Key(), Op: store.Remove})
	default:
		ms = append(ms, st.entry.Put())
	}
	return ms
}

// growth returns by how much a step changes the number of rules.
func (st step) growth() int { return min(len(st.to.Domain), 1) - min(len(st.from.Domain), 1) }

var errOvertaken = social.Errorf(social.Conflict, "the rules were changed meanwhile, so only a part may have been done; try again")

// writeSteps makes some changes, in as many transactions as they need. The entry for the audit log, unless it is zero, is
// written with the first. A domain's rule and entry change together, so the next plan has whatever is left.
func (s *Service) writeSteps(ctx context.Context, sub subscription, entry social.Action, steps []step) error {
	steps = slices.SortedStableFunc(slices.Values(steps), func(a, b step) int { return a.growth() - b.growth() }) // to make room first
	for len(steps) > 0 {
		var ms []store.Mutation
		n := 0
		for size := 0; n < len(steps) && size < store.MaxWrite/2; n++ {
			for _, m := range steps[n].mutations() {
				ms, size = append(ms, m), size+len(m.Value)+2*len(m.Key.Sort)+50
			}
		}
		if entry.ID != "" {
			ms, entry = append(ms, schema.PutAction(entry), actionTaken(entry).Put()), social.Action{}
		}
		if slices.ContainsFunc(steps[:n], func(st step) bool { return st.from != st.to }) {
			ms = append(ms, s.Policy.DomainsChanged()...)
		}
		err := txn.Run(ctx, social.Operators, func(tx context.Context) error {
			if err := s.checkSteps(tx, sub, steps[:n]); err != nil {
				return err
			}
			_, err := s.Rows.Write(tx, store.Write{Mutations: ms})
			return err
		})
		if err != nil {
			return err
		}
		steps = steps[n:]
	}
	return s.Policy.Refresh(ctx)
}

// checkSteps fails with Conflict unless a subscription and the rules are as some steps have found them.
func (s *Service) checkSteps(tx context.Context, sub subscription, steps []step) error {
	if now, err := s.subscription(tx, sub.ID); err != nil || now.Ending != sub.Ending {
		return cmp.Or(err, error(errEnding))
	}
	keys, growth := make([]store.Key, len(steps)), 0
	for i, st := range steps {
		keys[i], growth = schema.DomainRule(st.domain), growth+st.growth()
	}
	rows, err := s.Rows.GetMany(tx, keys)
	if err != nil {
		return fmt.Errorf("read the rules for %d domains: %w", len(keys), err)
	}
	for i, row := range rows {
		if now, _ := schema.DecodeDocument[social.DomainRule](row); now != steps[i].from { // a missing one is zero
			return errOvertaken
		}
	}
	if growth <= 0 {
		return nil
	}
	return s.checkRoomForRules(tx, growth)
}
