package client

import (
	"context"
	"errors"
	"net/url"
	"strings"
	"time"

	"grapevine/services/social"
	"grapevine/store"
)

// SignUp is the body of POST /v1/users. Key, when not empty, is sent as the
// Idempotency-Key.
type SignUp struct {
	Username    string `json:"username" minLength:"1" maxLength:"32" doc:"ASCII letters, digits and _. It is converted to lower case and trimmed. Names that look official, such as admin, or have a special meaning, such as me, are reserved."`
	Password    string `json:"password" minLength:"8" maxLength:"256"`
	DisplayName string `json:"display_name,omitempty" maxLength:"64" doc:"Defaults to the username."`
	Bio         string `json:"bio,omitempty" maxLength:"500"`
	Device      string `json:"device,omitempty" maxLength:"64" doc:"A name for this login. Defaults to a description of the User-Agent."`
	Key         string `json:"-"`
	Invite      string `json:"invite,omitempty" maxLength:"64" doc:"An invitation code, if the community requires one."`
	Reason      string `json:"reason,omitempty" maxLength:"500" doc:"Why you want to join. Shown to moderators if sign-ups need approval."`
}

// SignedUp is the reply of POST /v1/users: the new account, logged in.
type SignedUp struct {
	social.User
	Session Token `json:"session"`
}

// Token authorizes the requests of an account.
type Token struct {
	Token     string    `json:"token" doc:"Send it as Authorization: Bearer TOKEN, to any node."`
	ExpiresAt time.Time `json:"expires_at"`
}

// UserPatch is the body of PATCH /v1/users/{user}. Fields left out stay as they
// are.
type UserPatch struct {
	Username    *string `json:"username,omitempty" minLength:"1" maxLength:"32" doc:"A new username, under the same rules as at sign-up."`
	DisplayName *string `json:"display_name,omitempty" maxLength:"64" doc:"Defaults to the username."`
	Bio         *string `json:"bio,omitempty" maxLength:"500"`
	Avatar      *string `json:"avatar,omitempty" maxLength:"500" doc:"An https URL, or the ID of an image stored elsewhere (letters, digits and . _ ~ -). Empty for none."`
	Header      *string `json:"header,omitempty" maxLength:"500" doc:"The profile's header image. The same rules apply as for avatar."`

	Fields *[]social.ProfileField `json:"fields,omitempty" maxItems:"4" nullable:"false" doc:"Extra profile fields, such as a website or pronouns. They replace all existing fields."`

	Locked       *bool `json:"locked,omitempty" doc:"Whether new followers need your approval. Your public posts stay public. Unlocking approves all pending requests."`
	Unsearchable *bool `json:"unsearchable,omitempty" doc:"Whether your account and posts are excluded from search."`
}

// Account is the reply for a single account, with more fields than in lists. Notices are
// only for its owner.
type Account struct {
	social.User
	social.RelationCounts
	Notices []social.Notice `json:"notices,omitempty" nullable:"false" doc:"Notices about changes to your account, newest first, until you dismiss them."`
}

// UsersPage is a page of all accounts, with the number of partitions that answered.
type UsersPage struct {
	social.Page[social.User]
	Shards store.Coverage `json:"shards" doc:"How many partitions answered."`
}

// NewPassword is the body of PUT /v1/users/{user}/password.
type NewPassword struct {
	Current string `json:"current_password" minLength:"1" maxLength:"256"`
	New     string `json:"new_password" minLength:"8" maxLength:"256"`
}

// NewPost is the body of POST /v1/posts. Key, when not empty, is sent as the
// Idempotency-Key.
type NewPost struct {
	Text       string            `json:"text,omitempty" maxLength:"5000" doc:"Optional if the post has media."`
	ReplyTo    string            `json:"reply_to,omitempty" maxLength:"26" doc:"The ID of the post that this is a reply to."`
	Visibility social.Visibility `json:"visibility,omitempty" enum:"public,unlisted,followers,direct" doc:"Defaults to your default visibility or, for a reply, to its parent's if that is narrower. An unlisted post can be read by anyone, but is left out of the public and hashtag timelines, search and trends."`
	Media      []string          `json:"media,omitempty" maxItems:"4" nullable:"false" doc:"Upload IDs from POST /v1/media: up to four images, or one video or audio file."`
	Key        string            `json:"-"`

	ContentWarning string          `json:"content_warning,omitempty" maxLength:"500" doc:"A warning shown in place of the post until the reader expands it."`
	Sensitive      bool            `json:"sensitive,omitempty" doc:"Whether the post is hidden until the reader reveals it. If omitted, your default applies."`
	Poll           *social.NewPoll `json:"poll,omitempty"`
	Quote          string          `json:"quote,omitempty" maxLength:"26" doc:"The ID of a post to show below this one: a public post, or an unlisted one if this post is not public."`
	To             []string        `json:"to,omitzero" minItems:"1" maxItems:"20" nullable:"false" doc:"The recipients of a direct or followers-only post, each an ID or @name. They never change. A followers-only post is for them and your followers. A direct post is only for them; if this is omitted, it is for the mentioned accounts and the participants of the direct post that it replies to."`
	ToMentions     bool            `json:"to_mentions,omitempty" doc:"Adds the accounts that the text mentions to the recipients of a direct or followers-only post."`
	Language       string          `json:"language,omitempty" maxLength:"35" doc:"The language of the text, as a BCP 47 tag such as en or pt-BR."`
}

