// Package moderation implements community moderation: members report, moderators act, and the
// affected users are notified and may appeal. Each action is written atomically with its audit log
// entry. DESIGN.md describes the behaviour during a network split.
package moderation

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"grapevine/crdt"
	"grapevine/services/accounts/users"
	"grapevine/services/content/posts"
	"grapevine/services/moderation/policy"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/files"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Jobs is the part of services/integrations/jobs used to store held posts.
type Jobs interface {
	Order(ctx context.Context, who social.Identity, in social.NewJob, files []string) (social.Job, error)
	Get(ctx context.Context, who social.Identity, id string) (social.Job, error)
	Delete(ctx context.Context, who social.Identity, id string) error
}

// Media is the part of services/content/media used to store the evidence of reports and the community's
// image.
type Media interface {
	UploadCommunityImage(ctx context.Context, which social.CommunityImage, r io.Reader) (social.Media, error)
	Preserve(ctx context.Context, owner string, file social.Media, report string) (string, error)
	Reinstate(ctx context.Context, id string) (social.Media, error)
	Hashes(ctx context.Context, thorough bool, ids ...string) (schema.FileHashes, error)
	FindCopies(ctx context.Context, h schema.FileHashes) (schema.FileHashes, []files.Use, error)
	FormerFiles(ctx context.Context, post string, limit int) (schema.FileHashes, error)
	Purge(ctx context.Context, h schema.FileHashes, subject string) error
}

// Inbox is the part of services/feeds/notify that has channels, and what staff want to hear of.
type Inbox interface {
	InspectMessage(ctx context.Context, id string) (social.ChannelMessage, error)
	InspectChannel(ctx context.Context, name string) (social.Channel, error)
	CheckReader(ctx context.Context, who social.Identity, channel string) error
	Preferences(ctx context.Context, who social.Identity) (social.NotificationPreferences, error)
}

// Service implements moderation. All its fields are required. It is safe for concurrent use. The
// caller must check the limits declared in the struct tags of its inputs.
type Service struct {
	Rows   store.Rows
	Users  *users.Service
	Posts  *posts.Service
	Policy *policy.Service
	Jobs   Jobs
	Media  Media
	Mail   users.Mail
	Web    delivery.Client // downloads block lists
	Inbox  Inbox
	// Object returns a file in a bucket and whether anyone may read it, or NotFound.
	Object func(ctx context.Context, bucket, key string) (_ schema.BucketObject, isPublic bool, _ error)
	// Backups returns the names of the backups that hold any of some blocks, which were first stored at a time.
	Backups func(ctx context.Context, blocks []store.BlockID, since time.Time) ([]string, error)
	// Ended is called after an account's tokens were revoked.
	Ended func(ctx context.Context, user string)
	Now   func() time.Time
	// UntrustedProxy is set if this node is behind a proxy, and trusts none.
	UntrustedProxy bool

	community atomic.Pointer[social.Community] // the last value read
	known     peerList
}

// staff is a user who may moderate.
type staff struct {
	id, name string
	rank     int
}

// operator is the holder of the cluster secret, and outranks admins.
var operator = staff{id: "operator", rank: social.RoleAdmin.Rank() + 1}

// staff returns the user as staff, or Forbidden unless the account has at least the given role.
func (s *Service) staff(ctx context.Context, who social.Identity, least social.Role) (staff, error) {
	if who.User == social.Operators {
		return operator, nil
	}
	u, err := s.Users.CheckRole(ctx, who.User, least)
	return staff{u.ID, u.Username, u.Role.Rank()}, err
}

// issuerField returns the field that records who as the issuer of something that takes a role.
func (s *Service) issuerField(ctx context.Context, who social.Identity) (store.FieldValue, error) {
	by, err := s.Policy.Issuers().Issue(ctx, who)
	by.IsStaff = true
	return by.Field(), err
}

// checkOutranks fails with Forbidden unless by has a higher rank than the account.
func (by staff) checkOutranks(u social.User) error {
	if by.rank <= u.Role.Rank() {
		return social.Errorf(social.Forbidden,
			"@%s has the %s role; ask someone with a higher role, or the operator", u.Username, u.Role).
			WithCode(social.CodeRoleRequired)
	}
	return nil
}

// checkUnrestricted fails with Forbidden for a moderator, if the community leaves resets and deletions to admins.
func (s *Service) checkUnrestricted(ctx context.Context, by staff) error {
	if by.rank >= social.RoleAdmin.Rank() {
		return nil
	}
	settings, err := s.Settings(ctx)
	if err == nil && settings.RestrictModerators {
		err = social.Errorf(social.Forbidden,
			"in this community only admins can reset passwords and delete accounts; ask an admin").
			WithCode(social.CodeRoleRequired)
	}
	return err
}

// newID returns an id in the slot of another.
func (s *Service) newID(relatedID string) string {
	slot, _ := social.SlotOf(relatedID)
	return social.NewID(slot, s.Now())
}

// entry creates an audit log entry in the slot of an id.
func (s *Service) entry(by staff, act social.Act, relatedID, reason string) social.Action {
	id := s.newID(relatedID)
	return social.Action{ID: id, Action: act, CreatedAt: social.TimeOf(id), Moderator: by.id, ModeratorName: by.name, Reason: reason}
}

// entryOn creates an audit log entry about an account.
func (s *Service) entryOn(by staff, act social.Act, u social.User, reason string) social.Action {
	a := s.entry(by, act, u.ID, reason)
	a.User, a.Username = u.ID, u.Username
	return a
}

// commit writes the changes of an action and its log entry. When it returns, all reachable owners
// have both.
func (s *Service) commit(ctx context.Context, a social.Action, ms ...store.Mutation) error {
	return s.commitWith(ctx, a, nil, ms)
}

