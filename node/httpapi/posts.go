package httpapi

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/node/front/gateway"
	"grapevine/services/social"
)

// PostInput is the path parameter of a post.
type PostInput struct {
	ID string `path:"id" maxLength:"64" doc:"The ID of a post."`
}

type postReply struct{ Body social.Post }

func (a *api) postRoutes() {
	tags := []string{"posts"}
	register(a, account.scoped("write:statuses", rateLimited), replies[social.Post](a, huma.Operation{
		OperationID: "create-post", Method: http.MethodPost, Path: "/v1/posts", Tags: tags,
		Summary: "Create a post", DefaultStatus: http.StatusCreated, Responses: a.accepted(),
		Description: "With `publish_at`, the response is 202 with a job in your queue `" + social.PostsQueue + "`. When it is done, `post` in its `result` is the id of the post. " +
			"A post that is held for review also returns 202, with a job in `" + social.HeldQueue + "`; you get a notice with the outcome.",
	}), a.createPost)
	register(a, visitor.scoped("read:statuses"), replies[social.Post](a, huma.Operation{
		OperationID: "get-post", Method: http.MethodGet, Path: "/v1/posts/{id}", Tags: tags,
		Summary: "Get a post",
	}), func(ctx context.Context, in *PostInput) (*rawReply, error) {
		post, err := a.Posts.View(ctx, viewer(ctx), in.ID)
		if err != nil {
			return nil, err
		}
		body, err := a.Encoder.encode(post)
		return raw(body), err
	})
	register(a, visitor.scoped("read:statuses"), replies[social.Page[social.Post]](a, huma.Operation{
		OperationID: "get-posts", Method: http.MethodGet, Path: "/v1/posts", Tags: tags,
		Summary: "Get several posts by their IDs",
		Description: "They are on one page, in the order of `ids`, each once. Posts that are unknown, deleted or " +
			"hidden from you are left out. If a post cannot be reached, the response is 503.",
	}), func(ctx context.Context, in *struct {
		IDs []string `query:"ids" maxItems:"100" doc:"The IDs of up to 100 posts. Without any, the page is empty."`
	}) (*rawReply, error) {
		found, err := a.Posts.ByID(ctx, viewer(ctx), in.IDs)
		if err == nil && len(found) < len(in.IDs) && exchangeOf(ctx).IsUnchecked() {
			err = gateway.ErrUnchecked // the client may forget what is missing
		}
		return a.pageOfPosts(social.Page[*social.Post]{Items: found}, err)
	})
	register(a, account.scoped("write:statuses"), huma.Operation{
		OperationID: "edit-post", Method: http.MethodPatch, Path: "/v1/posts/{id}", Tags: tags,
		Summary: "Edit your post",
		Description: "Hashtags and mentions are updated from the new text: newly mentioned users are notified, and notifications of users no longer " +
			"mentioned disappear. The recipients of a post never change. Once a poll has a vote, its text and media cannot be changed " +
			"(409) unless you also send `poll` or `remove_poll`.",
	}, a.editPost)
	register(a, account.scoped("write:statuses"), huma.Operation{
		OperationID: "delete-post", Method: http.MethodDelete, Path: "/v1/posts/{id}", Tags: tags,
		Summary: "Delete your post", DefaultStatus: http.StatusNoContent,
	}, func(ctx context.Context, in *PostInput) (*struct{}, error) {
		return nil, a.Posts.Delete(ctx, viewer(ctx), in.ID)
	})
	register(a, visitor.scoped("read:statuses"), replies[social.Page[social.Post]](a, huma.Operation{
		OperationID: "list-user-posts", Method: http.MethodGet, Path: "/v1/users/{user}/posts", Tags: tags,
		Summary: "List an account's posts and reposts, newest first", Description: directions,
	}), func(ctx context.Context, in *struct {
		UserInput
		PostSpan
		TagFilter
		OnlyMedia bool `query:"only_media" doc:"Only the account's own posts that have images, video or audio."`
	}) (*rawReply, error) {
		f := in.filter("", in.Tag)
		f.WithMedia, f.NoReposts = in.OnlyMedia, in.OnlyMedia
		return a.pageOfPosts(a.Posts.ByAuthor(ctx, viewer(ctx), in.User, f, in.pageRequest()))
	})
}

