package users

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Update changes the profile of the authenticated user, whom ref must name. Each field merges
// independently. A new username is claimed first. Unless the community has federated, the old one
// then stops working, and others can claim it as soon as fan-out has released it.
func (s *Service) Update(ctx context.Context, who social.Identity, ref string, patch social.UserPatch) (social.User, error) {
	if patch.Username != nil {
		folded, _ := cutName(*patch.Username)
		patch.Username = &folded
	}
	if patch.Bio != nil {
		bio := text.Lines(*patch.Bio)
		patch.Bio = &bio
	}
	patch.Avatar, patch.Header = unsigned(patch.Avatar), unsigned(patch.Header)
	if err := validatePatch(patch); err != nil {
		return social.User{}, err
	}
	if patch.Data != nil {
		data, err := social.ParseData(*patch.Data)
		if err != nil {
			return social.User{}, err
		}
		patch.Data = &data
	}
	u, err := txn.Result(ctx, who.User, func(tx context.Context) (social.User, error) { return s.Own(tx, who, ref) })
	if err != nil {
		return social.User{}, err
	}
	if patch.Username != nil && *patch.Username == u.Name() {
		patch.Username = nil // it may be an imported one that nobody could choose
	}
	if patch.Username != nil {
		if err := validateName(*patch.Username); err != nil {
			return social.User{}, err
		}
	}
	if who.App != "" && patch.Username != nil {
		return social.User{}, &social.Error{
			Kind: social.Forbidden, Code: social.CodeAppsNotAllowed, Field: "username",
			Detail: "cannot be changed by an app; log in with the password",
		}
	}
	if err := s.screen(ctx, patch); err != nil {
		return social.User{}, err
	}
	if patch.Username != nil {
		return s.rename(ctx, u, patch)
	}
	return s.update(ctx, u.ID, patch)
}

// update writes a patch, whose username, if it has one, is new and has been claimed.
func (s *Service) update(ctx context.Context, user string, wanted social.UserPatch) (social.User, error) {
	return txn.Result(ctx, user, func(tx context.Context) (social.User, error) {
		u, err := s.Get(tx, user)
		if err != nil {
			return u, err
		}
		patch := wanted
		ms, err := pictureRemovals(u, patch)
		if err != nil {
			return u, err
		}
		ms = append(ms, s.verification(social.User{ID: user, Fields: patch.Fields})...)
		own := []store.Mutation{edit(user, patch)} // even without fields, so that the reply can say how many copies there are
		if patch.Username != nil {
			if u.DisplayName == u.Username && patch.DisplayName == nil {
				patch.DisplayName = new(string) // it follows the username
			}
			if own, err = s.renaming(tx, u, patch); err != nil {
				return u, err
			}
		}
		if _, err := s.rows.Write(tx, store.Write{Mutations: slices.Concat(own, ms, reachChanges(u, patch))}); err != nil {
			return u, fmt.Errorf("update user %s: %w", user, err)
		}
		return patched(u, patch), nil
	})
}

// verification returns the mutation that has the links of a profile verified, if it has any.
func (s *Service) verification(u social.User) []store.Mutation {
	if s.publicURL == "" || len(u.Links()) == 0 {
		return nil
	}
	return []store.Mutation{schema.Timer{At: s.now().Truncate(time.Hour), Kind: schema.LinksChanged, Subject: u.ID}.Put()} // so that repeats share a row
}

// edit returns the mutation for the fields of a patch, except the username.
func edit(user string, patch social.UserPatch) store.Mutation {
	m := store.Mutation{Key: schema.User(user), Op: store.Update, If: store.IfExists}
	set := func(id uint8, value *string) {
		if value != nil {
			m.Fields = append(m.Fields, store.FieldValue{ID: id, Value: []byte(*value)})
		}
	}
	set(schema.FieldDisplayName, patch.DisplayName)
	set(schema.FieldBio, patch.Bio)
	set(schema.FieldAvatar, patch.Avatar)
	set(schema.FieldHeader, patch.Header)
	set(schema.FieldData, (*string)(patch.Data))
	if patch.Fields != nil {
		m.Fields = append(m.Fields, store.FieldValue{ID: schema.FieldProfile, Value: schema.EncodeProfile(*patch.Fields)})
	}
	for _, f := range patchedFlags(new(social.User), patch) {
		m.Fields = append(m.Fields, schema.Flag(f.field, *f.wanted))
	}
	return m
}

// screen refuses a patch with words that the community does not allow.
func (s *Service) screen(ctx context.Context, patch social.UserPatch) error {
	if s.policy == nil {
		return nil
	}
	u := patched(social.User{}, patch)
	var lines []string
	if u.Fields != nil {
		for _, f := range *u.Fields {
			lines = append(lines, f.Name, f.Value)
		}
	}
	return cmp.Or(s.policy.Screen(ctx, "username", u.Username), s.policy.Screen(ctx, "display_name", u.DisplayName),
		s.policy.Screen(ctx, "bio", u.Bio), s.policy.Screen(ctx, "fields", lines...))
}

// MutedWords returns the phrases muted by the authenticated user, whom ref must name.
func (s *Service) MutedWords(ctx context.Context, who social.Identity, ref string) ([]string, error) {
	if _, err := s.Own(ctx, who, ref); err != nil {
		return nil, err
	}
	row, err := s.rows.Get(ctx, schema.User(who.User))
	if err != nil {
		return nil, fmt.Errorf("read user %s: %w", who.User, err)
	}
	return schema.MutedWords(row)
}

