package mastodon

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"grapevine/services/content/announcements"
	"grapevine/services/feeds/live"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/services/transfer/takeover/oldids"
	"grapevine/store"
)

// topic is what a client subscribes to.
type topic struct {
	Stream string `json:"stream"`
	Tag    string `json:"tag"`
	List   string `json:"list"`
}

// normal returns the topic without the parameter that its stream does not take.
func (t topic) normal() topic {
	if !strings.HasPrefix(t.Stream, "hashtag") {
		t.Tag = ""
	}
	if t.Stream != "list" {
		t.List = ""
	}
	return t
}

// name returns the stream member of the topic's events. Apps compare it with what they subscribed
// to.
func (t topic) name() []string {
	if parameter := t.Tag + t.List; parameter != "" {
		return []string{t.Stream, parameter}
	}
	return []string{t.Stream}
}

// channels returns the channels of services/feeds/live that make up the topic.
func (t topic) channels(who social.Identity) ([]string, error) {
	switch t.Stream {
	case "user":
		if !who.Allows("read:notifications") {
			return []string{"concise:home"}, nil
		}
		return []string{"concise:home", "notifications"}, nil
	case "user:notification":
		return []string{"notifications"}, nil
	case "direct":
		return []string{"direct"}, nil
	case "public", "public:local", "public:remote", "public:media", "public:local:media", "public:remote:media":
		return []string{"concise:" + t.Stream}, nil
	case "hashtag", "hashtag:local":
		if social.FoldTag(t.Tag) == "" {
			return nil, malformed("tag must name a hashtag")
		}
		return []string{"concise:tag:" + t.Tag + strings.TrimPrefix(t.Stream, "hashtag")}, nil
	case "list":
		if t.List == "" {
			return nil, malformed("list must be the id of one of your lists")
		}
		return []string{"concise:list:" + t.List}, nil
	}
	return nil, malformed("stream must be user, user:notification, public, public:local, hashtag, list or direct")
}

// subscription turns a stream of services/feeds/live into the events of a topic.
type subscription struct {
	call   // a copy, whose context ends with the subscription
	topic  topic
	conn   *connection
	stream *live.Stream
	cancel context.CancelFunc

	// The user stream reports changes to the account's filters.
	filters     []byte // as JSON
	filtersRead time.Time

	announced *announcements.Watcher // nil unless it is the user stream
}

// subscribe opens a subscription, which the caller must run or close. It returns nil if the connection
// has it already, or if the topic has no events.
func (c *connection) subscribe(ctx context.Context, t topic) (*subscription, error) {
	t = t.normal()
	channels, err := t.channels(c.who)
	switch {
	case len(channels) == 0 || c.subscriptions[t] != nil:
		return nil, err
	case len(c.subscriptions) >= maxSubscriptions:
		return nil, social.Errorf(social.Invalid, "a connection has at most %d subscriptions; unsubscribe from one first", maxSubscriptions)
	}
	if t.List != "" { // events name the list as the client did
		list, err := c.f.Foreign.ID(ctx, schema.ForeignList, t.List)
		if channels, _ = (topic{Stream: t.Stream, List: list}).channels(c.who); err != nil {
			return nil, err
		}
	}
	stream, err := c.f.Live.Open(ctx, c.who, channels, "", string(live.KindPost), string(live.KindUpdated), string(live.KindDeleted), string(live.KindNotification), string(live.KindModeration))
	if err != nil {
		return nil, err
	}
	s := &subscription{call: *c.call, topic: t, conn: c, stream: stream}
	s.ctx, s.cancel = context.WithCancel(c.open)
	s.filtersChanged(ctx)
	if t.Stream == "user" {
		s.announced = c.f.Announcements.Watch(ctx)
	}
	c.subscriptions[t] = s
	return s, nil
}

func (c *connection) unsubscribe(t topic) {
	if s := c.subscriptions[t.normal()]; s != nil {
		s.cancel()
		delete(c.subscriptions, s.topic)
	}
}

func (s *subscription) close() {
	s.cancel()
	s.stream.Close()
	if s.announced != nil {
		s.announced.Close()
	}
}

