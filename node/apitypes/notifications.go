package apitypes

import "grapevine/services/social"

// NotificationPage is the reply of GET /v1/notifications.
type NotificationPage = social.NotificationPage[*social.Post]

// Unread is the reply of GET /v1/notifications/unread.
type Unread struct {
	Count int `json:"count" doc:"At most 100."`
}

// ReadUpTo is the body of POST /v1/notifications/read.
type ReadUpTo struct {
	UpTo string `json:"up_to" minLength:"1" maxLength:"64" doc:"The ID of a notification."`
}

// NewMessage is the body of POST /v1/notifications. Key is sent as its Idempotency-Key.
type NewMessage social.NewChannelMessage

// NewMarker is the body of PUT /v1/markers/{timeline}.
type NewMarker struct {
	LastReadID string `json:"last_read_id" minLength:"1" maxLength:"64" doc:"The ID of a post or a notification."`
}

// NewChannel is the body of POST /v1/channels. Key, when not empty, is sent as the Idempotency-Key.
type NewChannel struct {
	Title string `json:"title" minLength:"1" maxLength:"64"`
	Key   string `json:"-"`
}