// MuteWords replaces those phrases.
func (s *Service) MuteWords(ctx context.Context, who social.Identity, ref string, words []string) error {
	if _, err := s.Own(ctx, who, ref); err != nil {
		return err
	}
	if len(words) > social.MaxMutedWords || text.NewPhrases(words).Len() < len(words) {
		return social.InvalidField("words", "must have at most %d entries, none of them empty", social.MaxMutedWords)
	}
	for i, word := range words {
		if err := validateText(fmt.Sprintf("words[%d]", i), word, social.MaxPhrase, unicode.IsControl); err != nil {
			return err
		}
	}
	_, err := s.rows.Write(ctx, store.Write{Mutations: []store.Mutation{
		schema.Set(schema.User(who.User), store.FieldValue{ID: schema.FieldMutedWords, Value: schema.EncodeTexts(words)}),
	}})
	return err
}

// unsigned returns the path of an uploaded image without its signature, so that a client can send back
// the profile that it has read. It returns any other picture unchanged.
func unsigned(picture *string) *string {
	if picture == nil || social.MediaOf(*picture) == "" {
		return picture
	}
	path, _, _ := strings.Cut(*picture, "?")
	return &path
}

// pictureRemovals returns the mutations that delete the uploaded images that a patch replaces. It
// rejects uploaded images that do not belong to the profile.
func pictureRemovals(u social.User, patch social.UserPatch) ([]store.Mutation, error) {
	var ms []store.Mutation
	for _, p := range []struct {
		name string
		old  string
		next *string
	}{{"avatar", u.Avatar, patch.Avatar}, {"header", u.Header, patch.Header}} {
		if p.next == nil || *p.next == p.old {
			continue
		}
		if social.MediaOf(*p.next) != "" {
			return nil, social.InvalidField(p.name, "is the path of a different image; upload the image with PUT /v1/users/{user}/%s", p.name)
		}
		ms = append(ms, schema.EndPicture(u.ID, p.old)...)
	}
	return ms, nil
}

// rename claims the name in a patch, and then writes the patch.
func (s *Service) rename(ctx context.Context, u social.User, patch social.UserPatch) (social.User, error) {
	name := *patch.Username
	claimed, err := s.claimAnother(ctx, name, u.ID)
	if err != nil && !errors.Is(err, store.ErrDurability) {
		return u, fmt.Errorf("claim name %s: %w", name, err)
	}
	u, err = s.update(ctx, u.ID, patch)
	return u, s.releaseOnFailure(ctx, name, claimed.Dot, err)
}

// renaming returns the mutations of a patch with a new username. They record the old one.
func (s *Service) renaming(ctx context.Context, u social.User, patch social.UserPatch) ([]store.Mutation, error) {
	name := *patch.Username
	ms := append(schema.Rename(u.ID, name, edit(u.ID, patch).Fields...), schema.KeepName(u.ID, u.Name()))
	if name == u.Name() {
		return ms, nil
	}
	_, err := s.isFormerName(ctx, u.ID, name)
	// The new name is kept too, in case a rename on another side of a split overrides this one.
	return append(ms, schema.KeepName(u.ID, name)), err
}

func patched(u social.User, patch social.UserPatch) social.User {
	set := func(field, value *string) {
		if value != nil {
			*field = *value
		}
	}
	set(&u.Username, patch.Username)
	set(&u.DisplayName, patch.DisplayName)
	set(&u.Bio, patch.Bio)
	set(&u.Avatar, patch.Avatar)
	set(&u.Header, patch.Header)
	u.Data = *cmp.Or(patch.Data, &u.Data)
	for _, f := range patchedFlags(&u, patch) {
		*f.is = *f.wanted
	}
	if patch.Fields != nil {
		if u.Fields = patch.Fields; len(*u.Fields) == 0 {
			u.Fields = nil
		}
	}
	if u.DisplayName == "" {
		u.DisplayName = u.Username
	}
	return u
}

// noticesShown is the maximum number of notices shown, latest first.
const noticesShown = 20

// Notices returns the system's messages to the user, newest first.
func (s *Service) Notices(ctx context.Context, who social.Identity) ([]social.Notice, error) {
	entries, err := s.rows.Scan(ctx, schema.Of(schema.FamilyNotice, who.User, "", true, noticesShown))
	if err != nil {
		return nil, fmt.Errorf("read notices of %s: %w", who.User, err)
	}
	var notices []social.Notice
	for _, e := range entries {
		n, err := schema.DecodeNotice(schema.Other(e.Key), e.Row)
		if err != nil {
			return nil, err
		}
		notices = append(notices, n)
	}
	return notices, nil
}

// Dismiss removes a notice of the authenticated user, whom ref must name. It does nothing if there
// is no such notice.
func (s *Service) Dismiss(ctx context.Context, who social.Identity, ref, notice string) error {
	u, err := s.Own(ctx, who, ref)
	if err != nil {
		return err
	}
	if _, ok := social.SlotOf(notice); !ok {
		return social.Errorf(social.NotFound, "there is no notice %.40q", notice)
	}
	_, err = s.rows.Write(ctx, store.Write{Mutations: []store.Mutation{{Key: schema.Notice(u.ID, notice), Op: store.Remove}}})
	if err != nil {
		return fmt.Errorf("dismiss notice: %w", err)
	}
	return nil
}
