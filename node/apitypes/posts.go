package apitypes

import (
	"grapevine/services/social"
	"grapevine/store"
)

// PostPatch is the body of PATCH /v1/posts/{id}. It cannot be social.PostPatch: both types are
// public, and Text is a pointer only there.
type PostPatch struct {
	Text  string    `json:"text,omitempty" minLength:"1" maxLength:"60000" doc:"If omitted, the text is unchanged. It has the same limit as in a new post."`
	Media *[]string `json:"media,omitempty" maxItems:"4" nullable:"false" doc:"The complete new list of media, with the same rules as for a new post. Media that you remove is deleted."`

	ContentWarning *string `json:"content_warning,omitempty" maxLength:"60000" doc:"Empty for none."`
	Sensitive      *bool   `json:"sensitive,omitempty"`
	Language       *string `json:"language,omitempty" maxLength:"35" doc:"Empty for none."`

	Poll       *social.NewPoll `json:"poll,omitempty" doc:"Adds or replaces the poll. Its votes are discarded if options or multiple change."`
	RemovePoll bool            `json:"remove_poll,omitempty" doc:"Removes the poll and its votes. If you also send poll, that is a new one."`

	Data *social.Data `json:"data,omitempty"` // replaces all of it; none when empty
}

// NewQuotePolicy is the body of PUT /v1/posts/{id}/quote-policy.
type NewQuotePolicy struct {
	QuotePolicy social.QuotePolicy `json:"quote_policy" enum:"public,followers,nobody" doc:"Who may quote the post, besides you."`
}

// PublicPage is a page of the public timeline, with the number of partitions that
// answered.
type PublicPage struct {
	social.Page[social.Post]
	Shards store.Coverage `json:"shards" doc:"How many partitions answered."`
}

// Vote is the body of PUT /v1/posts/{id}/vote.
type Vote struct {
	Choices []int `json:"choices" minItems:"1" maxItems:"10" nullable:"false" doc:"Zero-based indexes of the chosen options."`
}

// ConversationPage is the reply of GET /v1/conversations.
type ConversationPage = social.Page[social.Conversation[*social.Post]]
