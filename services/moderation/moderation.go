// Package moderation lets a community govern itself: members report, moderators act, and those
// concerned are told and may answer. Every act is one write together with its entry in the audit log.
// DESIGN.md says what a split does to it.
package moderation

import (
	"context"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"grapevine/services/moderation/policy"
	"grapevine/services/platform/schema"
	"grapevine/services/posts"
	"grapevine/services/social"
	"grapevine/services/users"
	"grapevine/store"
)

// Jobs is what the service needs of services/jobs, which keeps the posts that are held.
type Jobs interface {
	Order(ctx context.Context, who social.Identity, in social.NewJob, files []string) (social.Job, error)
	Get(ctx context.Context, who social.Identity, id string) (social.Job, error)
	Delete(ctx context.Context, who social.Identity, id string) error
}

// Media is what the service needs of services/media, which keeps the evidence of reports and the community's picture.
type Media interface {
	UploadCommunityPicture(ctx context.Context, r io.Reader) (social.Media, error)
	Preserve(ctx context.Context, id, report string) (string, error)
}

// Service implements moderation. All its fields are required. It is safe for concurrent use. The
// bounds that the tags of its inputs state are the caller's to check.
type Service struct {
	Rows   store.Rows
	Users  *users.Service
	Posts  *posts.Service
	Policy *policy.Service
	Jobs   Jobs
	Media  Media
	Mail   users.Mail
	// Ended is called after the tokens of an account were ended.
	Ended func(ctx context.Context, user string)
	Now   func() time.Time

	community atomic.Pointer[social.Community] // as it was last read
}

// staff is somebody who may moderate.
type staff struct {
	id, name string
	rank     int
}

// operator is whoever has the cluster's secret, and stands above admins.
var operator = staff{id: "operator", rank: social.RoleAdmin.Rank() + 1}

// staff returns who, or Forbidden unless the account has a role or a higher one.
func (s *Service) staff(ctx context.Context, who social.Identity, least social.Role) (staff, error) {
	if who.User == social.Operators {
		return operator, nil
	}
	u, err := s.Users.Get(ctx, who.User)
	if err == nil && u.Role.Rank() < least.Rank() {
		err = social.Errorf(social.Forbidden, "this requires the %s role; an admin or the operator can grant it with `grapevine user role`", least)
	}
	return staff{u.ID, u.Username, u.Role.Rank()}, err
}

// over fails with Forbidden unless somebody stands above an account.
func (by staff) over(u social.User) error {
	if by.rank <= u.Role.Rank() {
		return social.Errorf(social.Forbidden, "@%s has the %s role; ask someone with a higher role, or the operator", u.Username, u.Role)
	}
	return nil
}

// newID returns an id in the slot of another.
func (s *Service) newID(beside string) string {
	slot, _ := social.SlotOf(beside)
	return social.NewID(slot, s.Now())
}

// entry begins an entry of the log, in the slot of an id.
func (s *Service) entry(by staff, act social.Act, beside, reason string) social.Action {
	id := s.newID(beside)
	return social.Action{ID: id, Action: act, CreatedAt: social.TimeOf(id), Moderator: by.id, ModeratorName: by.name, Reason: reason}
}

// entryOn begins an entry about an account.
func (s *Service) entryOn(by staff, act social.Act, u social.User, reason string) social.Action {
	a := s.entry(by, act, u.ID, reason)
	a.User, a.Username = u.ID, u.Username
	return a
}

// commit makes the changes of an action and logs it. When it returns, all owners in reach have both.
func (s *Service) commit(ctx context.Context, a social.Action, ms ...store.Mutation) error {
	if err := schema.WriteEverywhere(ctx, s.Rows, store.Write{Serial: true, Mutations: append(ms, schema.Logging(a))}); err != nil {
		return fmt.Errorf("%s: %w", a.Action, schema.Behind(err))
	}
	return nil
}

// document reads the first of some rows that exists, or returns NotFound.
func document[T any](ctx context.Context, rows store.Rows, keys ...store.Key) (none T, _ error) {
	found, err := schema.Surely(ctx, rows, keys...)
	if err != nil {
		return none, fmt.Errorf("read %s: %w", keys[0], err)
	}
	for _, row := range found {
		if row.Exists() {
			return schema.DecodeDocument[T](row)
		}
	}
	return none, missing(keys[0])
}

func missing(k store.Key) error {
	return social.Errorf(social.NotFound, "there is no %s %.40q", schema.KindOf(k.Family).Name, schema.Last(k))
}

// Log lists what moderators have done, newest first. It does not tell who of reports on who.
func (s *Service) Log(ctx context.Context, who social.Identity, cut social.PageRequest) (social.Page[social.Action], store.Coverage, error) {
	if _, err := s.staff(ctx, who, social.RoleModerator); err != nil {
		return social.Page[social.Action]{}, store.Coverage{}, err
	}
	page, coverage, err := schema.Documents(ctx, s.Rows, schema.Action(""), cut, func(a social.Action) bool {
		return a.User == who.User && a.Action == social.ActDismiss
	})
	for i, a := range page.Items {
		if a.User == who.User {
			page.Items[i].Report = ""
		}
	}
	return page, coverage, err
}

// User returns an account, also one that is hidden from everybody else.
func (s *Service) User(ctx context.Context, who social.Identity, ref string) (social.User, error) {
	_, u, err := s.facing(ctx, who, social.RoleModerator, ref)
	return u, err
}

// facing returns who, who must have a role, and the account of a ref.
func (s *Service) facing(ctx context.Context, who social.Identity, least social.Role, ref string) (staff, social.User, error) {
	by, err := s.staff(ctx, who, least)
	if err != nil {
		return by, social.User{}, err
	}
	u, _, err := s.Users.Inspect(ctx, ref)
	return by, u, err
}

// SetRole gives an account a role. Only the operator changes that of an admin, except that an admin
// may step down: otherwise one admin could demote another, and then suspend or reset the account.
func (s *Service) SetRole(ctx context.Context, who social.Identity, ref string, role social.Role) (social.User, error) {
	by, u, err := s.facing(ctx, who, social.RoleAdmin, ref)
	if err == nil && u.ID != by.id && u.Role != role {
		err = by.over(u)
	}
	if err != nil {
		return u, err
	}
	field := schema.Text(schema.FieldRole, string(role))
	if u.Role = role; role == social.RoleMember {
		field.Value = nil
	}
	return u, s.commit(ctx, s.entryOn(by, social.ActRole, u, string(role)), schema.Set(schema.User(u.ID), field))
}

// Reset returns a code that sets a new password for an account, whose owner gets a notice. With
// unlock it also ends two-factor log-in, which takes an admin.
func (s *Service) Reset(ctx context.Context, who social.Identity, ref string, unlock bool) (social.ResetCode, error) {
	least, reason := social.RoleModerator, "a password reset code"
	if unlock {
		least, reason = social.RoleAdmin, reason+", turning off two-factor authentication"
	}
	by, u, err := s.facing(ctx, who, least, ref)
	if err == nil {
		err = by.over(u)
	}
	if err != nil {
		return social.ResetCode{}, err
	}
	a := s.entryOn(by, social.ActReset, u, reason)
	if err := s.commit(ctx, a, schema.Noticing(a, "")); err != nil {
		return social.ResetCode{}, err
	}
	return s.Users.ResetCode(ctx, u, unlock)
}
