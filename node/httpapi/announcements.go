package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/social"
)

// Announcements serves the admins' messages to all members. It checks the caller's role.
type Announcements interface {
	List(ctx context.Context, who social.Identity) ([]social.Announcement, error)
	Dismiss(ctx context.Context, who social.Identity, id string) error
	React(ctx context.Context, who social.Identity, id, emoji string) error
	Unreact(ctx context.Context, who social.Identity, id, emoji string) error

	All(ctx context.Context, who social.Identity) ([]social.Announcement, error)
	Create(ctx context.Context, who social.Identity, in social.NewAnnouncement) (social.Announcement, error)
	Replace(ctx context.Context, who social.Identity, id string, in social.NewAnnouncement) (social.Announcement, error)
	Remove(ctx context.Context, who social.Identity, id string) error
}

// AnnouncementInput is the path parameter of an announcement.
type AnnouncementInput struct {
	ID string `path:"id" maxLength:"64" doc:"The ID of an announcement."`
}

// ReactionInput is the path parameters of a reaction to an announcement.
type ReactionInput struct {
	AnnouncementInput
	Name string `path:"name" maxLength:"128" doc:"One emoji, or the shortcode of a custom one."`
}

func (a *api) announcementRoutes() {
	const path, reaction = "/v1/announcements", "/v1/announcements/{id}/reactions/{name}"
	tags := []string{"moderation"}
	change := func(id, method, path, summary string) huma.Operation {
		return huma.Operation{OperationID: id, Method: method, Path: path, Tags: tags, Summary: summary, DefaultStatus: http.StatusNoContent, Errors: []int{http.StatusNotFound}}
	}
	register(a, account.scoped("read:accounts"), huma.Operation{
		OperationID: "list-announcements", Method: http.MethodGet, Path: path, Tags: tags, Summary: "List the current announcements, newest first, on one page",
	}, func(ctx context.Context, _ *struct{}) (*pageReply[social.Announcement], error) {
		return whole(a.Announcements.List(ctx, viewer(ctx)))
	})
	register(a, account.scoped("write:accounts"),
		change("dismiss-announcement", http.MethodPut, path+"/{id}/dismissed", "Mark an announcement as read"),
		func(ctx context.Context, in *AnnouncementInput) (*struct{}, error) {
			return nil, a.Announcements.Dismiss(ctx, viewer(ctx), in.ID)
		})
	register(a, account.scoped("write:favourites"),
		change("add-reaction", http.MethodPut, reaction, "React to an announcement, which can have eight different emoji"),
		func(ctx context.Context, in *ReactionInput) (*struct{}, error) {
			return nil, a.Announcements.React(ctx, viewer(ctx), in.ID, in.Name)
		})
	register(a, account.scoped("write:favourites"),
		change("remove-reaction", http.MethodDelete, reaction, "Remove your reaction to an announcement"),
		func(ctx context.Context, in *ReactionInput) (*struct{}, error) {
			return nil, a.Announcements.Unreact(ctx, viewer(ctx), in.ID, in.Name)
		})

	register(a, accountOrOperator.scoped("admin:read"), moderationOp("list-all-announcements", http.MethodGet,
		"announcements", "List all announcements, including scheduled and ended ones (admins)"),
		func(ctx context.Context, _ *struct{}) (*pageReply[social.Announcement], error) {
			return whole(a.Announcements.All(ctx, viewer(ctx)))
		})
	register(a, accountOrOperator.scoped("admin:write"), moderationOp("create-announcement", http.MethodPost,
		"announcements", "Publish or schedule an announcement (admins)"),
		func(ctx context.Context, in *struct {
			Repeatable
			Body social.NewAnnouncement
		}) (*bodyReply[social.Announcement], error) {
			in.Body.Key = in.Key
			return with(a.Announcements.Create(ctx, viewer(ctx), in.Body))
		})
	register(a, accountOrOperator.scoped("admin:write"), moderationOp("replace-announcement", http.MethodPut,
		"announcements/{id}", "Replace the text and the times of an announcement (admins)"),
		func(ctx context.Context, in *struct {
			AnnouncementInput
			Body social.NewAnnouncement
		}) (*bodyReply[social.Announcement], error) {
			return with(a.Announcements.Replace(ctx, viewer(ctx), in.ID, in.Body))
		})
	register(a, accountOrOperator.scoped("admin:write"),
		moderationOp("remove-announcement", http.MethodDelete, "announcements/{id}", "Remove an announcement (admins)"),
		func(ctx context.Context, in *AnnouncementInput) (*struct{}, error) {
			return nil, a.Announcements.Remove(ctx, viewer(ctx), in.ID)
		})
}