// commitWith is commit with fields for the log entry.
func (s *Service) commitWith(ctx context.Context, a social.Action, logged []store.FieldValue, ms []store.Mutation) error {
	entry := schema.PutAction(a)
	entry.Fields = logged
	if _, err := s.Rows.Write(ctx, store.Write{Mutations: append(ms, entry, actionTaken(a).Put())}); err != nil {
		return fmt.Errorf("%s: %w", a.Action, err)
	}
	return nil
}

func actionTaken(a social.Action) schema.Timer {
	return schema.Timer{At: a.CreatedAt, Kind: schema.ActionTaken, Subject: a.ID}
}

// action returns an entry of the audit log, or NotFound.
func (s *Service) action(ctx context.Context, id string) (social.Action, error) {
	row, err := s.first(ctx, schema.Action(id))
	if err != nil {
		return social.Action{}, err
	}
	return schema.DecodeDocument[social.Action](row)
}

// first returns the first of some rows of one slot that exists, or NotFound.
func (s *Service) first(ctx context.Context, keys ...store.Key) (crdt.Row, error) {
	return consistency.Confirm(ctx, func(ctx context.Context) (crdt.Row, error) {
		found, err := txn.Get(ctx, s.Rows, keys...)
		if err != nil {
			return crdt.Row{}, fmt.Errorf("read %s: %w", keys[0], err)
		}
		if i := slices.IndexFunc(found, crdt.Row.Exists); i >= 0 {
			return found[i], nil
		}
		return crdt.Row{}, missing(keys[0])
	})
}

func missing(k store.Key) error {
	return social.Errorf(social.NotFound, "there is no %s %.40q", schema.KindOf(k.Family).Name, schema.Last(k))
}

// Log lists moderation actions, newest first. It does not reveal reports about the requesting user.
func (s *Service) Log(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[social.Action], store.Coverage, error) {
	if _, err := s.staff(ctx, who, social.RoleModerator); err != nil {
		return social.Page[social.Action]{}, store.Coverage{}, err
	}
	page, coverage, err := paging.Documents(ctx, s.Rows, schema.Action(""), pageReq, func(a social.Action) bool { return revealsReport(a, who) })
	describeLog(page.Items, who)
	return page, coverage, err
}

// revealsReport reports whether an entry of the audit log says only that the user was reported.
func revealsReport(a social.Action, who social.Identity) bool {
	return a.User == who.User && (a.Action == social.ActDismiss || a.Action.OnReport())
}

// describeLog words entries of the audit log for a user, and omits the ids of reports about that user.
func describeLog(entries []social.Action, who social.Identity) {
	for i, a := range entries {
		if a.User == who.User {
			a.Report = ""
		}
		entries[i] = describeAction(a)
	}
}

// User returns an account, even if it is hidden from everyone else.
func (s *Service) User(ctx context.Context, who social.Identity, ref string) (social.User, error) {
	_, u, err := s.staffAndUser(ctx, who, social.RoleModerator, ref)
	return u, err
}

// staffAndUser returns the requesting user, who must have at least the given role, and the account
// that ref names.
func (s *Service) staffAndUser(ctx context.Context, who social.Identity, least social.Role, ref string) (staff, social.User, error) {
	by, err := s.staff(ctx, who, least)
	if err != nil {
		return by, social.User{}, err
	}
	u, _, err := s.Users.Inspect(ctx, ref)
	return by, u, err
}

// SetRole sets an account's role. Only the operator can change an admin's role, except that an
// admin may step down. Otherwise one admin could demote another, and then suspend or reset the
// account.
func (s *Service) SetRole(ctx context.Context, who social.Identity, ref string, role social.Role) (social.User, error) {
	by, u, err := s.staffAndUser(ctx, who, social.RoleAdmin, ref)
	if err == nil && u.ID != by.id && u.Role != role {
		err = by.checkOutranks(u)
	}
	if err == nil && social.IsRemote(u.ID) {
		err = social.Errorf(social.Conflict, "@%s is on another server; only members can have a role", u.Username)
	}
	if err != nil {
		return u, err
	}
	field, listed := schema.Text(schema.FieldRole, string(role)), store.Mutation{Key: schema.Role(u.ID), Op: store.Put}
	if role == social.RoleMember {
		field.Value, listed.Op = nil, store.Remove
	}
	ms := []store.Mutation{schema.Set(schema.User(u.ID), field), listed}
	if role.Rank() < u.Role.Rank() {
		mark := schema.Mark(schema.FieldDemoted, social.EventDemotion, s.Now())
		ms = append(ms, schema.Set(schema.Credential(u.ID), mark))
	}
	u.Role = role
	err = s.commit(ctx, s.entryOn(by, social.ActRole, u, string(role)), ms...)
	if err == nil && role != social.RoleMember {
		s.listStaff(ctx, u.ID)
	}
	return u, err
}

// ForExport lets the operator export a suspended or disabled account for its owner. It logs that, and returns what
// users.Service.AsLockedOut would.
func (s *Service) ForExport(ctx context.Context, who social.Identity, ref string) (context.Context, social.Identity, error) {
	by, u, err := s.staffAndUser(ctx, who, social.RoleAdmin, ref)
	if err == nil && (by != operator || u.Origin != nil || u.Standing != social.Suspended && !u.Disabled) {
		err = social.Errorf(social.Forbidden, "the operator can export only a suspended or disabled member; others export their own account")
	}
	if err == nil {
		err = s.commit(ctx, s.entryOn(by, social.ActExport, u, ""))
	}
	if err != nil {
		return ctx, social.Identity{}, err
	}
	return users.WithOwner(ctx, u.ID), social.Identity{User: u.ID}, nil
}
