package httpapi

import (
	"context"
	"io"
	"net/http"
	"reflect"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/services/social"
)

const communityPath = "/v1/community"

var communityImages = []social.CommunityImage{social.CommunityPicture, social.CommunityLogo, social.CommunityIcon}

func (a *api) communityRoutes() {
	tags, refused := []string{"moderation"}, []int{http.StatusForbidden}
	register(a, anyone.with(open), huma.Operation{
		OperationID: "get-community", Method: http.MethodGet, Path: communityPath, Tags: tags,
		Summary: "Get the community's name, description, rules, contact and picture",
	}, func(ctx context.Context, _ *struct{}) (*bodyReply[social.Community], error) {
		c, err := a.Moderation.Community(ctx)
		if c.ContactUser != "" && !exchangeOf(ctx).seesMembers() {
			c.ContactUser = ""
		}
		c.LacksEmail = a.SendsEmail != nil && !a.SendsEmail()
		return with(c, err)
	})
	register(a, accountOrOperator.scoped("admin:write"), huma.Operation{
		OperationID: "describe-community", Method: http.MethodPatch, Path: communityPath, Tags: tags, Errors: refused,
		Summary: "Change the community's name, description, rules or contact, as an admin",
	}, func(ctx context.Context, in *struct{ Body social.CommunityPatch }) (*bodyReply[social.Community], error) {
		return with(a.Moderation.Describe(ctx, viewer(ctx), in.Body))
	})
	for _, which := range communityImages {
		a.communityImageRoutes(which)
	}
	register(a, accountOrOperator.scoped("admin:read"), moderationOp("get-admin-overview", http.MethodGet, "overview",
		"Get the health, the activity and the last backup, and what is lacking (admins)"),
		func(ctx context.Context, _ *struct{}) (*bodyReply[apitypes.AdminOverview], error) {
			return with(a.AdminOverview(ctx, viewer(ctx)))
		})
}

func (a *api) communityImageRoutes(which social.CommunityImage) {
	name, tags, refused := string(which), []string{"moderation"}, []int{http.StatusForbidden}
	community := a.huma.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[social.Community](), true, "")
	a.stream(accountOrOperator.scoped("admin:write", takesUpload),
		func(x *exchange) error { return a.setCommunityImage(x, which) }, huma.Operation{
			OperationID: "set-community-" + name, Method: http.MethodPut, Path: communityPath + "/" + name, Tags: tags,
			Errors:      refused,
			Summary:     "Upload the community's " + name + ", as an admin",
			Description: "Send the raw image, or a multipart form with a `file` part.",
			RequestBody: &huma.RequestBody{Required: true, Description: "The image.", Content: map[string]*huma.MediaType{
				"application/octet-stream": {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}},
			}},
			Responses: map[string]*huma.Response{"200": {Description: "The community.",
				Content: map[string]*huma.MediaType{"application/json": {Schema: community}}}},
		})
	register(a, accountOrOperator.scoped("admin:write"), huma.Operation{
		OperationID: "remove-community-" + name, Method: http.MethodDelete, Path: communityPath + "/" + name, Tags: tags, Errors: refused,
		Summary: "Remove the community's " + name + ", as an admin", DefaultStatus: http.StatusNoContent,
	}, func(ctx context.Context, _ *struct{}) (*struct{}, error) {
		_, err := a.Moderation.SetCommunityImage(ctx, viewer(ctx), which, nil)
		return nil, err
	})
}

func (a *api) setCommunityImage(x *exchange, which social.CommunityImage) error {
	var c social.Community
	err := x.upload("", func(ctx context.Context, file io.Reader, _ string) (err error) {
		c, err = a.Moderation.SetCommunityImage(ctx, x.who, which, file)
		return err
	}, func(context.Context, string) error { return nil })
	if err != nil {
		return err
	}
	x.Header().Set("Content-Type", "application/json")
	return encodeJSON(x, c)
}
