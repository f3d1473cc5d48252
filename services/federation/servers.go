package federation

import (
	"context"
	"errors"
	"fmt"
	"time"

	"grapevine/crdt"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Each server has a row, in the slot of the deliveries to it. It says how those have fared.

const (
	// An outcome that does not change a server's state is recorded once in healthAge.
	healthAge = time.Minute
	// A node records once in receivedAge that a server has sent something.
	receivedAge = 10 * time.Minute
	// probeInterval is the time between two attempts to deliver to a server that is down.
	probeInterval = time.Hour
)

// server is the row of a server.
type server struct {
	host string
	row  crdt.Row
	schema.Health
}

func (c *scope) server(ctx context.Context, host string) (server, error) {
	rows, err := c.rows.GetMany(ctx, []store.Key{schema.Server(host)})
	if err != nil {
		return server{}, fmt.Errorf("read the server %s: %w", host, err)
	}
	return server{host, rows[0], schema.HealthOf(rows[0])}, nil
}

// set returns the mutation that writes fields, and creates the row if there was none.
func (s server) set(fields ...store.FieldValue) store.Mutation {
	if s.row.Exists() {
		return store.Mutation{Key: schema.Server(s.host), Op: store.Update, Fields: fields}
	}
	return store.Mutation{Key: schema.Server(s.host), Op: store.Put, Fields: fields}
}

// noteServer records the server of an account that was stored or, with received, that has sent an activity.
// A failure is not worth failing that.
func (c remoteAccounts) noteServer(ctx context.Context, a account, received bool) {
	host, domain, now := a.Domains()[0], a.Domains()[1], c.cfg.Now()
	if !c.recent.add(fmt.Sprint("server ", host, " ", domain, " ", received), now, receivedAge) {
		return
	}
	ctx, cancel := context.WithTimeout(store.WithRequest(ctx, &store.Request{}), time.Second)
	defer cancel()
	s, err := c.server(ctx, host)
	if err == nil && !s.row.Exists() { // creating it anew would drop its fields
		s, err = consistency.Latest(ctx, func(ctx context.Context) (server, error) { return c.server(ctx, host) })
	}
	var fields []store.FieldValue
	if received {
		fields = append(fields, schema.Time(schema.FieldLastReceived, now))
	}
	if domain != host && domain != schema.TextOf(s.row, schema.FieldAddressDomain) {
		fields = append(fields, schema.Text(schema.FieldAddressDomain, domain))
	}
	if err == nil && (len(fields) > 0 || !s.row.Exists()) {
		_ = c.write(ctx, s.set(fields...))
	}
}

// holdBack returns notBefore for a delivery to a server that has asked for a pause or is down, and a refusal
// once the delivery has waited too long for one that is down. It lets one through now and then, as a probe.
func (c deliverer) holdBack(s server, a attempt) error {
	now := c.cfg.Now()
	isOverdue := now.Sub(a.created.Time()) >= maxPending
	if until := c.paused.expiry(s.host); until.After(now) && !isOverdue {
		return notBefore{until}
	}
	if s.State() != social.ServerDown {
		return nil
	}
	next := earliest(s.LastFailure, now).Add(probeInterval)
	if !next.After(now) || schema.TimeOf(s.row, schema.FieldLastReceived).After(s.LastFailure) {
		if c.probed.add(s.host, now, 2*delivery.Timeout) {
			return nil
		}
		next = now.Add(2 * delivery.Timeout) // another is the probe
	}
	if isOverdue {
		return social.Errorf(social.NotFound, "the server has been down since %s", s.FailingSince.Format(time.DateOnly))
	}
	return notBefore{next}
}

// recordOutcome returns the mutation that records the outcome of a request to a server's inbox, if that is due.
// date is that of its reply, or zero.
func (c deliverer) recordOutcome(s server, failure error, date time.Time) []store.Mutation {
	h, now := s.Health, c.cfg.Now().UTC().Truncate(time.Second)
	last := h.LastSuccess
	if failure == nil {
		h.LastSuccess, h.FailingSince = now, time.Time{}
	} else {
		last, h.LastFailure, h.LastError = h.LastFailure, now, activitypub.Truncate(reasonOf(failure), 200)
		if h.FailingSince.IsZero() {
			h.FailingSince = now
		}
	}
	if h.State() == s.State() && h.State() != social.ServerDown && now.Sub(last).Abs() < healthAge {
		return nil
	}
	if !date.IsZero() {
		h.ClockAhead = new(int(date.Sub(now).Seconds()))
	}
	return []store.Mutation{s.set(store.FieldValue{ID: schema.FieldHealth, Value: schema.Document(h)})}
}

func reasonOf(failure error) string {
	if retry, ok := errors.AsType[*social.RetryError](failure); ok {
		return retry.Reason
	}
	return failure.Error()
}
