package federation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// ExplainDelivery tells an operator whether a post has been sent to the server of a remote account and, if not, why.
func (s *Service) ExplainDelivery(ctx context.Context, p social.Post, reader string) (string, error) {
	const notSent = "it is not sent to the reader's server: "
	ctx = consistency.Everyone(ctx)
	c, err := s.open(ctx)
	if errors.Is(err, ErrOff) {
		return notSent + "federation is off", nil
	} else if err != nil {
		return "", err
	}
	to, err := c.stored(ctx, reader)
	switch {
	case isRefusal(err):
		return notSent + "the account is deleted, or is not known here", nil
	case err != nil:
		return "", err
	case p.Origin != nil:
		return notSent + "the post is from another server, which delivers it itself", nil
	case p.LocalOnly:
		return notSent + "the post is local-only", nil
	case p.ImportedAt != nil:
		return notSent + "the post was imported", nil
	case c.admit(to.Origin.URI) != nil || c.admit(to.Inbox) != nil || to.DomainStanding.Hidden():
		return notSent + "its domain is suspended, or is not on the allow list", nil
	case to.Standing.Hidden():
		return notSent + "the account is suspended here", nil
	}
	host, d := activitypub.Host(to.Inbox), schema.ActivityDelivery{Inbox: to.Inbox, Actor: p.Author}
	topic := p.ID
	if p.RepostOf != "" {
		topic = topicOf(job{Kind: schema.SendPost, Subject: p.ID})
	}
	rows, err := c.rows.GetMany(ctx, []store.Key{
		schema.Following(reader, p.Author), schema.Applied(reader, p.Author), schema.RemoteReader(p.ID, reader),
		job{Actor: p.Author, Kind: schema.SendPost, Subject: p.ID}.Put().Key, d.Key(host, topic), schema.Server(host),
	})
	if err != nil {
		return "", fmt.Errorf("read the delivery of post %s: %w", p.ID, err)
	}
	follow, follows := rows[0].First()
	switch addressed := rows[2].Exists() || slices.Contains(p.Mentions, reader); {
	case addressed:
	case p.Visibility == social.Direct:
		return notSent + "it is a direct post to others", nil
	case rows[1].Exists() && !follows:
		return notSent + "the author has not approved the reader's follow request", nil
	case !follows:
		return notSent + "the reader does not follow the author, and is not mentioned", nil
	case follow.Time.Time().After(p.CreatedAt):
		return notSent + "the follow is newer than the post", nil
	}
	if rows[3].Exists() {
		return "it is queued, and its recipients have not been looked up yet", nil
	}
	return describeDelivery(p, host, rows[4].Exists(), schema.RetryOf(rows[4]), schema.HealthOf(rows[5])), nil
}

func describeDelivery(p social.Post, host string, isPending bool, retry schema.Retry, h schema.Health) string {
	at := func(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05 UTC") }
	switch {
	case isPending && h.State() == social.ServerDown:
		return fmt.Sprintf("it waits, because %s has been down since %s, and is tried once an hour: %s", host, at(h.FailingSince), h.LastError)
	case isPending && retry.Failures > 0:
		return fmt.Sprintf("it has not reached %s: attempt %d has failed, because %s. The next is due at %s", host, retry.Failures, retry.Error, at(retry.Due))
	case isPending:
		return fmt.Sprintf("it is queued behind other deliveries to %s, or that server has asked for a pause", host)
	case h.State() != social.ServerUp && h.FailingSince.Before(p.CreatedAt.Add(time.Second)):
		return fmt.Sprintf("it was given up: %s has accepted nothing since %s. The last error was: %s", host, at(h.FailingSince), h.LastError)
	case !h.LastFailure.Before(p.CreatedAt.Truncate(time.Second)):
		return fmt.Sprintf("nothing is pending, so %s has accepted or refused it. Its last error was at %s: %s", host, at(h.LastFailure), h.LastError)
	}
	return fmt.Sprintf("nothing is pending, and %s has reported no error since. If the reader does not see it, ask that server's admin", host)
}
