package push

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// messageLife is how long after its notification a message is still worth delivering.
	messageLife = 48 * time.Hour
	// sendTime bounds one attempt.
	sendTime = 10 * time.Second
)

// Message is what a payload is made of.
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

// Send does a job in social.PushQueue. It removes the subscription if its token is no longer valid, or if
// the push service no longer knows it. It fails, to be tried again, if the push service does.
func (s *Service) Send(ctx context.Context, owner social.Identity, job social.LeasedJob) (any, error) {
	var order schema.PushOrder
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
	// It ends only what was read: the app may have subscribed again meanwhile.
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
	switch status, err := s.post(ctx, sub.PushSubscription, m); {
	case err != nil:
		return nil, fmt.Errorf("send a push message: %w", err)
	case status == 404 || status == 410: // the subscription has ended
		return result{Status: status}, s.write(ctx, removal)
	case status == 408 || status == 429 || status >= 500: // it may work later
		return nil, fmt.Errorf("send a push message: the push service answered %d", status)
	default:
		return result{Status: status}, nil
	}
}

// message returns the message for a notification, as the account sees it now. It fails with
// Unauthenticated if the subscription's token has ended, and with NotFound or Forbidden if there is nothing to send.
func (s *Service) message(ctx context.Context, key store.Key, sub stored, notification string) (Message, error) {
	token, err := s.tokens.Open(nil, nil, sub.Token, []byte(key.Sort))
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
	allowed, err := s.allows(ctx, sub.Policy, who.User, n.Actors[0].ID)
	if err == nil && !allowed {
		err = social.Errorf(social.Forbidden, "the policy of the subscription excludes the account")
	}
	return Message{Notification: n, Token: string(token), Origin: sub.Origin}, err
}

// allows reports whether a policy lets a user be sent what an actor caused.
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

// post encrypts a message and sends it to the push service.
func (s *Service) post(ctx context.Context, sub social.PushSubscription, m Message) (status int, _ error) {
	payload, err := social.JSON(s.cfg.Payload(m))
	if err != nil {
		return 0, err
	}
	to, err := deviceOf(sub)
	if err != nil {
		return 0, err
	}
	header := map[string]string{"TTL": strconv.Itoa(int(messageLife.Seconds())), "Urgency": "normal", "Content-Type": "application/octet-stream"}
	body, err := to.encrypt(payload, sub.Standard, header)
	if err != nil {
		return 0, err
	}
	if err := s.vapid.authorize(header, sub, s.cfg.Now()); err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, sendTime)
	defer cancel()
	return s.cfg.Post(ctx, sub.Endpoint, header, body)
}