type createPostReply struct {
	Status   int
	Location string `header:"Location" doc:"The post's URL."`
	Body     any    // the post, or the job that publishes it
}

// NewPost is the body of POST /v1/posts. The client has separate methods for immediate and
// scheduled posts.
type NewPost struct {
	social.NewPost
	// These replace the embedded fields, to tell an omitted member from false or empty.
	Sensitive *bool      `json:"sensitive,omitempty" doc:"Whether the post is hidden until the reader reveals it. If omitted, your default applies. A post with media and a content warning is always sensitive."`
	Language  *string    `json:"language,omitempty" maxLength:"35" doc:"The language of the text, as a BCP 47 tag such as en or pt-BR, or empty for none. If omitted, your default applies."`
	LocalOnly *bool      `json:"local_only,omitempty" doc:"Keeps the post from other servers and from visitors. If omitted, your default applies. Replies to such a post, and quotes of it, are always local-only."`
	PublishAt *time.Time `json:"publish_at,omitempty" doc:"When to publish the post, up to a year ahead. Defaults to now."`
}

// NewPostInput is the input for creating a post.
type NewPostInput struct {
	Key  string `header:"Idempotency-Key" maxLength:"128" doc:"Any string you choose. Repeating a request with the same key, on any node, returns the original post. Keys are kept for at least two days."`
	Body NewPost
}

// Resolve implements huma.Resolver: a post must have text or media.
func (in *NewPostInput) Resolve(huma.Context) []error {
	if in.Body.Text != "" || len(in.Body.Media) > 0 {
		return nil
	}
	return []error{&huma.ErrorDetail{Location: "body.text", Message: "expected length >= 1, or media"}}
}

func (a *api) createPost(ctx context.Context, in *NewPostInput) (*createPostReply, error) {
	b := in.Body
	n := b.NewPost
	n.Key, n.Host = in.Key, hostOf(ctx)
	if b.Sensitive != nil {
		n.Sensitive, n.NotSensitive = *b.Sensitive, !*b.Sensitive
	}
	if b.LocalOnly != nil {
		n.LocalOnly, n.NotLocalOnly = *b.LocalOnly, !*b.LocalOnly
	}
	if b.Language != nil {
		n.Language, n.NoLanguage = *b.Language, *b.Language == ""
	}
	post, job, err := a.Publishing.Post(ctx, viewer(ctx), n, in.Body.PublishAt)
	switch {
	case err != nil:
		return nil, err
	case job != nil:
		return &createPostReply{http.StatusAccepted, jobURL(*job), job}, nil
	}
	return &createPostReply{http.StatusCreated, "/v1/posts/" + post.ID, post}, nil
}

// hostOf returns the host that a request was sent to.
func hostOf(ctx context.Context) string {
	_, host, _ := strings.Cut(exchangeOf(ctx).Origin(), "://")
	return host
}

func (a *api) editPost(ctx context.Context, in *struct {
	PostInput
	Body apitypes.PostPatch
}) (*postReply, error) {
	patch := social.PostPatch{Media: in.Body.Media, ContentWarning: in.Body.ContentWarning, Sensitive: in.Body.Sensitive, Language: in.Body.Language, Host: hostOf(ctx)}
	patch.Poll, patch.RemovePoll, patch.Data = in.Body.Poll, in.Body.RemovePoll, in.Body.Data
	if in.Body.Text != "" {
		patch.Text = &in.Body.Text
	}
	post, err := a.Posts.Revise(ctx, viewer(ctx), in.ID, patch)
	return &postReply{post}, err
}

// PartsInput is the input of lists that belong to a post.
type PartsInput struct {
	PostInput
	Paging
}

const onReposts = "For a repost, this applies to the original post."

