package takeover

import (
	"slices"
	"strings"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/services/transfer/takeover/oldids"
	"grapevine/store"
)

// actions returns the mutations of some records, those of each record and slot together. Nobody is told of them.
func (s *Service) actions(records []Record) (all [][]store.Mutation) {
	for _, r := range records {
		first := len(all)
		for _, m := range s.mutations(r) {
			m = schema.Quietly(m)
			m.If = store.Always
			i := first + slices.IndexFunc(all[first:], func(ms []store.Mutation) bool { return ms[0].Key.Slot == m.Key.Slot })
			if i < first {
				all = append(all, []store.Mutation{m})
			} else { // a write names a row once, so the last mutation of it counts
				all[i] = append(slices.DeleteFunc(all[i], func(other store.Mutation) bool { return other.Key == m.Key }), m)
			}
		}
	}
	return all
}

// mutations returns the rows of a record, and those of its secrets.
func (s *Service) mutations(r Record) []store.Mutation {
	ms := r.Rows
	for i, m := range ms {
		if r.Factor != nil && m.Key == schema.Credential(r.Factor.User) {
			ms[i].Fields = append(m.Fields, s.Users.ImportedFactor(r.Factor.User, r.Factor.Secret))
		}
	}
	if r.Key != nil {
		ms = append(ms, s.Federation.ImportedKey(r.Key.User, r.Key.DER)...)
	}
	if r.Token != nil {
		ms = append(ms, s.token(*r.Token)...)
	}
	return ms
}

func (s *Service) token(t Token) []store.Mutation {
	who := social.Identity{User: t.User, TokenID: t.ID, Expires: t.Expires, App: t.App.ID, Scopes: social.Scopes(strings.Join(t.App.Scopes, " "))}
	if who.Anonymous() {
		return []store.Mutation{oldids.PutToken(t.Text, s.OAuth.ClientToken(who))}
	}
	ours, grant := s.Users.ImportedGrant(who, t.App)
	ms := []store.Mutation{grant, oldids.PutToken(t.Text, ours)}
	if t.Push != nil { // its messages carry the token that the app knows
		ms = append(ms, s.Push.Put(who, t.Text, *t.Push))
	}
	return ms
}
