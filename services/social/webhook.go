package social

import (
	"slices"
	"strings"
	"time"
)

// Webhook is a URL to which an account's notifications and channel messages are sent.
type Webhook struct {
	ID          string   `json:"id"`
	URL         string   `json:"url"`
	Events      []string `json:"events" nullable:"false" doc:"The events to send: notification kinds, * for all but sign_up, report and warning, message:CHANNEL for a channel's messages, post.updated, post.deleted, report.created, action.created, or (for operators) post."`
	Description string   `json:"description,omitempty"`
	Enabled     bool     `json:"enabled" doc:"Whether events are sent. A receiver that answers 410 Gone disables its webhook."`
	Reason      string   `json:"disabled_reason,omitempty" doc:"Why it is disabled."`
	Secret      string   `json:"secret,omitempty" doc:"The key that signs events. Shown only when it is created."`

	CreatedAt time.Time `json:"created_at"`
}

// Wants reports whether an event is to be sent to a webhook.
func (w Webhook) Wants(event string) bool {
	if event == WebhookTest || slices.Contains(w.Events, event) {
		return true
	}
	kind := NotificationInfo(NotificationKind(event))
	return slices.Contains(w.Events, EveryNotification) && kind.Code != 0 && !kind.Moderation
}

// WebhookKinds returns the kinds of notification that the webhooks of operators, or of an account, can receive.
func WebhookKinds(operators bool) (names []string) {
	for _, kind := range notificationKinds {
		if kind.Public || !operators {
			names = append(names, string(kind.Kind))
		}
	}
	return names
}

// Channels returns the channels whose messages are to be sent to a webhook.
func (w Webhook) Channels() []string {
	var channels []string
	for _, event := range w.Events {
		if channel, ok := strings.CutPrefix(event, MessageEvent); ok {
			channels = append(channels, channel)
		}
	}
	return channels
}

// Operators is the id of a pseudo-account under which operators register webhooks. These receive
// the public events of all accounts. Nobody can log in to it.
var Operators = DerivedID(0, time.UnixMilli(0), "operators")

// The events that are not kinds of notifications.
const (
	PostCreated = "post" // only for operators
	PostEdited  = "post.updated"
	PostRemoved = "post.deleted"

	ReportCreated = "report.created" // of any kind; only for staff
	ActionCreated = "action.created" // an entry of the audit log; only for staff

	EveryNotification = "*"        // stands for all kinds of notification
	MessageEvent      = "message:" // followed by the name of a channel
	WebhookTest       = "test"     // made on request
)

// NewWebhook is the input for registering a webhook. Key, when not empty, is the client's
// Idempotency-Key: registering again with the same key returns the first webhook.
type NewWebhook struct {
	URL         string   `json:"url" minLength:"1" maxLength:"2048" doc:"An http or https URL of a public host, unless the operator set webhook-allow-private. No user, password or fragment."`
	Events      []string `json:"events" minItems:"1" maxItems:"32" nullable:"false" doc:"Kinds of notification (any kind of a Notification), * for all but sign_up, report and warning, message:CHANNEL for the messages of a channel, post.updated and post.deleted. Moderators and operators also get report.created and action.created. Operator webhooks can also use post, but only the kinds that are public."`
	Description string   `json:"description,omitempty" maxLength:"200"`
	Key         string   `json:"-"`
}

// WebhookPatch changes the fields that are not nil.
type WebhookPatch struct {
	URL         *string   `json:"url,omitempty" minLength:"1" maxLength:"2048"`
	Events      *[]string `json:"events,omitempty" minItems:"1" maxItems:"32"`
	Description *string   `json:"description,omitempty" maxLength:"200"`
	Enabled     *bool     `json:"enabled,omitempty"`
}

// DeliveryState is the state of a delivery.
type DeliveryState string

// The states of a delivery.
const (
	DeliveryPending   DeliveryState = "pending"   // waiting to be sent or retried
	DeliveryDelivered DeliveryState = "delivered" // was accepted
	DeliveryDead      DeliveryState = "dead"      // failed permanently
)

// WebhookDelivery is the delivery of one event to one webhook.
type WebhookDelivery struct {
	ID         string        `json:"id" doc:"The event ID, sent as webhook-id with every attempt, so that receivers can drop duplicates."`
	Event      string        `json:"event"`
	State      DeliveryState `json:"state" enum:"pending,delivered,dead"`
	Attempts   int           `json:"attempts" doc:"Attempts since the delivery was created or resent."`
	LastStatus int           `json:"last_status,omitempty" doc:"The HTTP status of the last response; absent if there was none."`
	LastError  string        `json:"last_error,omitempty" doc:"What went wrong with the last attempt."`

	CreatedAt     time.Time  `json:"created_at" doc:"When the event happened."`
	LastAttemptAt *time.Time `json:"last_attempt_at,omitempty"`
	NextAttemptAt *time.Time `json:"next_attempt_at,omitempty" doc:"When the next attempt is due, while the delivery is pending; absent when it is due now."`
	FinishedAt    *time.Time `json:"finished_at,omitempty"`
}

// Limits of webhooks.
const (
	MaxWebhooks           = 10     // of an account
	MaxWebhookEvents      = 32     // of a webhook
	MaxWebhookURL         = 2048   // bytes
	MaxWebhookDescription = 200    // characters
	MaxWaitingDeliveries  = 10_000 // per webhook; further ones are dead at once
	MaxFinishedDeliveries = 100    // newest shown per webhook

	DeliveryRetention = 7 * 24 * time.Hour // how long they are shown
)
