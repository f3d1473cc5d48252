package federation

import (
	"bytes"
	"context"
	"fmt"

	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

type job = schema.FederationJob

// queue adds a job.
func (c community) queue(ctx context.Context, j job) error { return c.write(ctx, j.Put()) }

func (c community) write(ctx context.Context, ms ...store.Mutation) error {
	if _, err := c.rows.Write(ctx, store.Write{Mutations: ms}); err != nil {
		return fmt.Errorf("write %s: %w", schema.KindOf(ms[0].Key.Family).Name, err)
	}
	return nil
}

// Kinds returns what the dispatcher of outbound deliveries runs: jobs, and deliveries to inboxes.
func (s *Service) Kinds() []delivery.Kind {
	return []delivery.Kind{
		task[job]{s, s.routeJob, community.work}.kind("federation_jobs", schema.FamilyFederationJob),
		task[schema.ActivityDelivery]{s, routeDelivery, community.deliver}.kind("federation", schema.FamilyActivityDelivery),
	}
}

// fetchAttempts is the number of attempts, within two minutes, at what is nice to have.
const fetchAttempts = 6

// isFetch reports whether a job only fetches what is nice to have.
func isFetch(j job) bool {
	switch j.Kind {
	case schema.FetchPost, schema.FetchThread, schema.FetchProfile, schema.FetchOutbox, schema.SendMentions:
		return true
	}
	return false
}

// routeJob runs an account's jobs one at a time, in order. What waits for a slow server must not delay
// its activities, so fetches have a queue of their own.
func (s *Service) routeJob(ctx context.Context, j job) (delivery.Route, error) {
	route := delivery.Route{Destination: j.Actor, Host: j.Actor, Due: j.Due}
	if social.IsRemote(j.Actor) {
		rows, err := s.cfg.Rows.GetMany(ctx, []store.Key{schema.User(j.Actor)})
		if err != nil {
			return route, err
		}
		if u, _, unknown := schema.DecodeRemoteUser(j.Actor, rows[0]); unknown == nil {
			route.Host = u.Origin.Domain
		}
	}
	if isFetch(j) {
		route.Destination, route.Host = "fetches of "+route.Destination, "fetches of "+route.Host
	}
	return route, nil
}

// work makes an attempt at a job.
func (c community) work(ctx context.Context, j job, a attempt) error {
	if !social.IsRemote(j.Actor) {
		return c.send(ctx, j, a)
	}
	actor, err := c.stored(ctx, j.Actor)
	if isUnknown(err) {
		return missing{err}
	}
	if err == nil {
		err = c.admit(actor.Origin.URI)
	}
	if err != nil {
		return err
	}
	switch j.Kind {
	case schema.ReceiveActivity:
		err := c.process(ctx, actor, j.Activity)
		if social.KindOf(err) == social.NotFound && bytes.Contains(j.Activity, []byte(c.base+PathPrefix)) {
			return missing{err} // the other server may have heard of it from the other side of a split
		}
		return err
	case schema.AnswerFollow:
		return c.answerFollow(ctx, actor, j.Subject)
	case schema.FetchPost:
		_, _, err := c.refreshPost(ctx, j.Subject, j.Depth)
		return err
	case schema.FetchThread:
		return c.fetchThread(ctx, j.Subject)
	case schema.FetchProfile:
		return c.refreshAccount(ctx, actor)
	case schema.FetchOutbox:
		return c.fetchOutbox(ctx, actor)
	}
	return fmt.Errorf("%w: job of the kind %q", schema.ErrMalformed, j.Kind)
}
