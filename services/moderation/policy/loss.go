package policy

import (
	"context"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// ClosedSettings returns the rows with which the community's slot starts again after it was lost. Without them,
// anybody could read and sign up, and the first admin's link would be valid again.
func (s *Service) ClosedSettings(ctx context.Context) ([]store.Mutation, error) {
	ms, err := s.PatchMutations(ctx, social.SettingsPatch{SignUp: new(social.SignUpClosed), MembersOnly: new(true)})
	return append(ms, store.Mutation{Key: schema.FirstAdmin(s.Cluster()), Op: store.Put}), err
}

// RestoredSettings returns the rows to add when the community's slot is restored from a backup, which may be from
// before it restricted sign-up or became members-only.
func (s *Service) RestoredSettings(ctx context.Context) ([]store.Mutation, error) {
	patch := social.SettingsPatch{SignUp: new(social.SignUpClosed)}
	if s.MembersOnly() {
		patch.MembersOnly = new(true)
	}
	ms, err := s.PatchMutations(ctx, patch)
	return append(ms, Reload(), store.Mutation{Key: schema.FirstAdmin(s.Cluster()), Op: store.Put}), err
}

// CloseSignUp prepares for other slots to start empty. The usernames of their accounts, which other
// people and servers know, may then be free.
func (s *Service) CloseSignUp(ctx context.Context) error {
	ms, err := s.PatchMutations(ctx, social.SettingsPatch{SignUp: new(social.SignUpClosed)})
	if err != nil {
		return err
	}
	_, err = s.Rows.Write(ctx, store.Write{Mutations: ms})
	return err
}
