package social

// ReplyPolicy says who may reply to a post, besides its author and the accounts that it mentions.
type ReplyPolicy string

// The reply policies. Posts and defaults have "" for ReplyAnyone.
const (
	ReplyAnyone    ReplyPolicy = "anyone"
	ReplyFollowers ReplyPolicy = "followers"
	ReplyMentioned ReplyPolicy = "mentioned"
)

// Limit returns the policy as it is stored.
func (r ReplyPolicy) Limit() ReplyPolicy {
	if r == ReplyAnyone {
		return ""
	}
	return r
}

// Validate returns an Invalid error unless r is empty or one of the policies.
func (r ReplyPolicy) Validate() error {
	if r.Limit() != "" && r != ReplyFollowers && r != ReplyMentioned {
		return InvalidField("reply_policy", "must be anyone, followers or mentioned")
	}
	return nil
}

// NewReplyPolicy is the input for changing who may reply to a post.
type NewReplyPolicy struct {
	ReplyPolicy ReplyPolicy `json:"reply_policy" enum:"anyone,followers,mentioned" doc:"Who may reply. You and the accounts that you mention always can."`
}
