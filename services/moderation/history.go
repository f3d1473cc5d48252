package moderation

import (
	"context"
	"fmt"

	"grapevine/crdt"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// An account's reports and actions are among those of its slot, which few accounts share. So its history
// needs no index, and includes what earlier releases wrote.

// ReportsAbout is like Reports, for one account.
func (s *Service) ReportsAbout(ctx context.Context, who social.Identity, ref, state string, pageReq social.PageRequest) (social.Page[social.Report], error) {
	_, u, err := s.staffAndUser(ctx, who, social.RoleModerator, ref)
	if err != nil {
		return social.Page[social.Report]{}, err
	}
	list := inSlot(s.Rows, func(after string, limit int) store.Range { return schema.ReportsInSlot(u.ID, state, after, limit) }, schema.DecodeReport)
	list.Hidden = func(r social.Report) bool { return r.User != u.ID || against(r, who) }
	// The coordinator has the reports that an action would resolve, also those just filed through another node.
	page, err := txn.Result(ctx, u.ID, func(tx context.Context) (social.Page[social.Report], error) { return list.Page(tx, pageReq) })
	rules := s.lazyRules(ctx)
	for i, r := range page.Items {
		page.Items[i] = describeReport(r, rules)
	}
	return page, err
}

// LogOf is like Log, for the actions on one account.
func (s *Service) LogOf(ctx context.Context, who social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.Action], error) {
	_, u, err := s.staffAndUser(ctx, who, social.RoleModerator, ref)
	if err != nil {
		return social.Page[social.Action]{}, err
	}
	list := inSlot(s.Rows, func(after string, limit int) store.Range { return schema.ActionsInSlot(u.ID, after, limit) }, schema.DecodeDocument[social.Action])
	list.Hidden = func(a social.Action) bool { return a.User != u.ID || revealsReport(a, who) }
	page, err := list.Page(ctx, pageReq)
	describeLog(page.Items, who)
	return page, err
}

// inSlot returns the list of the rows in a range whose keys end in an id. It serves a single page.
func inSlot[T any](rows store.Rows, following func(after string, limit int) store.Range, decode func(crdt.Row) (T, error)) paging.List[T] {
	var entries []store.Entry
	return paging.List[T]{
		Scan: func(ctx context.Context, after string, limit int) (ids []string, err error) {
			if entries, err = rows.Scan(ctx, following(after, limit)); err != nil {
				return nil, fmt.Errorf("read the history of an account: %w", err)
			}
			for _, e := range entries {
				ids = append(ids, schema.Last(e.Key))
			}
			return ids, nil
		},
		Load: func(context.Context, []string) (items []T, err error) {
			items = make([]T, len(entries))
			for i, e := range entries {
				if items[i], err = decode(e.Row); err != nil {
					return nil, err
				}
			}
			return items, nil
		},
	}
}
