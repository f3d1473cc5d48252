package moderation

import (
	"context"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// A notification of moderation is caused by a row that is written with the report or the action, so
// neither exists without the other.

// listTimeout is how long an action waits for the owners of a list in another partition.
const listTimeout = 3 * time.Second

// listStaff adds an account to the list of staff at once, so that it is notified of the next report.
// Otherwise fan-out does so a little later.
func (s *Service) listStaff(ctx context.Context, user string) {
	ctx, cancel := context.WithTimeout(store.WithRequest(ctx, &store.Request{}), listTimeout)
	defer cancel()
	_, listed, _ := schema.Pair(schema.Role(user))
	_, _ = s.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{{Key: listed, Op: store.Put}}})
}

// Staff lists the moderators and admins who can log in.
func (s *Service) Staff(ctx context.Context, who social.Identity) ([]social.User, error) {
	accounts, err := s.AccountsOf(ctx, who, s.Policy.Staff(ctx)...)
	all := []social.User{}
	for _, a := range accounts {
		if a.Role.Rank() > 0 && !a.Standing.Hidden() { // the list may be behind
			all = append(all, a.User)
		}
	}
	return all, err
}

// assignee returns the moderator that ref names.
func (s *Service) assignee(ctx context.Context, ref string) (staff, error) {
	u, _, err := s.Users.Inspect(ctx, ref)
	if social.KindOf(err) == social.NotFound || err == nil && (u.Role.Rank() == 0 || u.Standing.Hidden()) {
		err = social.InvalidField("assignee", "must be the ID or @name of a moderator or an admin")
	}
	return staff{u.ID, u.Username, u.Role.Rank()}, err
}

// checkCanHandle fails with Invalid unless an assignee may act on the account.
func (by staff) checkCanHandle(u social.User) error {
	if by.checkOutranks(u) != nil {
		return social.InvalidField("assignee", "@%s cannot act on @%s; choose someone with a higher role", by.name, u.Username)
	}
	return nil
}

// notifyStaff returns the mutations that notify the staff of a new report. As in Mastodon, there are none
// while another of its kind about the account is open.
func (s *Service) notifyStaff(ctx context.Context, r social.Report) (ms []store.Mutation, _ error) {
	other, err := s.firstOpen(ctx, r.User, func(c complaint) bool { return c.User == r.User && c.Kind == r.Kind })
	if err != nil || other.ID != "" {
		return nil, err
	}
	for _, id := range s.Policy.Staff(ctx) {
		if id != r.User && id != r.Reporter {
			ms = append(ms, store.Mutation{Key: schema.ReportSent(r, id), Op: store.Put})
		}
	}
	return ms, nil
}

// notifyUser returns the mutations that add a warning to the notifications of an action's account.
func (s *Service) notifyUser(a social.Action) []store.Mutation {
	if !a.Action.Penalizes() {
		return nil
	}
	return []store.Mutation{{Key: schema.Warned(a), Op: store.Put}}
}
