package users

import (
	"context"
	"errors"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// Imported returns the mutations that make an account which comes from elsewhere, and its
// username as it is compared. The claim to that is up to the caller, and comes first. PHC is the
// hash of the password; if it is empty, nobody can log in. The error is Invalid if an account
// cannot be like this.
func Imported(u social.User, phc string, now time.Time) (ms []store.Mutation, username string, err error) {
	u.Username, u.Bio = social.FoldName(u.Username), text.Lines(u.Bio)
	patch := social.UserPatch{
		Username: &u.Username, DisplayName: &u.DisplayName, Bio: &u.Bio, Avatar: &u.Avatar, Header: &u.Header, Fields: u.Fields,
	}
	if err := validatePatch(patch); err != nil {
		return nil, "", err
	}
	if err := CheckHash(phc); err != nil {
		return nil, "", err
	}
	if _, err := endedPictures(social.User{}, patch); err != nil {
		return nil, "", err
	}
	if u.CreatedAt.After(now.Add(time.Minute)) {
		return nil, "", social.InvalidField("created_at", "lies in the future")
	}
	account := store.Mutation{Key: schema.User(u.ID), Op: store.Put, If: store.IfAbsent, Value: schema.EncodeUser(u)}
	for id, value := range map[uint8]string{schema.FieldAvatar: u.Avatar, schema.FieldHeader: u.Header} {
		if value != "" {
			account.Fields = append(account.Fields, store.FieldValue{ID: id, Value: []byte(value)})
		}
	}
	if u.Fields != nil {
		account.Fields = append(account.Fields, store.FieldValue{ID: schema.FieldProfile, Value: schema.EncodeProfile(*u.Fields)})
	}
	return []store.Mutation{
		account, {Key: schema.Credential(u.ID), Op: store.Put, Value: schema.EncodeCredential(u.Username, phc)},
	}, u.Username, nil
}

// CheckHash returns an Invalid error if passwords cannot be compared with a hash. An empty one
// is none.
func CheckHash(phc string) error {
	if phc == "" {
		return nil
	}
	if _, _, _, err := parsePHC(phc); err != nil {
		return social.InvalidField("password_hash", "must be an Argon2id hash in PHC format, of at most 64 MiB and 10 passes: %v", err)
	}
	return nil
}

// Claim claims a username for an account that is about to be made, also after an earlier
// attempt. The error is a Conflict if another account has the name.
func (s *Service) Claim(ctx context.Context, username, user string) error {
	if holder, err := s.claimant(ctx, username); err == nil && holder == user {
		return nil
	}
	_, err := s.claim(ctx, username, user, "")
	if errors.Is(err, store.ErrDurability) {
		return nil
	}
	return err
}
