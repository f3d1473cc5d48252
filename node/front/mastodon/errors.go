package mastodon

import (
	"cmp"
	"net/http"
	"strconv"
	"strings"
	"time"

	"grapevine/node/front/gateway"
	"grapevine/services/social"
)

// paramNames maps the field names in service errors to Mastodon's parameter names.
var paramNames = map[string]string{
	"media": "media_ids", "reply_to": "in_reply_to_id", "quote": "quoted_status_id", "content_warning": "spoiler_text",
	"publish_at": "scheduled_at", "poll.ends_at": "poll[expires_in]", "poll.options": "poll[options]", "bio": "note",
	"fields": "fields_attributes", "cursor": "max_id", "text": "status", "invite": "invite_code", "contexts": "context", "action": "filter_action",
	"quote_policy":   "quote_approval_policy",
	"reported_posts": "status_ids", "broken_rules": "rule_ids",
}

// WriteError implements gateway.Front.
func (f *Front) WriteError(x *gateway.Exchange, e *gateway.Error) {
	status, text := e.Status, e.Detail
	if e.Field != "" {
		field, _, _ := strings.Cut(e.Field, "[") // without an index
		text = cmp.Or(paramNames[field], e.Field) + ": " + text
	}
	switch h := x.Header(); status {
	case http.StatusConflict: // apps expect 422 for any request that cannot be carried out
		status = http.StatusUnprocessableEntity
	case http.StatusTooManyRequests: // apps wait for X-RateLimit-Reset, whichever limit was hit
		seconds, _ := strconv.Atoi(h.Get("Retry-After"))
		limit, _ := strconv.Atoi(h.Get("X-RateLimit-Limit"))
		setQuota(h, max(limit, 1), 0, time.Duration(seconds)*time.Second)
	}
	body, _ := social.JSON(map[string]string{"error": text}) // a string always encodes
	writeJSON(x, status, body)
}

// unsupported returns the error for a feature that Grapevine lacks.
func unsupported(what string) error {
	return social.Errorf(social.Invalid, "this server does not support %s", what)
}