func (a *api) markRoutes() {
	a.mark("write:favourites", http.MethodPut, "like", "Like a post", a.Posts.Like)
	a.mark("write:favourites", http.MethodDelete, "like", "Remove your like from a post", a.Posts.Unlike)
	register(a, account.scoped("write:statuses", rateLimited), huma.Operation{
		OperationID: "repost-post", Method: http.MethodPut, Path: "/v1/posts/{id}/repost", Tags: []string{"posts"}, DefaultStatus: http.StatusNoContent,
		Summary: "Repost a public or unlisted post to your followers", Description: onReposts,
	}, func(ctx context.Context, in *struct {
		PostInput
		Visibility social.Visibility `query:"visibility" enum:"public,unlisted,followers" default:"public" doc:"Who sees the repost. A followers-only repost is not counted or listed, notifies nobody, and can also be of your own followers-only post."`
	}) (*struct{}, error) {
		return nil, a.Publishing.RepostAs(ctx, viewer(ctx), in.ID, in.Visibility)
	})
	a.mark("write:statuses", http.MethodDelete, "repost", "Remove your repost of a post", a.Posts.Unrepost)
	register(a, account.scoped("write:statuses"), huma.Operation{
		OperationID: "vote", Method: http.MethodPut, Path: "/v1/posts/{id}/vote", Tags: []string{"posts"}, DefaultStatus: http.StatusNoContent,
		Summary: "Vote in the poll of a post", Description: "Each account has one vote, and can change it until the poll ends. Votes are private.",
	}, func(ctx context.Context, in *struct {
		PostInput
		Body apitypes.Vote
	}) (*struct{}, error) {
		return nil, a.Posts.Vote(ctx, viewer(ctx), in.ID, in.Body.Choices)
	})
	a.markers("likes", "List the accounts that liked a post", a.Posts.Likes)
	a.markers("reposts", "List the accounts that reposted a post", a.Posts.Reposts)
	register(a, visitor.scoped("read:statuses"), replies[social.Thread[social.Post]](a, huma.Operation{
		OperationID: "get-thread", Method: http.MethodGet, Path: "/v1/posts/{id}/thread", Tags: []string{"posts"},
		Summary: "Get a post's thread: its ancestors and replies",
		Description: "Up to 40 ancestors, the farthest first. The items are the replies, to a depth of 20: each follows the post it replies to, " +
			"and replies to the same post are in the order they were created. limit and cursor apply to them. " +
			"A post that you may not see is left out, but not the posts above and below it. A muted one is left out with its replies.",
	}), a.thread)
	register(a, visitor.scoped("read:statuses"), huma.Operation{
		OperationID: "get-post-history", Method: http.MethodGet, Path: "/v1/posts/{id}/history", Tags: []string{"posts"},
		Summary: "List all versions of a post, newest first",
	}, func(ctx context.Context, in *PartsInput) (*pageReply[social.PostVersion], error) {
		return page(a.Posts.History(ctx, viewer(ctx), in.ID, in.pageRequest()))
	})
}

func (a *api) collectionRoutes() {
	a.mark("write:bookmarks", http.MethodPut, "bookmark", "Bookmark a post privately", a.Posts.Bookmark)
	a.mark("write:bookmarks", http.MethodDelete, "bookmark", "Remove your bookmark of a post", a.Posts.Unbookmark)
	a.mark("write:mutes", http.MethodPut, "mute", "Mute the thread of a post, to get no further notifications about it",
		a.Posts.MuteThread)
	a.mark("write:mutes", http.MethodDelete, "mute", "Unmute the thread of a post", a.Posts.UnmuteThread)
	a.mark("write:accounts", http.MethodPut, "pin", "Pin your post to your profile (up to five)", a.Posts.Pin)
	a.mark("write:accounts", http.MethodDelete, "pin", "Unpin your post", a.Posts.Unpin)
	listing := func(id, path, summary string) huma.Operation {
		return replies[social.Page[social.Post]](a, huma.Operation{
			OperationID: id, Method: http.MethodGet, Path: path, Tags: []string{"posts"}, Summary: summary + ", newest post first",
		})
	}
	register(a, account.scoped("read:bookmarks"), listing("list-bookmarks", "/v1/bookmarks", "List your bookmarks"),
		a.saved(social.MarkBookmark, a.Posts.Bookmarks))
	register(a, account.scoped("read:favourites"), listing("list-liked", "/v1/likes", "List the posts that you liked"),
		a.saved(social.MarkLike, a.Posts.Liked))
	register(a, visitor.scoped("read:statuses"), listing("list-pins", "/v1/users/{user}/pins",
		"List the posts that an account has pinned"), func(ctx context.Context, in *RelationInput) (*rawReply, error) {
		return a.pageOfPosts(a.Posts.Pinned(ctx, viewer(ctx), in.User, social.PostFilter{}, in.pageRequest()))
	})
}

