package httpapi

import (
	"context"

	"grapevine/services/social"
)

// fakeRestoring has one overdue email, and restores any account.
type fakeRestoring struct{}

func (fakeRestoring) RestoreAccount(_ context.Context, in social.AccountRestore) (social.RestoredAccount, error) {
	return social.RestoredAccount{Account: in.Account}, nil
}

func (fakeRestoring) Overdue(context.Context) ([]social.Overdue, error) {
	return []social.Overdue{{Kind: social.OverdueMail, Count: 1}}, nil
}

func (fakeRestoring) SettleOverdue(context.Context, social.OverdueQuery, bool) (social.SettledOverdue, error) {
	return social.SettledOverdue{Count: 1}, nil
}
