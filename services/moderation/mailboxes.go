package moderation

import (
	"cmp"
	"context"
	"errors"

	"grapevine/services/moderation/policy"
	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// Each suspension has rules of its own for the account's mailboxes, whose IDs follow from the action. So lifting
// one leaves those of other suspensions and of admins, in whichever order the sides of a split meet.

// mailboxesUpdated is the state of an action's timer once updateMailboxes has run.
const mailboxesUpdated = "mailboxes updated"

// hashesOf includes an unconfirmed address, since an account works without confirming it.
func hashesOf(mailbox social.Mailbox) (hashes []string) {
	for _, address := range []string{mailbox.Address, mailbox.Unconfirmed} {
		if address != "" {
			hashes = append(hashes, text.MailboxHashes(address)[0])
		}
	}
	return hashes
}

// hashesOfAccount is hashesOf with the people to whom an account is linked, who are blocked like mailboxes.
func (s *Service) hashesOfAccount(ctx context.Context, user string, mailbox social.Mailbox) ([]string, error) {
	people, err := s.Users.Identities(ctx, user)
	hashes := hashesOf(mailbox)
	for _, person := range people {
		hashes = append(hashes, policy.IdentityHash(person.ID))
	}
	return hashes, err
}

// updateMailboxes adds the rules of a suspension, or removes those of the suspensions that were lifted.
func (s *Service) updateMailboxes(ctx context.Context, a social.Action) (changed bool, _ error) {
	if a.Action != social.ActSuspend && a.Action != social.ActRestore {
		return false, nil
	}
	history, err := lookup.History(ctx, s.Rows, a.User)
	var ms []store.Mutation
	for _, e := range history {
		for _, hash := range e.Mailboxes {
			r := policy.SuspensionRule(e.Action, hash)
			if history.IsUndone(e.ID) {
				ms = append(ms, schema.RemoveSignUpRule(r)...)
			} else if e.ID == a.ID {
				ms = append(ms, schema.PutSignUpRule(r)...)
			}
		}
	}
	if len(ms) == 0 {
		return false, err
	}
	_, err = s.Rows.Write(ctx, store.Write{Mutations: append(ms, policy.ListChanged(social.SignUpRule{List: social.BlockedMailboxes})...)})
	return true, err
}

// applySkippedRules refuses to approve an applicant whom the rules would have refused, had the sign-up reached them.
func (s *Service) applySkippedRules(ctx context.Context, m target) error {
	signUp, err := s.report(ctx, social.Identity{}, m.user.ID)
	if err != nil && social.KindOf(err) != social.NotFound {
		return err
	} else if signUp.Summary != policy.RulesNotReached {
		return nil
	}
	people, err := s.Users.Identities(ctx, m.user.ID)
	for _, person := range people {
		err = cmp.Or(err, s.Policy.CheckIdentity(ctx, person))
	}
	if address := cmp.Or(m.mailbox.Address, m.mailbox.Unconfirmed); address != "" && err == nil {
		_, err = s.Policy.CheckAddress(ctx, address)
	}
	if social.KindOf(err) == social.Forbidden || errors.Is(err, social.ErrAddressRefused) {
		return social.Errorf(social.Conflict, "the rules for sign-ups block the address or the single sign-on of @%s, "+
			"and could not be reached at the sign-up; reject it, or remove the rule first", m.user.Username)
	}
	return err
}