// SavedInput is the input of the lists of likes and bookmarks.
type SavedInput struct {
	Paging
	Sort string `query:"sort" enum:"posted,saved" default:"posted" doc:"posted: newest post first. saved: most recently liked or bookmarked first. A cursor works only with the order that returned it."`
}

// saved returns the handler of a list of likes or bookmarks. byPost lists them by the time of the post.
func (a *api) saved(mark social.MarkKind, byPost func(context.Context, social.Identity, social.PageRequest) (social.Page[*social.Post], error)) func(context.Context, *SavedInput) (*rawReply, error) {
	return func(ctx context.Context, in *SavedInput) (*rawReply, error) {
		if in.Sort == "saved" {
			return a.pageOfPosts(a.Posts.Saved(ctx, viewer(ctx), mark, "", in.pageRequest()))
		}
		return a.pageOfPosts(byPost(ctx, viewer(ctx), in.pageRequest()))
	}
}

func (a *api) postingDefaultsRoutes() {
	const path = "/v1/users/{user}/posting-defaults"
	register(a, account.scoped("read:accounts"), huma.Operation{
		OperationID: "get-posting-defaults", Method: http.MethodGet, Path: path, Tags: []string{"posts"}, Errors: []int{http.StatusForbidden},
		Summary:     "Get your defaults for new posts",
		Description: "They apply to every new post that omits them.",
	}, func(ctx context.Context, in *UserInput) (*bodyReply[social.PostingDefaults], error) {
		return with(a.Users.PostingDefaults(ctx, viewer(ctx), in.User))
	})
	register(a, account.scoped("write:accounts"), huma.Operation{
		OperationID: "set-posting-defaults", Method: http.MethodPatch, Path: path, Tags: []string{"posts"},
		Summary: "Change your defaults for new posts",
	}, func(ctx context.Context, in *struct {
		UserInput
		Body social.PostingDefaultsPatch
	}) (*bodyReply[social.PostingDefaults], error) {
		return with(a.Users.SetPostingDefaults(ctx, viewer(ctx), in.User, in.Body))
	})
}

// mark registers an operation on a post.
func (a *api) mark(scope social.Scope, method, name, summary string,
	action func(ctx context.Context, who social.Identity, id string) error) {
	id, description := name+"-post", onReposts
	if name == "pin" {
		description = ""
	}
	if method == http.MethodDelete {
		id = "un" + id
	}
	register(a, account.scoped(scope), huma.Operation{
		OperationID: id, Method: method, Path: "/v1/posts/{id}/" + name, Tags: []string{"posts"},
		Summary: summary, Description: description, DefaultStatus: http.StatusNoContent,
	}, func(ctx context.Context, in *PostInput) (*struct{}, error) {
		return nil, action(ctx, viewer(ctx), in.ID)
	})
}

// markers registers a list of the accounts that liked or reposted a post.
func (a *api) markers(name, summary string, list func(context.Context, social.Identity, string, social.PageRequest) (social.Page[social.User], error)) {
	register(a, visitor.scoped("read:accounts"), huma.Operation{
		OperationID: "list-" + name, Method: http.MethodGet, Path: "/v1/posts/{id}/" + name, Tags: []string{"posts"},
		Summary: summary, Description: onReposts,
	}, func(ctx context.Context, in *PartsInput) (*pageReply[social.User], error) {
		return page(list(ctx, viewer(ctx), in.ID, in.pageRequest()))
	})
}

func (a *api) thread(ctx context.Context, in *struct {
	PartsInput
	AuthorFirst bool `query:"author_first" doc:"Order the thread as Mastodon does: the replies with which its author continues it come first. It then has up to 1,000 ancestors and 1,000 replies at any depth, and a muted post is left out without the replies to it."`
}) (*rawReply, error) {
	t, err := a.Posts.Thread(ctx, viewer(ctx), in.ID, social.PageRequest{Cursor: in.Cursor, Limit: in.Limit, AuthorFirst: in.AuthorFirst})
	if err != nil {
		return nil, err
	}
	next := t.Next
	t.Next = ""
	b, err := social.JSON(t)
	if err != nil {
		return nil, err
	}
	return rawPage(b[:len(b)-1], next, ""), nil
}
