package social

import (
	"slices"
	"time"
)

// FilterContext is a kind of list in which a ContentFilter applies.
type FilterContext string

// The contexts of filters.
const (
	InHome          FilterContext = "home"          // the home timeline and lists
	InNotifications FilterContext = "notifications" // notifications and mentions
	InPublic        FilterContext = "public"        // the public timeline, hashtags and search
	InThread        FilterContext = "thread"        // replies under a post, and conversations
	InAccount       FilterContext = "account"       // the posts on a profile
)

// FilterContexts returns all contexts.
func FilterContexts() []FilterContext {
	return []FilterContext{InHome, InNotifications, InPublic, InThread, InAccount}
}

// FilterAction is what happens to a post that a ContentFilter matches.
type FilterAction string

// The actions of filters.
const (
	FilterHide FilterAction = "hide" // the post is left out
	FilterWarn FilterAction = "warn" // clients cover the post
	FilterBlur FilterAction = "blur" // clients cover its media
)

// FilterRule is a ContentFilter without its keywords and posts.
type FilterRule struct {
	ID        string          `json:"id"`
	Title     string          `json:"title"`
	Contexts  []FilterContext `json:"contexts" nullable:"false" enum:"home,notifications,public,thread,account"`
	Action    FilterAction    `json:"action" enum:"hide,warn,blur"`
	ExpiresAt *time.Time      `json:"expires_at,omitempty" doc:"After this time the filter has no effect."`
}

// Applies reports whether the filter is in effect in a context. An empty context stands for any.
func (r FilterRule) Applies(in FilterContext, now time.Time) bool {
	return (in == "" || slices.Contains(r.Contexts, in)) && (r.ExpiresAt == nil || now.Before(*r.ExpiresAt))
}

// ContentFilter hides or covers posts for the account that owns it.
type ContentFilter struct {
	FilterRule
	Keywords   []FilterKeyword `json:"keywords" nullable:"false"`
	Posts      []FilteredPost  `json:"posts" nullable:"false"`
	MutedWords bool            `json:"muted_words,omitempty" doc:"Whether the whole-word keywords of this filter are the account's muted words."`
}

// FilterKeyword is a word or phrase that a ContentFilter looks for.
type FilterKeyword struct {
	ID        string `json:"id,omitempty" maxLength:"64" doc:"Omit it for a new keyword."`
	Keyword   string `json:"keyword" minLength:"1" maxLength:"512"`
	WholeWord bool   `json:"whole_word" required:"false" doc:"If false, it also matches inside longer words."`
}

// FilteredPost is a single post that a ContentFilter matches.
type FilteredPost struct {
	ID   string `json:"id,omitempty" maxLength:"64" doc:"Omit it for a new entry."`
	Post string `json:"post" minLength:"1" maxLength:"64" doc:"The ID of the post."`
}

// FilterMatch says why one of the viewer's filters matches a post.
type FilterMatch struct {
	Filter   FilterRule `json:"filter"`
	Keywords []string   `json:"keywords,omitempty" nullable:"false" doc:"The keywords that were found."`
	Posts    []string   `json:"posts,omitempty" nullable:"false" doc:"The IDs of the posts that the filter names."`
}

// NewContentFilter is the input for creating a filter. Key, when not empty, is the Idempotency-Key.
type NewContentFilter struct {
	Title     string          `json:"title" minLength:"1" maxLength:"256"`
	Contexts  []FilterContext `json:"contexts" minItems:"1" nullable:"false" enum:"home,notifications,public,thread,account" doc:"Where the filter applies. home includes lists, public includes hashtags and search, thread includes conversations, and account is a profile."`
	Action    FilterAction    `json:"action,omitempty" enum:"hide,warn,blur" doc:"hide removes the post from the results. With warn, the default, clients show a warning in place of the post; with blur, they blur its media."`
	ExpiresIn int             `json:"expires_in,omitempty" minimum:"0" maximum:"2000000000" doc:"Seconds until the filter expires. By default it never does."`
	Keywords  []FilterKeyword `json:"keywords,omitempty" nullable:"false"`
	Posts     []FilteredPost  `json:"posts,omitempty" nullable:"false"`
	Key       string          `json:"-"`
}

// ContentFilterPatch changes the fields of a filter that are not nil.
type ContentFilterPatch struct {
	Title     *string          `json:"title,omitempty" minLength:"1" maxLength:"256"`
	Contexts  *[]FilterContext `json:"contexts,omitempty" minItems:"1" enum:"home,notifications,public,thread,account"`
	Action    *FilterAction    `json:"action,omitempty" enum:"hide,warn,blur"`
	ExpiresIn *int             `json:"expires_in,omitempty" minimum:"0" maximum:"2000000000" doc:"Seconds from now until the filter expires; 0 means never."`
	Keywords  *[]FilterKeyword `json:"keywords,omitempty" doc:"Replaces all keywords."`
	Posts     *[]FilteredPost  `json:"posts,omitempty" doc:"Replaces all posts."`
}

// Limits of a filter's texts, in characters.
const (
	MaxFilterTitle = 256 // a title
	MaxKeyword     = 512 // one keyword
)

// Limits per account.
const (
	MaxContentFilters = 200  // filters
	MaxFilterEntries  = 1000 // keywords and posts of all filters together
	MaxMutedThreads   = 1000 // beyond that, the oldest threads are unmuted
)
