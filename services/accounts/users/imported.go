package users

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// Imported returns the mutations that create an imported account, and its normalized username. The
// caller must claim that name first. Nobody can log in until ImportedCredentials have been written.
// The error is Invalid if the account is not valid.
func Imported(u social.User, now time.Time) (ms []store.Mutation, username string, err error) {
	u.Username, _ = cutName(u.Username)
	u.Bio = text.Lines(u.Bio)
	patch := social.UserPatch{
		Username: &u.Username, DisplayName: &u.DisplayName, Bio: &u.Bio, Avatar: &u.Avatar, Header: &u.Header, Fields: u.Fields,
	}
	if err := cmp.Or(validateName(u.Username), validatePatch(patch)); err != nil {
		return nil, "", err
	}
	if _, err := pictureRemovals(social.User{}, patch); err != nil {
		return nil, "", err
	}
	if u.Data, err = social.ParseData(u.Data); err != nil {
		return nil, "", err
	}
	if u.CreatedAt.After(now.Add(time.Minute)) {
		return nil, "", social.InvalidField("created_at", "is in the future")
	}
	account := store.Mutation{Key: schema.User(u.ID), Op: store.Put, If: store.IfAbsent, Value: schema.EncodeUser(u)}
	for id, value := range map[uint8]string{
		schema.FieldAvatar: u.Avatar, schema.FieldHeader: u.Header, schema.FieldData: string(u.Data),
	} {
		if value != "" {
			account.Fields = append(account.Fields, store.FieldValue{ID: id, Value: []byte(value)})
		}
	}
	if u.Fields != nil {
		account.Fields = append(account.Fields, store.FieldValue{ID: schema.FieldProfile, Value: schema.EncodeProfile(*u.Fields)})
	}
	return []store.Mutation{
		account, {Key: schema.Credential(u.ID), Op: store.Put, Value: schema.EncodeCredential(u.Username, "")},
	}, u.Username, nil
}

// ImportedCredentials returns the credential fields and further rows that give an imported account
// a password hash and a confirmed e-mail address. Either may be empty. Values that the credential
// has, or once had, are not changed. The error is Invalid if one of them cannot be used.
func ImportedCredentials(user string, credential crdt.Row, hash, address string) (fields []store.FieldValue, ms []store.Mutation, err error) {
	if hash = strings.TrimSpace(hash); hash != "" {
		if _, _, _, err := parsePHC(hash); err != nil && !isBcrypt(hash) {
			return nil, nil, social.InvalidField("password_hash", "must be a bcrypt hash ($2a$, $2b$ or $2y$) with a cost of at most 15, or an Argon2id hash in "+
				"PHC format with at most 64 MiB and 10 passes; otherwise omit it and set an email, so that the user can reset the password")
		}
		if had, _ := schema.DecodeCredential(credential); had.PHC == "" {
			fields = append(fields, schema.Text(schema.FieldHash, hash))
		}
	}
	if strings.TrimSpace(address) != "" {
		if address, err = addressOf(address); err != nil {
			return nil, nil, err
		}
		if _, had := credential.Field(schema.FieldEmail); !had {
			fields = append(fields, schema.Text(schema.FieldEmail, address))
			ms = append(ms, store.Mutation{Key: schema.Address(user, address), Op: store.Put})
		}
	}
	return fields, ms, nil
}

// ImportedFactor returns the field that gives a credential the secret of an authenticator. An empty one closes
// the account: no code matches, and only a recovery code or a reset code from the staff opens it.
func (s *Service) ImportedFactor(user, secret string) store.FieldValue {
	if secret == "" {
		return schema.Text(schema.FieldFactor, sealedFactor)
	}
	return schema.Text(schema.FieldFactor, s.sealFactor(user, secret))
}

var errNoPassword = social.Errorf(social.Unauthenticated,
	"this server has moved, and needs a new password; open the link that was sent to the account's email address").
	WithCode(social.CodePasswordResetRequired)

// mailPassword answers a wrong password. It sends a reset code to an account whose former server had the password checked elsewhere, until it has its own.
func (s *Service) mailPassword(ctx context.Context, a account, entered string) error {
	if !schema.IsSet(a.credential, schema.FieldMailPassword) || a.Email == "" || a.PHC != "" && !isBcrypt(a.PHC) {
		return errWrongLogin
	}
	var refusal error = errNoPassword
	if s.limitShared(ctx, tooManyEmails, toMailbox(a.Email)) == nil {
		if err := s.mail.SendReset(ctx, a.user.Name(), ""); social.CodeOf(err) == social.CodeEmailNotSetUp {
			refusal = err
		} else if err != nil {
			return err
		}
	}
	if name, _ := cutName(entered); name != a.user.Name() || s.membersOnly() { // who is a member is private then
		return errWrongLogin
	}
	return refusal
}

// ImportedGrant returns a token for the access that an account gave to an app, and the mutation that makes it valid.
// It lasts until it is revoked, unless who has an expiry.
func (s *Service) ImportedGrant(who social.Identity, app social.AuthorizedApp) (string, store.Mutation) {
	who.Expires = cmp.Or(who.Expires, never)
	return s.grant(who, app)
}

// Claim claims a username for an account that is about to be created. It also succeeds if an
// earlier attempt made the claim. The error is Conflict if another account has the name.
func (s *Service) Claim(ctx context.Context, username, user string) error {
	if holder, err := s.claimant(store.ConfirmReads(ctx), username); err == nil && holder == user {
		return nil
	}
	_, err := s.claim(ctx, username, user, "")
	if errors.Is(err, store.ErrDurability) {
		return nil
	}
	return err
}
