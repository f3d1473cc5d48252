package client

import (
	"context"
	"io"
	"net/http"
	"net/url"

	"grapevine/services/social"
)

// Upload uploads a picture, a video or a sound. Name its id in NewPost.Media within a day.
func (c *Client) Upload(ctx context.Context, file io.Reader, description string) (social.Media, error) {
	path := "/v1/media"
	if description != "" {
		path += "?description=" + url.QueryEscape(description)
	}
	return upload[social.Media](ctx, c, http.MethodPost, path, file)
}

// Media returns what the client's account has uploaded.
func (c *Client) Media(ctx context.Context, id string) (out social.Media, err error) {
	return out, c.call(ctx, "GET", mediaPath(id), nil, &out)
}

// DescribeMedia changes the description of what the client's account has uploaded.
func (c *Client) DescribeMedia(ctx context.Context, id, description string) (out social.Media, err error) {
	return out, c.call(ctx, "PATCH", mediaPath(id), MediaPatch{Description: description}, &out)
}

// DeleteMedia deletes what the client's account has uploaded and no post has.
func (c *Client) DeleteMedia(ctx context.Context, id string) error {
	return c.call(ctx, "DELETE", mediaPath(id), nil, nil)
}

// LoadMedia writes a file to w. URL is one that social.Media or a profile has, of this cluster.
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

// SetHeader uploads the wide picture of the profile of the client's own account.
func (c *Client) SetHeader(ctx context.Context, ref string, picture io.Reader) (social.User, error) {
	return upload[social.User](ctx, c, http.MethodPut, userPath(ref)+"/header", picture)
}

// RemoveHeader removes the wide picture of the profile of the client's own account.
func (c *Client) RemoveHeader(ctx context.Context, ref string) error {
	return c.call(ctx, "DELETE", userPath(ref)+"/header", nil, nil)
}

func mediaPath(id string) string { return "/v1/media/" + url.PathEscape(id) }
