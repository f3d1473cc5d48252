package apitypes

import "encoding/json"

// HeaderLastEventID has the id of the event after which a stream resumes.
const HeaderLastEventID = "Last-Event-ID"

// StreamEvent is one event of a stream. ID, if not empty, is the position from which to resume
// after it. User is the recipient's account. Data is the post, notification or message, or for
// other events a struct from package social: StreamOpened, StreamGap, StreamClosed, PostDeleted or
// PostCounted.
type StreamEvent struct {
	ID      string          `json:"id,omitempty"`
	Event   string          `json:"event"`
	Channel string          `json:"channel,omitempty"`
	User    string          `json:"user,omitempty"`
	Data    json.RawMessage `json:"data"`
}

// Acknowledged is the body of POST /v1/changes/groups/{name}.
type Acknowledged struct {
	Cursor string `json:"cursor" doc:"The cursor of the last change that you have processed."`
}
