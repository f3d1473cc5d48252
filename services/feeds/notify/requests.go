package notify

import (
	"cmp"
	"context"
	"slices"

	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// A notification request is not stored. It is an item of the filtered notifications that show a post
// of one sender, so it has only what the user may still see.

// timeDigits is the length of the time at the start of an id.
const timeDigits = 10

// requestID returns the time of a request's first notification, followed by the rest of its sender's id.
// So requests sort by age, and an id still finds its request when the first notification is gone.
func requestID(request item) string {
	first := request.entries[len(request.entries)-1]
	return first.id[:timeDigits] + first.stored.Actor[timeDigits:]
}

// requests returns who's requests, newest first. The key of each is its id.
func (s *Service) requests(ctx context.Context, who social.Identity) (items, error) {
	if err := loggedIn(who, "see your notification requests"); err != nil {
		return nil, err
	}
	policy, err := s.rows.GetMany(ctx, []store.Key{schema.NotificationPolicy(who.User)})
	if err != nil || !policy[0].Exists() && !s.hasFederated(ctx) { // a wave from other servers is filtered without a policy
		return nil, err
	}
	all, err := s.inbox(ctx, who, false)
	if err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(e entry) bool { return !e.filtered || !e.showsOthersPost() })
	seen, err := s.seen(ctx, admitting(who, all), postsOf(all))
	if err != nil {
		return nil, err
	}
	bySender := map[string][]entry{}
	for i, e := range all {
		if seen[i] {
			bySender[e.stored.Actor] = append(bySender[e.stored.Actor], e)
		}
	}
	var requests items
	for _, entries := range bySender {
		requests = append(requests, item{requestID(item{entries: entries}), entries})
	}
	slices.SortFunc(requests, func(a, b item) int { return cmp.Compare(b.key, a.key) })
	return requests, nil
}

// requestsWith returns the requests that have one of the ids.
func (s *Service) requestsWith(ctx context.Context, who social.Identity, ids []string) (items, error) {
	all, err := txn.Result(ctx, who.User, func(tx context.Context) (items, error) { return s.requests(tx, who) })
	return slices.DeleteFunc(all, func(request item) bool {
		return !slices.ContainsFunc(ids, func(id string) bool {
			return len(id) == len(request.key) && id[timeDigits:] == request.key[timeDigits:]
		})
	}), err
}

// showRequests returns requests as they are served, without an ID if they are hidden.
func (s *Service) showRequests(ctx context.Context, who social.Identity, all items) ([]social.NotificationRequest, error) {
	found, err := s.show(ctx, who, all)
	requests := make([]social.NotificationRequest, len(found))
	for i, n := range found {
		if id := all[i].key; n.ID != "" {
			requests[i] = social.NotificationRequest{ID: id, From: n.Actors[0], Count: n.Count, LastPost: n.Post, CreatedAt: social.TimeOf(id), UpdatedAt: n.CreatedAt}
		}
	}
	return requests, err
}

// Requests returns a page of who's notification requests, newest first.
func (s *Service) Requests(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[social.NotificationRequest], error) {
	all, err := s.requests(ctx, who)
	if err != nil {
		return social.Page[social.NotificationRequest]{}, err
	}
	id := func(request item) string { return request.key }
	return paging.Timeline[social.NotificationRequest]{
		Scan: func(_ context.Context, after string, older bool, limit int) ([]string, error) {
			return all.scan(id, after, older, limit), nil
		},
		Load: func(ctx context.Context, ids []string) ([]social.NotificationRequest, error) {
			return s.showRequests(ctx, who, all.of(id, ids))
		},
		Hidden: func(r social.NotificationRequest) bool { return r.ID == "" },
	}.Page(ctx, pageReq)
}

// Request returns one of who's notification requests, or NotFound.
func (s *Service) Request(ctx context.Context, who social.Identity, id string) (none social.NotificationRequest, _ error) {
	all, err := s.requestsWith(ctx, who, []string{id})
	if err != nil {
		return none, err
	}
	found, err := s.showRequests(ctx, who, all)
	if err != nil || len(found) == 0 || found[0].ID == "" {
		return none, cmp.Or(err, noRequest(id))
	}
	return found[0], nil
}

func noRequest(id string) error {
	return social.Errorf(social.NotFound, "you have no notification request %.40q", id)
}

// Pending counts who's notification requests, and the notifications in them.
func (s *Service) Pending(ctx context.Context, who social.Identity) (social.PendingNotifications, error) {
	all, err := s.requests(ctx, who)
	pending := social.PendingNotifications{Requests: len(all)}
	for _, request := range all {
		pending.Notifications += len(request.entries)
	}
	return pending, err
}

// senders returns the senders of the requests that have one of the ids, or NotFound if there is none.
func (s *Service) senders(ctx context.Context, who social.Identity, ids []string) (senders []string, _ error) {
	// An app is told of success if an earlier attempt has ended the requests.
	all, err := s.requestsWith(store.ConfirmReads(ctx, schema.User(who.User).Slot), who, ids)
	if err != nil || len(all) == 0 {
		return nil, cmp.Or(err, noRequest(cmp.Or(ids...)))
	}
	for _, request := range all {
		senders = append(senders, request.entries[0].stored.Actor)
	}
	return senders, nil
}

// AcceptRequests accepts the senders of requests: see AcceptSenders. It fails with NotFound if who
// has none of the requests.
func (s *Service) AcceptRequests(ctx context.Context, who social.Identity, ids ...string) error {
	senders, err := s.senders(ctx, who, ids)
	if err != nil {
		return err
	}
	return s.AcceptSenders(ctx, who, senders...)
}

// DismissRequests dismisses all filtered notifications from the senders of requests. A later one
// makes a new request. It fails with NotFound if who has none of the requests.
func (s *Service) DismissRequests(ctx context.Context, who social.Identity, ids ...string) error {
	senders, err := s.senders(ctx, who, ids)
	if err != nil {
		return err
	}
	return s.dismissWhere(ctx, who, func(e entry) bool { return e.filtered && slices.Contains(senders, e.stored.Actor) })
}