// run sends events until the subscription is cancelled. If that fails, it ends the connection.
func (s *subscription) run() {
	defer s.close()
	if s.announced != nil {
		s.conn.workers.Go(s.forwardAnnouncements)
	}
	for s.ctx.Err() == nil {
		// Next must return periodically, so that new hashtags and list members are picked up.
		ctx, cancel := context.WithTimeout(s.ctx, heartbeat)
		events, err := s.stream.Next(ctx)
		cancel()
		if len(events) > 0 {
			err = cmp.Or(s.Recheck(consistency.Brief(s.ctx)), err)
		}
		if err == nil || errors.Is(err, context.DeadlineExceeded) {
			err = s.forward(events)
		}
		if idle := len(events) == 0; err == nil && (idle || time.Since(s.filtersRead) > heartbeat) && s.filtersChanged(s.ctx) {
			err = s.send("filters_changed", "")
		}
		if errors.Is(err, live.ErrDraining) {
			return // the connection gets the same error
		}
		if err != nil && s.ctx.Err() == nil {
			s.conn.end(err)
		}
	}
}

// filtersChanged reads the filters of a user stream, and reports whether they changed since the
// last read. It reads from a quorum, since the announcement of a change may arrive before the
// change.
func (s *subscription) filtersChanged(ctx context.Context) bool {
	if s.topic.Stream != "user" {
		return false
	}
	s.filtersRead = time.Now()
	all, err := s.f.Filters.List(consistency.Majority(ctx), s.who)
	if err != nil {
		return false // they are read again with the next heartbeat
	}
	before := s.filters
	s.filters = schema.Document(all)
	return before != nil && !bytes.Equal(before, s.filters)
}

func (s *subscription) forward(events []live.Event) error {
	for _, e := range events {
		// An app that loses its stream polls from the newest item that it has.
		if (e.Kind == live.KindPost || e.Kind == live.KindNotification) && s.f.MayBeSplit() {
			return errIncomplete
		}
		var name string
		// The event may reach this node before an account that it names.
		entity, err := consistency.Confirm(s.ctx, func(ctx context.Context) (entity any, err error) {
			reader := *s
			reader.ctx = ctx
			name, entity, err = reader.translate(e)
			return entity, err
		})
		if social.KindOf(err) == social.NotFound || err == nil && name == "" {
			continue
		}
		if err == nil {
			err = s.send(name, entity)
		}
		if gone, ok := e.Data.(social.PostDeleted); ok && err == nil && gone.Conversation != "" {
			err = s.sendRemainder(gone)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// sendRemainder sends a conversation whose last post was deleted, if it has another.
func (s *subscription) sendRemainder(gone social.PostDeleted) error {
	reader := s.call
	reader.ctx = consistency.Everyone(s.ctx) // the deletion may have reached only one owner
	rest, err := reader.conversation(gone.Conversation)
	if social.KindOf(err) == social.NotFound || errors.Is(err, store.ErrUnavailable) {
		return nil
	}
	if err != nil || rest.LastStatus == nil || rest.LastStatus.ID >= gone.ID {
		return err
	}
	return s.send("conversation", rest)
}

// errGap ends a connection, since Mastodon's streams cannot report a gap. The app then reloads its lists.
var errGap = errors.New("events were missed; connect again")

// translate returns the name and entity of Mastodon's event. The name is empty if there is none.
func (s *subscription) translate(e live.Event) (name string, entity any, err error) {
	switch data := e.Data.(type) {
	case social.StreamGap:
		return "", nil, errGap
	case social.PostDeleted:
		return "delete", oldids.Numbered(data.ID), nil
	case *inboxItem:
		entity, err = s.notification(data)
		return "notification", entity, err
	case *social.Post:
		switch {
		case e.Kind == live.KindUpdated:
			entity, err = s.status(data)
			return "status.update", entity, err
		case s.topic.Stream == "direct":
			entity, err = s.conversationOf(data)
			return "conversation", entity, err
		default:
			entity, err = s.status(data)
			return "update", entity, err
		}
	}
	return "", nil, nil
}

// conversationOf renders the conversation of a direct post, with that as its last status.
func (s *subscription) conversationOf(p *social.Post) (*conversation, error) {
	t, err := s.f.Conversations.EndingWith(s.ctx, s.who, p)
	if err != nil {
		return nil, err
	}
	all, err := s.conversations([]socialConversation{t})
	if err != nil {
		return nil, err
	}
	return all[0], nil
}

// send sends an entity as JSON, and a string as it is.
func (s *subscription) send(name string, entity any) error {
	payload, isText := entity.(string)
	if !isText {
		encoded, err := social.JSON(entity)
		if err != nil {
			return err
		}
		payload = string(s.forApp(encoded))
	}
	if err := s.conn.shutOut(s.ctx); err != nil {
		return err
	}
	if err := s.ctx.Err(); err != nil {
		return err
	}
	// Not s.ctx: unsubscribing during a write would close a WebSocket.
	return s.conn.out.send(s.conn.open, event{Stream: s.topic.name(), Name: name, Payload: payload})
}
