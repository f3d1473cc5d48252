package push

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"strconv"
	"time"

	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// messageLife is how long after its notification a message is still worth delivering.
const messageLife = 48 * time.Hour

// Message holds the data from which a payload is built.
type Message struct {
	Notification *social.Notification[*social.Post]
	Token        string // with which the subscription was made
	Origin       string // of the subscription
}

// result is the result of a job.
type result struct {
	Status  int    `json:"status,omitempty"` // of the push service
	Skipped string `json:"skipped,omitempty"`
}

// To returns the subscription and the push service of a job in social.PushQueue. Both are empty if
// the job has no destination, which Send then detects too.
func (s *Service) To(ctx context.Context, user string, payload []byte) (subscription, origin string, err error) {
	var order schema.PushPayload
	_ = json.Unmarshal(payload, &order) // Send reports it
	rows, err := s.cfg.Rows.GetMany(ctx, []store.Key{schema.Push(user, order.Token)})
	if err != nil {
		return "", "", fmt.Errorf("read a push subscription: %w", err)
	}
	if sub, err := schema.DecodeDocument[schema.PushRecord](rows[0]); err == nil {
		if endpoint, err := url.Parse(sub.Endpoint); err == nil {
			subscription, origin = sub.ID, originOf(endpoint)
		}
	}
	return subscription, origin, nil
}

// Send runs a job in social.PushQueue. It removes the subscription if its token is no longer valid,
// or if the push service no longer knows it. If the push service fails or is busy, the error is a
// social.RetryError.
func (s *Service) Send(ctx context.Context, owner social.Identity, job social.LeasedJob) (any, error) {
	var order schema.PushPayload
	if err := json.Unmarshal(job.Payload, &order); err != nil {
		return nil, fmt.Errorf("job %s: %w", job.ID, err)
	}
	if s.cfg.Now().Sub(social.TimeOf(order.Notification)) > messageLife {
		return result{Skipped: "the notification is too old"}, nil
	}
	key := schema.Push(owner.User, order.Token)
	sub, err := s.record(ctx, key)
	var m Message
	if err == nil {
		m, err = s.message(ctx, key, sub, order.Notification)
	}
	// Remove only the version that was read: the app may have subscribed again meanwhile.
	removal := store.Mutation{Key: key, Op: store.Remove, Ends: sub.births}
	switch social.KindOf(err) {
	case social.Unauthenticated:
		return result{Skipped: "the token is no longer valid"}, s.write(ctx, removal)
	case social.NotFound, social.Forbidden:
		return result{Skipped: err.Error()}, nil
	}
	if err != nil {
		return nil, err
	}
	status, err := s.post(ctx, owner.User, sub.PushSubscription, m)
	switch {
	case err != nil:
		return nil, err
	case status == 404 || status == 410: // the subscription has ended
		return result{Status: status}, s.write(ctx, removal)
	}
	return result{Status: status}, nil
}

// message returns the message for a notification, as the account sees it now. It fails with
// Unauthenticated if the subscription's token has ended, and with NotFound or Forbidden if there is nothing to send.
func (s *Service) message(ctx context.Context, key store.Key, sub stored, notification string) (Message, error) {
	token, err := s.tokens.Open(sub.Token, key.Sort)
	if err != nil {
		return Message{}, social.Errorf(social.Unauthenticated, "the subscription was restored from a cluster with another secret")
	}
	who, err := s.cfg.Users.Authenticate(ctx, string(token))
	if err != nil {
		return Message{}, err
	}
	n, err := s.cfg.Inbox.Get(ctx, who, notification)
	if err != nil {
		return Message{}, err
	}
	if n.Filtered {
		return Message{}, social.Errorf(social.Forbidden, "the notification is filtered")
	}
	allowed, err := s.allows(ctx, sub.Policy, who.User, n.Actors[0].ID)
	if err == nil && !allowed {
		err = social.Errorf(social.Forbidden, "the policy of the subscription excludes the account")
	}
	return Message{Notification: n, Token: string(token), Origin: sub.Origin}, err
}

// allows reports whether a policy allows sending a user the notifications caused by an actor.
func (s *Service) allows(ctx context.Context, policy, user, actor string) (bool, error) {
	relation := schema.Following(user, actor)
	switch {
	case policy == social.PushNone:
		return false, nil
	case policy == social.PushAll || actor == user:
		return true, nil
	case policy == social.PushFollower:
		relation = schema.Follower(user, actor)
	}
	rows, err := s.cfg.Rows.GetMany(ctx, []store.Key{relation})
	return err == nil && rows[0].Exists(), err
}

// Fits reports whether a payload, as JSON, is small enough for a message.
func Fits(payload any) bool {
	encoded, err := social.JSON(payload)
	return err == nil && len(encoded) <= maxPayload
}

// post sends a message to the push service, and returns the status, or an error if a retry may
// succeed. A Retry-After delays all messages of the subscription (RFC 8030, 8.4).
func (s *Service) post(ctx context.Context, user string, sub social.PushSubscription, m Message) (int, error) {
	header, body, err := s.request(sub, m)
	if err != nil {
		return 0, fmt.Errorf("make a push message: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, delivery.Timeout)
	defer cancel()
	reply, err := s.cfg.Poster.Send(ctx, delivery.Request{URL: sub.Endpoint, Header: header, Body: body})
	if s.judge(user, sub.Endpoint, reply.Status, err); err != nil {
		return 0, &social.RetryError{Reason: "the push service cannot be reached: " + err.Error()}
	}
	if reply.Status != 408 && reply.Status != 429 && reply.Status < 500 {
		return reply.Status, nil
	}
	return 0, &social.RetryError{Reason: fmt.Sprintf("the push service answered %d", reply.Status), After: min(reply.RetryAfter, messageLife)}
}

// judge records what the result of a message says of its push service. Members choose their endpoints, so one member's
// failures do not count. The path of an endpoint is secret, and errors may have it.
func (s *Service) judge(user, endpoint string, status int, err error) {
	to, _ := url.Parse(endpoint) // it was checked
	switch {
	case err != nil:
		s.watch.Failed(user, fmt.Errorf("%s cannot be reached", originOf(to)))
	case status < 300:
		s.watch.Succeeded()
	case status == 401 || status == 403 || status >= 500:
		s.watch.Failed(user, fmt.Errorf("%s answers with status %d", originOf(to), status))
	}
}

// request returns the header and the encrypted body of a message.
func (s *Service) request(sub social.PushSubscription, m Message) (header map[string]string, body []byte, _ error) {
	payload, err := social.JSON(s.cfg.Payload(m))
	if err != nil {
		return nil, nil, err
	}
	to, err := deviceOf(sub)
	if err != nil {
		return nil, nil, err
	}
	header = map[string]string{
		"TTL": strconv.Itoa(int(messageLife.Seconds())), "Urgency": "normal", "Content-Type": "application/octet-stream", "User-Agent": "Grapevine-Push/1",
	}
	if body, err = to.encrypt(payload, sub.Standard, header); err != nil {
		return nil, nil, err
	}
	return header, body, s.vapid().authorize(header, sub, s.cfg.Now())
}
