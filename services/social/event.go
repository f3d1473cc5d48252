package social

import (
	"encoding/json"
	"time"
)

// WebhookEvent is the body of a request to a webhook.
type WebhookEvent struct {
	Type      string    `json:"type"`
	Timestamp time.Time `json:"timestamp"`
	User      string    `json:"user,omitempty" doc:"The ID of the account that the event is for. Absent for posts sent to operators."`
	// Data is the post, notification or message, or a PostDeleted.
	Data json.RawMessage `json:"data"`
}

// The data of stream and webhook events other than posts, notifications and messages.

// StreamOpened is the data of open, the first event of a stream.
type StreamOpened struct {
	Channels []string `json:"channels" nullable:"false" doc:"The stream's channels, with normalized tag and channel names."`
}

// StreamGap is the data of gap: items were left out.
type StreamGap struct {
	Before string `json:"before,omitempty" doc:"The ID of the next item. The skipped items are older."`
	Detail string `json:"detail"`
}

// StreamClosed is the data of closed, the last event of a stream that the node ends.
type StreamClosed struct {
	Reason string `json:"reason" enum:"token,unavailable,draining" doc:"token: the token is no longer valid. unavailable: it could not be checked; connect again. draining: the node is shutting down; connect to another."`
	Detail string `json:"detail"`
}

// PostDeleted is the data of post.deleted.
type PostDeleted struct {
	ID string `json:"id" doc:"The ID of the post."`
	// Conversation is the id of the post's conversation, in the channel of direct posts.
	Conversation string `json:"-"`
}

// PostCounted is the data of post.counts.
type PostCounted struct {
	ID     string     `json:"id" doc:"The ID of the post."`
	Counts PostCounts `json:"counts"`
}
