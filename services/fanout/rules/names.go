package rules

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// The two sides of a network split may let two accounts claim the same name. When the claims are
// merged, the earliest wins, and every other account with that name gets a substitute. A claim whose
// account never got the name ends instead. An account may get its name after its claim was merged with an
// earlier one. So the name is also checked when the account's credential changes, which happens whenever it
// gets a name.

// maxSubstitutes is the maximum number of replacements tried for a lost name.
const maxSubstitutes = 16

// claims resolves competing claims to a name.
func (d *derivation) claims(ctx context.Context, k store.Key, row crdt.Row) error {
	if _, _, succession := schema.Split(k); succession || len(row.Births) < 2 {
		return nil
	}
	row, err := d.getFromMajority(k)
	if err != nil || !row.Exists() {
		return err
	}
	first, _ := row.First()
	for _, claim := range row.Births {
		if user := string(claim.Value); user != string(first.Value) {
			if err := d.replaceLostName(ctx, k.Sort, claim, first); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkName checks whether the name that an account got had already been lost to an earlier
// claim.
func (d *derivation) checkName(ctx context.Context, user, name string) error {
	k := schema.Name(name)
	row, err := d.rows.Get(d.reads, k)
	if errors.Is(err, store.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	if _, lost := lostClaim(row, user); !lost {
		return nil
	}
	if row, err = d.getFromMajority(k); err != nil {
		return err
	}
	if claim, lost := lostClaim(row, user); lost {
		first, _ := row.First()
		return d.replaceLostName(ctx, name, claim, first)
	}
	return nil
}

// holds reports whether a user has the earliest claim to a name.
func holds(name crdt.Row, user string) bool {
	first, _ := name.First()
	return string(first.Value) == user
}

// lostClaim returns a user's claim to a name if there is an earlier one by another. A
// claim that is missing has not arrived yet, and may be the earliest.
func lostClaim(name crdt.Row, user string) (claim crdt.Birth, lost bool) {
	i := slices.IndexFunc(name.Births, func(b crdt.Birth) bool { return string(b.Value) == user })
	if i < 0 || holds(name, user) {
		return crdt.Birth{}, false
	}
	return name.Births[i], true
}

// getFromMajority reads a row from a majority, and fails if none is reachable: an account must not
// lose its name to a released claim just because one node has not received the release. It returns
// the zero Row if the row is absent.
func (d *derivation) getFromMajority(k store.Key) (crdt.Row, error) {
	row, err := d.rows.Get(consistency.Majority(d.reads), k)
	if errors.Is(err, store.ErrNotFound) {
		return crdt.Row{}, nil
	}
	return row, err
}

// isAbandoned reports whether the account of a claim has not got the name, and never will.
func (d *derivation) isAbandoned(name string, claim crdt.Birth) (bool, error) {
	if isKept, err := lookup.KeepsClaim(d.reads, d.rows, name, claim); err != nil || isKept {
		return false, err
	}
	if d.now().Sub(claim.Time.Time()) < lookup.ClaimLife {
		return false, errPostponed
	}
	if !d.isAllOnOwners(schema.User(string(claim.Value)).Slot) {
		return false, errInDoubt
	}
	everyone := consistency.Everyone(d.reads)
	isKept, err := lookup.KeepsClaim(everyone, d.rows, name, claim)
	if err == nil && !isKept && store.RequestOf(everyone).Missed() {
		err = errInDoubt
	}
	return !isKept, err
}

// replaceLostName renames a user who has lost the claim to a name to the first, if the account still has
// that name, and adds a notice. The notice's id is derived from the claim, so there is
// only one.
func (d *derivation) replaceLostName(ctx context.Context, name string, claim, first crdt.Birth) error {
	user := string(claim.Value)
	row, err := d.getFromMajority(schema.User(user))
	if err != nil || !row.Exists() {
		return err
	}
	u, err := schema.DecodeUser(user, row)
	if err != nil || u.Name() != name {
		return err
	}
	if isAbandoned, err := d.isAbandoned(name, first); err != nil {
		return err
	} else if isAbandoned {
		return d.endClaims(ctx, name, []crdt.Birth{first}) // which has the remaining claims resolved again
	}
	substitute, err := d.substitute(ctx, name, user)
	if err != nil {
		return err
	}
	var further []store.FieldValue
	if u.DisplayName == name {
		further = append(further, store.FieldValue{ID: schema.FieldDisplayName}) // the default is the username
	}
	slot, _ := social.SlotOf(user)
	notice := social.Notice{
		ID: social.DerivedID(slot, claim.Time.Time(), name, user), Kind: social.NoticeRenamed, At: d.now(),
		OldUsername: name, NewUsername: substitute,
	}
	ms := append(schema.Rename(user, substitute, further...),
		store.Mutation{Key: schema.Notice(user, notice.ID), Op: store.Put, Value: schema.EncodeNotice(notice)})
	_, err = d.rows.Write(ctx, store.Write{Mutations: ms})
	if errors.Is(err, store.ErrNotFound) {
		return nil // deleted meanwhile
	}
	if err != nil {
		return err
	}
	return d.endLostClaim(ctx, name, claim)
}

// endLostClaim removes a lost claim once its account is known to have another name.
func (d *derivation) endLostClaim(ctx context.Context, name string, claim crdt.Birth) error {
	user := string(claim.Value)
	row, err := d.getFromMajority(schema.User(user))
	if err != nil {
		return err
	}
	if row.Exists() {
		u, err := schema.DecodeUser(user, row)
		if err != nil {
			return err
		}
		if u.Name() == name {
			return errNameUnchanged
		}
	}
	return d.endClaims(ctx, name, []crdt.Birth{claim})
}

// errNameUnchanged makes fan-out retry: the write that gave the account the lost name has a later
// timestamp than the rename, and so overrode it.
var errNameUnchanged = errors.New("the account has its original name again")

// substitute claims a replacement name for a user who lost one, and returns it.
func (d *derivation) substitute(ctx context.Context, lost, user string) (string, error) {
	for i := range maxSubstitutes {
		name := social.SubstituteName(lost, user, i)
		_, err := d.rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{
			{Key: schema.Name(name), Op: store.Put, If: store.IfAbsent, Value: []byte(user)},
		}})
		if err == nil {
			return name, nil
		}
		if !errors.Is(err, store.ErrExists) {
			return "", err
		}
		row, err := d.getFromMajority(schema.Name(name))
		if err != nil {
			return "", err
		}
		if holds(row, user) {
			return name, nil // claimed before an interruption, or by another node just now
		}
	}
	return "", fmt.Errorf("no replacement for the name %s is available", lost)
}

// claimsOf returns a user's claims to a name.
func claimsOf(name crdt.Row, user string) []crdt.Birth {
	return slices.DeleteFunc(slices.Clone(name.Births), func(b crdt.Birth) bool { return string(b.Value) != user })
}

// endClaims ends exactly these claims to a name, and none made since they were read. The
// write needs a coordinator that has them.
func (d *derivation) endClaims(ctx context.Context, name string, claims []crdt.Birth) error {
	if len(claims) == 0 {
		return nil
	}
	key := schema.Name(name)
	had := new(store.Request)
	for _, c := range claims {
		had.Record(store.Receipt{Partition: d.partitionOf(key.Slot), Dot: c.Dot})
	}
	_, err := d.rows.Write(store.WithRequest(ctx, had), store.Write{Serial: true, Mutations: []store.Mutation{
		{Key: key, Op: store.Remove, Ends: dots(claims)},
	}})
	return err
}

func dots(births []crdt.Birth) []causal.Dot {
	all := make([]causal.Dot, len(births))
	for i, b := range births {
		all[i] = b.Dot
	}
	return all
}
