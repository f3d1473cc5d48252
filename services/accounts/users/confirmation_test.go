package users_test

import (
	"context"
	"errors"
	"testing"

	"grapevine/services/accounts/users"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
)

// outbox records the messages that are sent.
type outbox []social.MailMessage

func (o *outbox) Send(_ context.Context, m social.MailMessage) error {
	*o = append(*o, m)
	return nil
}

func (*outbox) SendReset(context.Context, string, string) error { return errors.ErrUnsupported }

func TestOnlyTheTokenOfTheSignUpCorrectsAnUnconfirmedAddress(t *testing.T) {
	t.Parallel()
	var sent outbox
	ctx := t.Context()
	s, err := users.New(users.Config{Secrets: secrets.NewKeyring(secrets.Secret{}), Rows: servicetest.New(nil), HashCost: cheap, Mail: &sent})
	if err != nil {
		t.Fatal(err)
	}
	first, err := s.CreateForApp(ctx, social.NewUser{Username: "ada", Password: "a long password"}, "typo@example.org")
	if err != nil {
		t.Fatal(err)
	}
	other := social.Identity{User: first.User, TokenID: "another"}
	wantKind(t, "another token", s.ResendConfirmation(ctx, other, "eve@example.org"), social.Forbidden, "email")
	if err := errors.Join(s.ResendConfirmation(ctx, first, "ada@example.org"), s.ResendConfirmation(ctx, other, "")); err != nil || len(sent) != 3 || sent[2].To != "ada@example.org" {
		t.Fatalf("sent %+v: %v", sent, err)
	}
	wantKind(t, "the code for the old address", s.ConfirmEmail(ctx, sent[0].Code), social.NotFound, "code")
	if err := s.ConfirmEmail(ctx, sent[2].Code); err != nil {
		t.Fatal(err)
	}
	if confirmed, err := s.EmailConfirmed(ctx, first); err != nil || !confirmed {
		t.Errorf("confirmed: %v, %v", confirmed, err)
	}
	wantKind(t, "after the confirmation", s.ResendConfirmation(ctx, first, "eve@example.org"), social.Forbidden, "")
}
