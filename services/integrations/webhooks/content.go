package webhooks

import (
	"context"
	"encoding/json"
	"strings"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// Content returns the content of events as the API shows it to an account, in slices as
// long as the input. An element is nil if it is gone or must not be shown.
type Content interface {
	Notifications(ctx context.Context, who social.Identity, ids []string) ([]json.RawMessage, error)
	Messages(ctx context.Context, who social.Identity, channel string, ids []string) ([]json.RawMessage, error)
	// Public returns those notifications of a user that are about publicly visible actions.
	Public(ctx context.Context, user string, ids []string) ([]json.RawMessage, error)
	// Select returns posts that the viewer may see and that f selects.
	Select(ctx context.Context, viewer social.Identity, ids []string, f social.PostFilter) ([]json.RawMessage, error)
	// Cases returns the reports of social.ReportCreated or the actions of social.ActionCreated, if who may read them.
	Cases(ctx context.Context, who social.Identity, event string, ids []string) ([]json.RawMessage, error)
	// Withdrawn reports, for each deleted post, whether Select would have returned it.
	Withdrawn(ctx context.Context, viewer social.Identity, gone []social.Post, f social.PostFilter) ([]bool, error)
}

// contents returns the content of deliveries to a user's webhook, in the same order, with nil for
// one that is gone, must not be shown, or is the zero Delivery. It makes one call per source.
func contents(ctx context.Context, from Content, user, webhook string, deliveries []schema.Delivery) ([]json.RawMessage, error) {
	all := make([]json.RawMessage, len(deliveries))
	sources := map[source][]int{} // indexes into deliveries
	for i, d := range deliveries {
		switch d.Event {
		case "":
		case social.WebhookTest:
			all[i] = json.RawMessage(`{"webhook":"` + webhook + `"}`)
		default:
			s := sourceOf(d)
			sources[s] = append(sources[s], i)
		}
	}
	for s, places := range sources {
		some := make([]schema.Delivery, len(places))
		for n, i := range places {
			some[n] = deliveries[i]
		}
		found, err := s.read(ctx, from, user, some)
		if err != nil {
			return nil, err
		}
		for n, i := range places {
			all[i] = found[n]
		}
	}
	return all, nil
}

// source is where the content of an event comes from: a channel, deleted posts, other posts, or
// notifications. For operator webhooks, recipient is the user who was notified.
type source struct {
	channel       string
	gone, present bool
	recipient     string
	moderation    string // the event
}

func sourceOf(d schema.Delivery) source {
	channel, message := strings.CutPrefix(d.Event, social.MessageEvent)
	switch {
	case message:
		return source{channel: channel}
	case d.Event == social.ReportCreated, d.Event == social.ActionCreated:
		return source{moderation: d.Event}
	case d.Event == social.PostRemoved:
		return source{gone: true}
	case d.Details.Post.ID != "":
		return source{present: true}
	}
	return source{recipient: d.Details.User}
}

// read returns the content of events from the source.
func (s source) read(ctx context.Context, from Content, user string, deliveries []schema.Delivery) ([]json.RawMessage, error) {
	who, filter := social.Identity{User: user}, social.PostFilter{Unmuted: true}
	if user == social.Operators {
		who, filter = social.Identity{}, social.PostFilter{Public: true}
	}
	ids, posts := make([]string, len(deliveries)), make([]social.Post, len(deliveries))
	for i, d := range deliveries {
		ids[i], posts[i] = d.Subject, d.Details.Post
		if s.present || s.moderation != "" {
			ids[i] = d.Details.Post.ID
		}
	}
	switch {
	case s.moderation != "":
		return from.Cases(ctx, social.Identity{User: user}, s.moderation, ids)
	case s.gone:
		return goneFrom(ctx, from, who, posts, filter)
	case s.present:
		return from.Select(ctx, who, ids, filter)
	case s.recipient != "":
		return from.Public(ctx, s.recipient, ids)
	case s.channel != "":
		return from.Messages(ctx, social.Identity{User: user}, s.channel, ids)
	}
	return from.Notifications(ctx, who, ids)
}

func goneFrom(ctx context.Context, from Content, who social.Identity, posts []social.Post, f social.PostFilter) ([]json.RawMessage, error) {
	seen, err := from.Withdrawn(ctx, who, posts, f)
	if err != nil {
		return nil, err
	}
	all := make([]json.RawMessage, len(posts))
	for i, p := range posts {
		if !seen[i] {
			continue
		}
		if all[i], err = social.JSON(social.PostDeleted{ID: p.ID}); err != nil {
			return nil, err
		}
	}
	return all, nil
}
