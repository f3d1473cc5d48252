package schema

import (
	"encoding/json"
	"fmt"
	"time"

	"grapevine/services/social"
)

// pendingPost is a new post with the fields that the node sets and must remember.
type pendingPost struct {
	social.NewPost
	Host  string            `json:"host,omitempty"`
	Names map[string]string `json:"names,omitempty"`

	PollDuration time.Duration `json:"poll_duration,omitempty"`
}

// PendingPost returns the payload of a job that keeps a scheduled or held post, to be encoded as JSON.
func PendingPost(n social.NewPost) any {
	p := pendingPost{NewPost: n, Host: n.Host, Names: n.Names}
	if n.Poll != nil {
		p.PollDuration = n.Poll.Duration
	}
	return p
}

// DecodePendingPost reads the payload of such a job. The post has a key that no client can send, so that it is
// published once.
func DecodePendingPost(jobID string, payload []byte) (social.NewPost, error) {
	var p pendingPost
	if err := json.Unmarshal(payload, &p); err != nil {
		return social.NewPost{}, fmt.Errorf("job %s: %w", jobID, err)
	}
	p.NewPost.Host, p.NewPost.Names, p.Key = p.Host, p.Names, "\x00"+jobID
	if p.Poll != nil {
		p.Poll.Duration = p.PollDuration
	}
	return p.NewPost, nil
}
