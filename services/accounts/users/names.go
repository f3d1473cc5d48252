package users

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// People go on writing to a name that they know. So a claim outlives a rename and a deletion, and a former name leads
// to its account. maxFormerNames limits the names that one account keeps.
const maxFormerNames = 20

// cutName returns a normalized username, and whether it was written with a leading @.
func cutName(ref string) (name string, ok bool) {
	name, ok = strings.CutPrefix(social.FoldName(ref), "@")
	return social.FoldName(name), ok
}

// validName reports whether a folded name is a valid username.
func validName(name string) bool {
	if len(name) < 1 || len(name) > social.MaxUsername {
		return false
	}
	for _, c := range []byte(name) {
		if (c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '_' {
			return false
		}
	}
	return true
}

// claimant returns the id of the user with the winning claim to a name.
func (s *Service) claimant(ctx context.Context, name string) (string, error) {
	if !validName(name) {
		return "", noUser("@" + name)
	}
	row, err := s.rows.Get(ctx, schema.Name(name))
	if errors.Is(err, store.ErrNotFound) {
		return "", noUser("@" + name)
	}
	if err != nil {
		return "", fmt.Errorf("read name %s: %w", name, err)
	}
	return s.winner(ctx, name, row)
}

// winner returns the id in the row of a name, or "" if there is no claim. Of several claims, the earliest wins whose
// account has got the name. Fan-out soon ends the others.
func (s *Service) winner(ctx context.Context, name string, row crdt.Row) (string, error) {
	for {
		first, _ := row.First()
		if len(row.Births) < 2 {
			return string(first.Value), nil
		}
		if isKept, err := lookup.KeepsClaim(ctx, s.rows, name, first); err != nil || isKept {
			return string(first.Value), err
		}
		row.Births = slices.DeleteFunc(slices.Clone(row.Births), func(b crdt.Birth) bool { return b.Dot == first.Dot })
	}
}

// IDs returns the ids of the users who have or had the names, in a slice as long as names. It has "" for a name that
// is free, or that of a deleted account.
func (s *Service) IDs(ctx context.Context, names []string) ([]string, error) {
	keys := make([]store.Key, len(names))
	for i, name := range names {
		if validName(name) {
			keys[i] = schema.Name(name)
		} else {
			keys[i] = schema.Name("") // a name that nobody has
		}
	}
	rows, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read %d names: %w", len(names), err)
	}
	ids := make([]string, len(names))
	for i, row := range rows {
		if ids[i], err = s.winner(ctx, names[i], row); err != nil {
			return nil, err
		}
	}
	s.clearDeleted(ctx, ids)
	return ids, nil
}

// clearDeleted replaces the ids of deleted accounts with "". It keeps those that cannot be read, so that a
// mention does not fail during a split.
func (s *Service) clearDeleted(ctx context.Context, ids []string) {
	users, err := s.GetMany(ctx, slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return id == "" }))
	visible := map[string]bool{}
	for _, u := range users {
		visible[u.ID] = true
	}
	for i, id := range ids {
		if err != nil || id == "" || visible[id] {
			continue
		}
		if deleted, _ := s.IsDeleted(ctx, id); deleted {
			ids[i] = ""
		}
	}
}

// IsDeleted reports whether a ref names a deleted account.
func (s *Service) IsDeleted(ctx context.Context, ref string) (bool, error) {
	id, err := s.lookUp(ctx, ref)
	if social.KindOf(err) == social.NotFound {
		return false, nil
	} else if err != nil {
		return false, err
	}
	rows, err := s.rows.GetMany(ctx, []store.Key{schema.Credential(id), schema.Departed(id)})
	if err != nil {
		return false, fmt.Errorf("read account %s: %w", id, err)
	}
	return schema.IsGone(rows[0]) || rows[1].Exists(), nil
}

// checkNamed fails with NotFound if a ref is a name that does not lead to the user who has its claim, because that
// is being made or released.
func (s *Service) checkNamed(ctx context.Context, ref string, u social.User) error {
	name, isName := cutName(ref)
	if !isName || name == u.Name() || u.Origin != nil { // an address is not a claim
		return nil
	}
	if kept, err := s.keepsName(ctx, u.ID, name); err != nil || kept {
		return err
	}
	return noUser(ref)
}

// keepsName reports whether a name is a former one of a user.
func (s *Service) keepsName(ctx context.Context, user, name string) (bool, error) {
	if !validName(name) {
		return false, nil
	}
	rows, err := s.rows.GetMany(ctx, []store.Key{schema.FormerName(user, name)})
	if err != nil {
		return false, fmt.Errorf("read the former names of %s: %w", user, err)
	}
	return rows[0].Exists(), nil
}

// claimAnother claims a name for an account that has one. The receipt is zero if the account had kept it.
func (s *Service) claimAnother(ctx context.Context, name, user string) (store.Receipt, error) {
	former, err := txn.Result(ctx, user, func(tx context.Context) (bool, error) { return s.isFormerName(tx, user, name) })
	if err != nil {
		return store.Receipt{}, err
	}
	if former {
		if holder, _ := s.claimant(store.ConfirmReads(ctx), name); holder == user {
			return store.Receipt{}, nil
		}
	}
	return s.claim(ctx, name, user, "")
}

