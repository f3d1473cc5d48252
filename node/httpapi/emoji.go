package httpapi

import (
	"context"
	"io"
	"net/http"
	"reflect"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/social"
)

// Emoji manages custom emoji. It checks the caller's role.
type Emoji interface {
	List(ctx context.Context) ([]social.Emoji, error)
	Put(ctx context.Context, who social.Identity, shortcode string, image io.Reader) (social.Emoji, error)
	Update(ctx context.Context, who social.Identity, shortcode string, patch social.EmojiPatch) (social.Emoji, error)
	Remove(ctx context.Context, who social.Identity, shortcode string) error
}

const emojiPath = "/v1/emoji"

// EmojiInput is the path parameter of a custom emoji.
type EmojiInput struct {
	Shortcode string `path:"shortcode" maxLength:"128" doc:"The emoji's shortcode, without colons."`
}

func (a *api) emojiRoutes() {
	const path = emojiPath + "/{shortcode}"
	tags, refused := []string{"media"}, []int{http.StatusForbidden}
	register(a, anyone, huma.Operation{
		OperationID: "list-emoji", Method: http.MethodGet, Path: emojiPath, Tags: tags,
		Summary:     "List the community's custom emoji",
		Description: "Show an emoji in place of its `:shortcode:` in posts, polls and profiles, unless that touches a letter, a digit or another colon.",
	}, func(ctx context.Context, _ *struct{}) (*pageReply[social.Emoji], error) {
		return whole(a.Emoji.List(ctx))
	})
	emoji := a.huma.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[social.Emoji](), true, "")
	a.stream(accountOrOperator.scoped("admin:write", takesUpload), a.putEmoji, huma.Operation{
		OperationID: "put-emoji", Method: http.MethodPut, Path: path, Tags: tags, Errors: []int{http.StatusForbidden, http.StatusConflict},
		Summary:     "Add a custom emoji or replace its image, as an admin",
		Description: "Send the raw image, or a multipart form with a `file` part. It can have up to 256 KiB. An animated GIF, PNG or WebP stays animated.",
		Parameters: []*huma.Param{{
			Name: "shortcode", In: "path", Required: true, Description: "2 to 128 ASCII letters, digits or underscores.", Schema: &huma.Schema{Type: huma.TypeString},
		}},
		RequestBody: &huma.RequestBody{Required: true, Description: "The image.", Content: map[string]*huma.MediaType{
			"application/octet-stream": {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}},
		}},
		Responses: map[string]*huma.Response{"200": {Description: "The emoji.", Content: map[string]*huma.MediaType{"application/json": {Schema: emoji}}}},
	})
	register(a, accountOrOperator.scoped("admin:write"), huma.Operation{
		OperationID: "update-emoji", Method: http.MethodPatch, Path: path, Tags: tags, Errors: refused,
		Summary: "Change the category of a custom emoji or hide it from pickers, as an admin",
	}, func(ctx context.Context, in *struct {
		EmojiInput
		Body social.EmojiPatch
	}) (*bodyReply[social.Emoji], error) {
		return with(a.Emoji.Update(ctx, viewer(ctx), in.Shortcode, in.Body))
	})
	register(a, accountOrOperator.scoped("admin:write"), huma.Operation{
		OperationID: "remove-emoji", Method: http.MethodDelete, Path: path, Tags: tags, Errors: refused,
		Summary: "Remove a custom emoji, as an admin", DefaultStatus: http.StatusNoContent,
	}, func(ctx context.Context, in *EmojiInput) (*struct{}, error) {
		return nil, a.Emoji.Remove(ctx, viewer(ctx), in.Shortcode)
	})
}

func (a *api) putEmoji(x *exchange) error {
	var e social.Emoji
	err := x.upload("", func(ctx context.Context, file io.Reader, _ string) (err error) {
		e, err = a.Emoji.Put(ctx, x.who, x.r.PathValue("shortcode"), file)
		return err
	}, func(context.Context, string) error { return nil })
	if err != nil {
		return err
	}
	x.Header().Set("Content-Type", "application/json")
	return encodeJSON(x, e)
}
