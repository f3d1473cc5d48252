package httpapi

import (
	"context"
	"io"
	"net/http"
	"reflect"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/social"
)

const (
	communityPath        = "/v1/community"
	communityPicturePath = communityPath + "/picture"
)

func (a *api) communityRoutes() {
	tags, refused := []string{"moderation"}, []int{http.StatusForbidden}
	register(a, anyone, huma.Operation{
		OperationID: "get-community", Method: http.MethodGet, Path: communityPath, Tags: tags,
		Summary: "Get the community's name, description, rules, contact and picture",
	}, func(ctx context.Context, _ *struct{}) (*bodyReply[social.Community], error) {
		c, err := a.Moderation.Community(ctx)
		if c.ContactUser != "" && !exchangeOf(ctx).seesMembers() {
			c.ContactUser = ""
		}
		return with(c, err)
	})
	register(a, accountOrOperator, huma.Operation{
		OperationID: "describe-community", Method: http.MethodPatch, Path: communityPath, Tags: tags, Errors: refused,
		Summary: "Change the community's name, description, rules or contact, as an admin",
	}, func(ctx context.Context, in *struct{ Body social.CommunityPatch }) (*bodyReply[social.Community], error) {
		return with(a.Moderation.Describe(ctx, viewer(ctx), in.Body))
	})
	community := a.huma.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[social.Community](), true, "")
	a.stream(accountOrOperator, a.setCommunityPicture, huma.Operation{
		OperationID: "set-community-picture", Method: http.MethodPut, Path: communityPicturePath, Tags: tags, Errors: refused,
		Summary:     "Upload the community's picture, as an admin",
		Description: "Send the raw image, or a multipart form with a `file` part.",
		RequestBody: &huma.RequestBody{Required: true, Description: "The image.", Content: map[string]*huma.MediaType{
			"application/octet-stream": {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}},
		}},
		Responses: map[string]*huma.Response{"200": {Description: "The community.", Content: map[string]*huma.MediaType{"application/json": {Schema: community}}}},
	})
	register(a, accountOrOperator, huma.Operation{
		OperationID: "remove-community-picture", Method: http.MethodDelete, Path: communityPicturePath, Tags: tags, Errors: refused,
		Summary: "Remove the community's picture, as an admin", DefaultStatus: http.StatusNoContent,
	}, func(ctx context.Context, _ *struct{}) (*struct{}, error) {
		_, err := a.Moderation.SetCommunityPicture(ctx, viewer(ctx), nil)
		return nil, err
	})
}

func (a *api) setCommunityPicture(x *exchange) error {
	var c social.Community
	err := x.upload("", func(ctx context.Context, file io.Reader, _ string) (err error) {
		c, err = a.Moderation.SetCommunityPicture(ctx, x.who, file)
		return err
	}, func(context.Context, string) error { return nil })
	if err != nil {
		return err
	}
	x.Header().Set("Content-Type", "application/json")
	return encodeJSON(x, c)
}