// formerNames selects the names that an account has had. Each side of a split keeps the limit by itself.
func formerNames(user string) store.Range {
	return schema.Of(schema.FamilyFormerName, user, "", false, 2*maxFormerNames)
}

// isFormerName reports whether an account has had a name. If not, it fails with Conflict if the account has had too many.
func (s *Service) isFormerName(ctx context.Context, user, name string) (bool, error) {
	former, err := s.rows.Scan(ctx, formerNames(user))
	if err != nil || slices.Contains(schema.Others(former), name) {
		return err == nil, err
	}
	if len(former) > maxFormerNames { // the current one is among them
		return false, &social.Error{Kind: social.Conflict, Field: "username", Detail: fmt.Sprintf(
			"has been changed %d times, and the former names stay reserved; choose one of those", maxFormerNames)}
	}
	return false, nil
}

// claim claims a name for a user, or fails with Conflict. An error that wraps store.ErrDurability
// means that the claim is confirmed, but has fewer copies than requested. key, if not empty, is the
// Idempotency-Key of the sign-up.
//
// An address that other servers may have seen must not be lost to a claim from the other side of a split. So in a
// community that has federated, a claim is confirmed by a majority of the name's owners.
func (s *Service) claim(ctx context.Context, name, user, key string) (store.Receipt, error) {
	client := store.RequestOf(ctx)
	if s.hasFederated(ctx) {
		ctx = store.WithSession(ctx, &store.Request{Consistency: store.Strong, ID: client.Name()})
	}
	m := store.Mutation{Key: schema.Name(name), Op: store.Put, If: store.IfAbsent, Value: []byte(user)}
	if key != "" {
		m.Fields = []store.FieldValue{{ID: schema.FieldClaimKey, Value: schema.ClaimKey(user, key)}}
	}
	claimed, err := s.rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{m}})
	if errors.Is(err, store.ErrExists) {
		m.If = store.Always
		claimed, err = s.takeOver(ctx, name, m)
	}
	client.Record(claimed)
	if errors.Is(err, store.ErrOneCopy) {
		// Otherwise a retry would find the name taken. The release needs no more copies than the claim has.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
		defer cancel()
		released := s.release(store.WithSession(ctx, &store.Request{Durability: 1}), name, claimed.Dot)
		return store.Receipt{}, errors.Join(fmt.Errorf("%w: no second node has the claim", store.ErrUnavailable), released)
	}
	return claimed, err
}

// takeOver takes over an abandoned claim. The succession row lets only one of several concurrent
// requests through.
func (s *Service) takeOver(ctx context.Context, name string, claim store.Mutation) (store.Receipt, error) {
	confirm := consistency.Majority(ctx)
	row, err := s.rows.Get(confirm, schema.Name(name))
	if errors.Is(err, store.ErrNotFound) {
		return store.Receipt{}, taken(name)
	}
	if err != nil {
		return store.Receipt{}, err
	}
	first, _ := row.First()
	holder := string(first.Value)
	if s.now().Sub(first.Time.Time()) < lookup.ClaimLife {
		return store.Receipt{}, taken(name)
	}
	if err := s.requireAbandoned(confirm, name, first); err != nil {
		return store.Receipt{}, err
	}
	if !s.ownersHaveAll(ctx, schema.User(holder).Slot) {
		return store.Receipt{}, fmt.Errorf("find the account that has claimed %s: %w", name, store.ErrUnavailable)
	}
	if err := s.requireAbandoned(consistency.Everyone(ctx), name, first); err != nil {
		return store.Receipt{}, err
	}
	claim.Ends = []causal.Dot{first.Dot}
	claimed, err := s.rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{
		{Key: schema.Succession(name, holder), Op: store.Put, If: store.IfAbsent},
		claim,
	}})
	if errors.Is(err, store.ErrExists) {
		return store.Receipt{}, taken(name)
	}
	return claimed, err
}

// requireAbandoned fails unless the rows that it reads show that the account of a claim does not have the name.
func (s *Service) requireAbandoned(ctx context.Context, name string, claim crdt.Birth) error {
	isKept, err := lookup.KeepsClaim(ctx, s.rows, name, claim)
	if err == nil && isKept {
		return taken(name)
	}
	return err
}

// release removes a claim for which no account was created. Other users' claims are kept.
func (s *Service) release(ctx context.Context, name string, claim causal.Dot) error {
	_, err := s.rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{
		{Key: schema.Name(name), Op: store.Remove, Ends: []causal.Dot{claim}},
	}})
	return err
}

func taken(name string) error {
	return &social.Error{
		Kind: social.Conflict, Code: social.CodeUsernameTaken, Field: "username",
		Detail: fmt.Sprintf("%s is taken; choose another", name),
	}
}