// PostPatch is the body of PATCH /v1/posts/{id}.
type PostPatch struct {
	Text  string    `json:"text,omitempty" minLength:"1" maxLength:"5000" doc:"If omitted, the text is unchanged."`
	Media *[]string `json:"media,omitempty" maxItems:"4" nullable:"false" doc:"The complete new list of media, with the same rules as for a new post. Media that you remove is deleted."`

	ContentWarning *string `json:"content_warning,omitempty" maxLength:"500" doc:"Empty for none."`
	Sensitive      *bool   `json:"sensitive,omitempty"`
	Language       *string `json:"language,omitempty" maxLength:"35" doc:"Empty for none."`
}

// PublicPage is a page of the public timeline, with the number of partitions that
// answered.
type PublicPage struct {
	social.Page[social.Post]
	Shards store.Coverage `json:"shards" doc:"How many partitions answered."`
}

// SignUp creates an account and logs it in. It does not change the client's token; to use
// the new one, derive a client with WithToken.
func (c *Client) SignUp(ctx context.Context, in SignUp) (out SignedUp, err error) {
	return out, c.call(ctx, "POST", "/v1/users", in, &out, HeaderIdempotency, in.Key)
}

// SetPassword changes the password of the client's own account and ends all its sessions,
// including the client's.
func (c *Client) SetPassword(ctx context.Context, ref string, in NewPassword) error {
	return c.call(ctx, "PUT", userPath(ref)+"/password", in, nil)
}

// User returns an account by its id or @name.
func (c *Client) User(ctx context.Context, ref string) (out social.User, err error) {
	return out, c.call(ctx, "GET", userPath(ref), nil, &out)
}

// Account returns an account with its counts, and the client's own also with its notices.
func (c *Client) Account(ctx context.Context, ref string) (out Account, err error) {
	return out, c.call(ctx, "GET", userPath(ref), nil, &out)
}

// DismissNotice removes a notice from the client's own account.
func (c *Client) DismissNotice(ctx context.Context, ref, notice string) error {
	return c.call(ctx, "DELETE", userPath(ref)+"/notices/"+url.PathEscape(notice), nil, nil)
}

// Users lists all accounts.
func (c *Client) Users(ctx context.Context, cut social.Cut) (out UsersPage, err error) {
	return out, c.call(ctx, "GET", "/v1/users"+cutQuery(cut), nil, &out)
}

// UsersByID returns the accounts of up to 100 ids, in their order, without those that do
// not exist.
func (c *Client) UsersByID(ctx context.Context, ids ...string) ([]social.User, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	var page UsersPage
	err := c.call(ctx, "GET", "/v1/users?ids="+url.QueryEscape(strings.Join(ids, ",")), nil, &page)
	return page.Items, err
}

// UpdateUser changes the client's own account.
func (c *Client) UpdateUser(ctx context.Context, ref string, in UserPatch) (out social.User, err error) {
	return out, c.call(ctx, "PATCH", userPath(ref), in, &out)
}

// DeleteUser deletes the client's own account.
func (c *Client) DeleteUser(ctx context.Context, ref string) error {
	return c.call(ctx, "DELETE", userPath(ref), nil, nil)
}

// ErrHeld is the error of Post for a post that waits for a moderator. Do not send it again.
var ErrHeld = errors.New("client: the post is held until a moderator approves it")

// Post publishes a post.
func (c *Client) Post(ctx context.Context, in NewPost) (social.Post, error) {
	var out struct {
		social.Post
		Queue string `json:"queue"`
	}
	err := c.call(ctx, "POST", "/v1/posts", in, &out, HeaderIdempotency, in.Key)
	if out.Queue == social.HeldQueue {
		return social.Post{}, ErrHeld
	}
	return out.Post, err
}

// GetPost returns a post.
func (c *Client) GetPost(ctx context.Context, id string) (out social.Post, err error) {
	return out, c.call(ctx, "GET", postPath(id), nil, &out)
}

// EditPost changes the text of a post of the client's own account.
func (c *Client) EditPost(ctx context.Context, id, text string) (social.Post, error) {
	return c.RevisePost(ctx, id, PostPatch{Text: text})
}

// RevisePost changes the text or the media of a post of the client's own account.
func (c *Client) RevisePost(ctx context.Context, id string, in PostPatch) (out social.Post, err error) {
	return out, c.call(ctx, "PATCH", postPath(id), in, &out)
}

// DeletePost deletes a post of the client's own account.
func (c *Client) DeletePost(ctx context.Context, id string) error {
	return c.call(ctx, "DELETE", postPath(id), nil, nil)
}

func userPath(ref string) string { return "/v1/users/" + url.PathEscape(ref) }
func postPath(id string) string  { return "/v1/posts/" + url.PathEscape(id) }

func list[T any](ctx context.Context, c *Client, path string, cut social.Cut) (out social.Page[T], err error) {
	return out, c.call(ctx, "GET", path+cutQuery(cut), nil, &out)
}

func cutQuery(cut social.Cut) string { return postQuery(cut, nil) }
