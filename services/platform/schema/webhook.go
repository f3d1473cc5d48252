package schema

import (
	"fmt"
	"time"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// Versions of the records of webhooks.
const (
	webhookVersion  = 1
	keysVersion     = 1
	deliveryVersion = 1
	progressVersion = 1
	detailsVersion  = 1
)

// Webhook is the key of a webhook, whose id has its user's slot.
func Webhook(user, webhook string) store.Key { return pair(FamilyWebhook, user, webhook) }

// WebhookDelivery is the key of a delivery to a user's webhook.
func WebhookDelivery(user, webhook, id string) store.Key {
	return pair(FamilyWebhookDelivery, user, webhook+separator+id)
}

// WebhookDeliveries selects rows of WebhookDelivery, of one webhook, like Of.
func WebhookDeliveries(user, webhook, after string, reverse bool, limit int) store.Range {
	return ofWebhook(FamilyWebhookDelivery, user, webhook, after, reverse, limit)
}

// WebhookChannel is the key of a webhook's subscription to a channel, in the user's slot.
func WebhookChannel(user, webhook, channel string) store.Key {
	return pair(FamilyWebhookChannel, user, webhook+separator+channel)
}

// WebhookChannels selects rows of WebhookChannel, of one webhook, like Of.
func WebhookChannels(user, webhook, after string, limit int) store.Range {
	return ofWebhook(FamilyWebhookChannel, user, webhook, after, false, limit)
}

func ofWebhook(f store.Family, user, webhook, after string, reverse bool, limit int) store.Range {
	return ofIn(slot(user), f, user+separator+webhook, after, reverse, limit)
}

// SplitWebhook returns the parts of a key of WebhookDelivery or WebhookChannel.
func SplitWebhook(k store.Key) (user, webhook, other string) { return SplitListMember(k) }

// WebhookListener is the key of WebhookChannel's reverse index row on the channel's side.
func WebhookListener(channel, user, webhook string) store.Key {
	return store.Key{
		Slot: channelSlot(channel), Family: FamilyWebhookListener,
		Sort: channel + separator + user + separator + webhook,
	}
}

// SplitListener returns the parts of a key of WebhookListener.
func SplitListener(k store.Key) (channel, user, webhook string) { return SplitListMember(k) }

// WebhookListeners selects rows of WebhookListener of a channel. After, when not nil,
// is the last one already seen.
func WebhookListeners(channel string, after *store.Key, limit int) store.Range {
	r := store.Range{Slot: channelSlot(channel), Family: FamilyWebhookListener, Prefix: channel + separator, Limit: limit}
	if after != nil {
		r.After = after.Sort
	}
	return r
}

// WebhookKeys are the nonces from which a webhook's signing keys are derived. After a rotation, the
// former key also signs for a while.
type WebhookKeys struct {
	Current, Former []byte
	Since           time.Time // of Current
}

// Hook is a webhook with its keys.
type Hook struct {
	social.Webhook
	Keys WebhookKeys
	// Restored is when the webhook was restored from a backup, or zero if it was not. Earlier
	// events are derived again, but were already sent.
	Restored time.Time
}

// ShouldReceive reports whether an enabled webhook should receive an event. subject is an id that
// contains the event's time.
func (h Hook) ShouldReceive(event, subject string) bool {
	return h.Wants(event) && !h.SentBeforeRestore(subject)
}

// SentBeforeRestore reports whether a subject was sent to a restored webhook before the restore.
func (h Hook) SentBeforeRestore(subject string) bool {
	return social.TimeOf(subject).Before(h.Restored)
}

type webhookRecord struct {
	_           struct{} `cbor:",toarray"`
	Version     uint8
	URL         string
	Events      []string
	Description string
	Key         []byte
}

type keysRecord struct {
	_       struct{} `cbor:",toarray"`
	Version uint8
	Current []byte
	Former  []byte
	Since   int64 // Unix milliseconds
}

// EncodeWebhook returns the birth value of a webhook row.
func EncodeWebhook(h Hook) []byte {
	return encode(webhookRecord{
		Version: webhookVersion, URL: h.URL, Events: h.Events, Description: h.Description, Key: h.Keys.Current,
	})
}

// EncodeWebhookKeys returns the value of FieldWebhookKeys.
func EncodeWebhookKeys(k WebhookKeys) []byte {
	return encode(keysRecord{Version: keysVersion, Current: k.Current, Former: k.Former, Since: k.Since.UnixMilli()})
}

// EncodeWebhookEvents returns the value of FieldWebhookEvents.
func EncodeWebhookEvents(events []string) []byte { return encode(events) }

// DecodeWebhook reads the row of a webhook.
func DecodeWebhook(id string, row crdt.Row) (Hook, error) {
	value, err := birthValue(row)
	if err != nil {
		return Hook{}, err
	}
	var rec webhookRecord
	if err := decode(value, &rec, &rec.Version, webhookVersion); err != nil {
		return Hook{}, fmt.Errorf("webhook %s: %w", id, err)
	}
	h := Hook{
		Webhook: social.Webhook{
			ID: id, URL: rec.URL, Events: rec.Events, Description: rec.Description, Enabled: true, CreatedAt: social.TimeOf(id),
		},
		Keys: WebhookKeys{Current: rec.Key},
	}
	if err := h.change(row); err != nil {
		return Hook{}, fmt.Errorf("webhook %s: %w", id, err)
	}
	return h, nil
}

// change applies the fields of a webhook row.
func (h *Hook) change(row crdt.Row) error {
	if f, ok := row.Field(FieldWebhookURL); ok {
		h.URL = string(f.Value)
	}
	if f, ok := row.Field(FieldWebhookDescription); ok {
		h.Description = string(f.Value)
	}
	if f, ok := row.Field(FieldWebhookDisabled); ok {
		h.Reason = string(f.Value)
		h.Enabled = h.Reason == ""
	}
	if f, ok := row.Field(FieldWebhookRestored); ok {
		var err error
		if h.Restored, err = decodeTime(f.Value); err != nil {
			return err
		}
	}
	if f, ok := row.Field(FieldWebhookEvents); ok {
		h.Events = nil
		if err := decoding.Unmarshal(f.Value, &h.Events); err != nil {
			return fmt.Errorf("%w: events: %w", ErrMalformed, err)
		}
	}
	if f, ok := row.Field(FieldWebhookKeys); ok {
		var rec keysRecord
		if err := decode(f.Value, &rec, &rec.Version, keysVersion); err != nil {
			return err
		}
		h.Keys = WebhookKeys{Current: rec.Current, Former: rec.Former, Since: time.UnixMilli(rec.Since)}
	}
	return nil
}

// Delivery is the delivery of one event to one webhook. Subject is the id of the
// notification or message, or one made for the event.
type Delivery struct {
	Event    string
	Subject  string
	Details  EventDetails
	Progress Progress
}

// EventDetails describes what an event is about, if its subject does not.
type EventDetails struct {
	User string // the recipient of a notification that is sent to operators
	// Post is the post that was created, edited or deleted. It holds ID, Author, Visibility and
	// Mentions, which determine who could see it.
	Post social.Post
}

type detailsRecord struct {
	_          struct{} `cbor:",toarray"`
	Version    uint8
	User       string
	Post       string
	Author     string
	Visibility uint8 // 0 without a post
	Mentions   []string
}

func (m EventDetails) field() store.FieldValue {
	rec := detailsRecord{Version: detailsVersion, User: m.User, Post: m.Post.ID, Author: m.Post.Author, Mentions: m.Post.Mentions}
	if m.Post.ID != "" {
		rec.Visibility = visibilityNumber(m.Post.Visibility)
	}
	return store.FieldValue{ID: FieldEventDetails, Value: encode(rec)}
}

func decodeDetails(value []byte) (EventDetails, error) {
	var rec detailsRecord
	if err := decode(value, &rec, &rec.Version, detailsVersion); err != nil {
		return EventDetails{}, fmt.Errorf("delivery payload: %w", err)
	}
	m := EventDetails{User: rec.User}
	if rec.Post == "" {
		return m, nil
	}
	v, err := visibility(rec.Visibility)
	m.Post = social.Post{ID: rec.Post, Author: rec.Author, Visibility: v, Mentions: rec.Mentions}
	return m, err
}

// Progress is the progress of a delivery. The zero Progress means that it is to be sent
// at once. Times have millisecond precision.
type Progress struct {
	State                social.DeliveryState
	Attempts             int
	Status               int // of the last response; 0 if there was none
	Error                string
	Last, Next, Finished time.Time // zero where there is none
	// Act is what the event told, if it was accepted and tells of an act that can be
	// repeated: see social.NotificationDedupKey.
	Act string
}

type deliveryRecord struct {
	_       struct{} `cbor:",toarray"`
	Version uint8
	Event   string
	Subject string
}

type progressRecord struct {
	_                    struct{} `cbor:",toarray"`
	Version              uint8
	State                uint8
	Attempts             int
	Status               int
	Error                string
	Last, Next, Finished int64 // Unix milliseconds, 0 where there is none
}

// deliveryStates maps the numbers on disk to delivery states.
var deliveryStates = [...]social.DeliveryState{0: social.DeliveryPending, 1: social.DeliveryDelivered, 2: social.DeliveryDead}

// DeliveryID returns the id of the delivery of an event to a webhook. It is
// deterministic, so that a delivery derived twice is stored once.
func DeliveryID(webhook, event, subject string) string {
	n, _ := social.SlotOf(webhook)
	return social.DerivedID(n, social.TimeOf(subject), webhook, event, subject)
}

// NewDelivery returns the mutation that queues an event for immediate delivery to a
// webhook.
func NewDelivery(user, webhook, event, subject string) store.Mutation {
	return store.Mutation{
		Key: WebhookDelivery(user, webhook, DeliveryID(webhook, event, subject)), Op: store.Put,
		Value: encode(deliveryRecord{Version: deliveryVersion, Event: event, Subject: subject}),
	}
}

// NewDeliveryOf is like NewDelivery, for an event with details.
func NewDeliveryOf(user, webhook, event, subject string, about EventDetails) store.Mutation {
	m := NewDelivery(user, webhook, event, subject)
	m.Fields = []store.FieldValue{about.field()}
	return m
}

// NewEvent is like NewDeliveryOf, for whichever webhooks of a user want the event. DecodeDelivery reads its row.
func NewEvent(user, event, subject string, about EventDetails) store.Mutation {
	m := NewDeliveryOf(user, user, event, subject, about)
	m.Key = pair(FamilyWebhookEvent, user, DeliveryID(user, event, subject))
	return m
}

// SetProgress returns the mutation that records the progress of a delivery. It does
// nothing if the delivery is gone.
func SetProgress(k store.Key, p Progress) store.Mutation {
	rec := progressRecord{
		Version: progressVersion, Attempts: p.Attempts, Status: p.Status, Error: p.Error,
		Last: millis(p.Last), Next: millis(p.Next), Finished: millis(p.Finished),
	}
	for n, state := range deliveryStates {
		if state == p.State {
			rec.State = uint8(n)
		}
	}
	m := store.Mutation{Key: k, Op: store.Update, Fields: []store.FieldValue{{ID: FieldProgress, Value: encode(rec)}}}
	if p.Act != "" {
		m.Fields = append(m.Fields, store.FieldValue{ID: FieldAct, Value: []byte(p.Act)})
	}
	return m
}

// DecodeDelivery reads the row of a delivery.
func DecodeDelivery(row crdt.Row) (Delivery, error) {
	value, err := birthValue(row)
	if err != nil {
		return Delivery{}, err
	}
	var rec deliveryRecord
	if err := decode(value, &rec, &rec.Version, deliveryVersion); err != nil {
		return Delivery{}, fmt.Errorf("delivery: %w", err)
	}
	d := Delivery{Event: rec.Event, Subject: rec.Subject, Progress: Progress{State: social.DeliveryPending}}
	if f, ok := row.Field(FieldEventDetails); ok {
		if d.Details, err = decodeDetails(f.Value); err != nil {
			return Delivery{}, err
		}
	}
	f, ok := row.Field(FieldProgress)
	if !ok {
		return d, nil
	}
	var p progressRecord
	if err := decode(f.Value, &p, &p.Version, progressVersion); err != nil {
		return Delivery{}, fmt.Errorf("progress of a delivery: %w", err)
	}
	if int(p.State) >= len(deliveryStates) {
		return Delivery{}, fmt.Errorf("%w: delivery in state %d", ErrMalformed, p.State)
	}
	d.Progress = Progress{
		State: deliveryStates[p.State], Attempts: p.Attempts, Status: p.Status, Error: p.Error,
		Last: fromMillis(p.Last), Next: fromMillis(p.Next), Finished: fromMillis(p.Finished),
	}
	if f, ok := row.Field(FieldAct); ok {
		d.Progress.Act = string(f.Value)
	}
	return d, nil
}

func millis(at time.Time) int64 {
	if at.IsZero() {
		return 0
	}
	return at.UnixMilli()
}

func fromMillis(n int64) time.Time {
	if n == 0 {
		return time.Time{}
	}
	return time.UnixMilli(n).UTC()
}
