package client

import (
	"context"
	"io"
	"net/http"
	"net/url"

	"grapevine/services/social"
)

type (
	// MediaChange changes an upload.
	MediaChange = social.MediaChange
	// Focus is the point of an image that stays in view when it is cropped.
	Focus = social.Focus
	// Thumbnail is the image that stands for a video or audio file.
	Thumbnail = social.Thumbnail
)

// Upload uploads an image, video or audio file. Use its id in NewPost.Media within a day.
func (c *Client) Upload(ctx context.Context, file io.Reader, description string) (social.Media, error) {
	path := "/v1/media"
	if description != "" {
		path += "?description=" + url.QueryEscape(description)
	}
	return upload[social.Media](ctx, c, http.MethodPost, path, file)
}

// Media returns an upload of the client's account.
func (c *Client) Media(ctx context.Context, id string) (out social.Media, err error) {
	return out, c.call(ctx, "GET", mediaPath(id), nil, &out)
}

// UpdateMedia changes the description, focal point or thumbnail of an upload of the client's account.
func (c *Client) UpdateMedia(ctx context.Context, id string, change social.MediaChange) (out social.Media, err error) {
	return out, c.call(ctx, "PATCH", mediaPath(id), change, &out)
}

// DeleteMedia deletes an upload of the client's account that is not attached to a post.
func (c *Client) DeleteMedia(ctx context.Context, id string) error {
	return c.call(ctx, "DELETE", mediaPath(id), nil, nil)
}

// LoadMedia writes a file to w. The URL comes from a social.Media or a profile in this cluster.
func (c *Client) LoadMedia(ctx context.Context, url string, w io.Writer) error {
	return c.download(ctx, url, url, w)
}

// SetAvatar uploads the avatar of the client's own account.
func (c *Client) SetAvatar(ctx context.Context, ref string, picture io.Reader) (social.User, error) {
	return upload[social.User](ctx, c, http.MethodPut, userPath(ref)+"/avatar", picture)
}

// RemoveAvatar removes the avatar of the client's own account.
func (c *Client) RemoveAvatar(ctx context.Context, ref string) error {
	return c.call(ctx, "DELETE", userPath(ref)+"/avatar", nil, nil)
}

// SetHeader uploads the profile header image of the client's own account.
func (c *Client) SetHeader(ctx context.Context, ref string, picture io.Reader) (social.User, error) {
	return upload[social.User](ctx, c, http.MethodPut, userPath(ref)+"/header", picture)
}

// RemoveHeader removes the profile header image of the client's own account.
func (c *Client) RemoveHeader(ctx context.Context, ref string) error {
	return c.call(ctx, "DELETE", userPath(ref)+"/header", nil, nil)
}

func mediaPath(id string) string { return "/v1/media/" + url.PathEscape(id) }
