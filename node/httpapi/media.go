package httpapi

import (
	"context"
	"errors"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"reflect"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/front/gateway"
	"grapevine/services/content/media"
	"grapevine/services/social"
)

// formBytes is the maximum size of a multipart upload, excluding the file.
const formBytes = 64 << 10

// MediaInput is the path parameter of an uploaded file.
type MediaInput struct {
	ID string `path:"id" maxLength:"64" doc:"The ID of the upload."`
}

type mediaReply struct{ Body social.Media }

func mediaID() *huma.Param {
	return &huma.Param{Name: "id", In: "path", Required: true, Description: "The ID of the upload.", Schema: &huma.Schema{Type: huma.TypeString}}
}

func (a *api) mediaRoutes() {
	tags := []string{"media"}
	schemaOf := func(t reflect.Type) *huma.MediaType {
		return &huma.MediaType{Schema: a.huma.OpenAPI().Components.Schemas.Schema(t, true, "")}
	}
	binary := &huma.Schema{Type: huma.TypeString, Format: "binary"}
	description := &huma.Schema{Type: huma.TypeString, Description: "Alt text, up to 10,000 characters."}
	a.stream(account.scoped("write:media", takesUpload), a.uploadMedia, huma.Operation{
		OperationID: "upload-media", Method: http.MethodPost, Path: "/v1/media", Tags: tags, DefaultStatus: http.StatusCreated,
		Summary: "Upload an image, video or audio file for a post",
		Description: "Send a multipart form with a `file` part, or the raw bytes. Then put the ID in a post's `media`. Uploads that are not attached to a " +
			"post are deleted after a day. Images can be JPEG, PNG, GIF, WebP, HEIC or AVIF. HEIC and AVIF are converted to JPEG, or to PNG if " +
			"they have transparency. Images are rotated upright and get a preview and a BlurHash; an animated GIF also gets a video. Video and audio can be MP4 (including " +
			"QuickTime and 3GP), WebM or Ogg, and audio can also be MP3, AAC, FLAC or WAV. The file's tracks determine whether it is video or " +
			"audio. Both get a duration; video also gets its dimensions and, if ffmpeg is installed, a preview and a conversion from HEVC. Location, time and device " +
			"metadata are removed.",
		Parameters: []*huma.Param{{Name: "description", In: "query", Description: "Alt text, when the body is the raw file.", Schema: &huma.Schema{Type: huma.TypeString}}},
		RequestBody: &huma.RequestBody{Required: true, Description: "The file.", Content: map[string]*huma.MediaType{
			"multipart/form-data": {Schema: &huma.Schema{
				Type: huma.TypeObject, Required: []string{"file"}, Properties: map[string]*huma.Schema{"file": binary, "description": description},
			}},
			"application/octet-stream": {Schema: binary},
		}},
		Responses: map[string]*huma.Response{"201": {Description: "Uploaded.", Content: map[string]*huma.MediaType{"application/json": schemaOf(reflect.TypeFor[social.Media]())}}},
	})
	register(a, account.scoped("write:media"), huma.Operation{
		OperationID: "get-media", Method: http.MethodGet, Path: "/v1/media/{id}", Tags: tags,
		Summary: "Get one of your uploads",
	}, func(ctx context.Context, in *MediaInput) (*mediaReply, error) {
		m, err := a.Media.Get(ctx, viewer(ctx), in.ID)
		return &mediaReply{m}, err
	})
	register(a, account.scoped("write:media"), huma.Operation{
		OperationID: "describe-media", Method: http.MethodPatch, Path: "/v1/media/{id}", Tags: tags,
		Summary: "Change the description, focal point or thumbnail of an upload, even after it is posted",
	}, func(ctx context.Context, in *struct {
		MediaInput
		Body social.MediaChange
	}) (*mediaReply, error) {
		m, err := a.Media.Update(ctx, viewer(ctx), in.ID, in.Body)
		return &mediaReply{m}, err
	})
	register(a, account.scoped("write:media"), huma.Operation{
		OperationID: "delete-media", Method: http.MethodDelete, Path: "/v1/media/{id}", Tags: tags,
		Summary: "Delete an upload that is not attached to a post", DefaultStatus: http.StatusNoContent,
		Description: "To delete an attached upload, edit or delete its post.",
	}, func(ctx context.Context, in *MediaInput) (*struct{}, error) {
		return nil, a.Media.Delete(ctx, viewer(ctx), in.ID)
	})
	for _, place := range []media.Place{media.Avatar, media.Header} {
		path := "/v1/users/{user}/" + place.Name
		a.stream(account.scoped("write:accounts", takesUpload), func(x *exchange) error { return a.setPicture(x, place) },
			huma.Operation{
				OperationID: "set-" + place.Name, Method: http.MethodPut, Path: path, Tags: []string{"users"},
				Summary: "Upload the " + place.Name + " of your profile",
				Description: "Send the raw image, or a multipart form with a `file` part. The image is resized, and your " +
					"account's `" + place.Name + "` is set to its path.",
				Parameters: []*huma.Param{{Name: "user", In: "path", Required: true, Description: "A user ID, an @name, or me.",
					Schema: &huma.Schema{Type: huma.TypeString}}},
				RequestBody: &huma.RequestBody{Required: true, Description: "The image.",
					Content: map[string]*huma.MediaType{"application/octet-stream": {Schema: binary}}},
				Responses: map[string]*huma.Response{"200": {Description: "Your account.",
					Content: map[string]*huma.MediaType{"application/json": schemaOf(reflect.TypeFor[social.User]())}}},
			})
		register(a, account.scoped("write:accounts"), huma.Operation{
			OperationID: "remove-" + place.Name, Method: http.MethodDelete, Path: path, Tags: []string{"users"},
			Summary: "Remove the " + place.Name + " of your profile", DefaultStatus: http.StatusNoContent,
		}, func(ctx context.Context, in *UserInput) (*struct{}, error) {
			u, err := a.Users.Get(ctx, in.User)
			if err != nil {
				return nil, err
			}
			return nil, a.Media.RemovePicture(ctx, viewer(ctx), u, place)
		})
	}
}

func (a *api) uploadMedia(x *exchange) error {
	var m social.Media
	err := x.upload(x.r.URL.Query().Get("description"), func(ctx context.Context, file io.Reader, description string) (err error) {
		m, err = a.Publishing.Upload(ctx, x.who, file, description)
		return err
	}, func(ctx context.Context, description string) (err error) {
		m, err = a.Media.Update(ctx, x.who, m.ID, social.MediaChange{Description: &description})
		return err
	})
	if err != nil {
		return err
	}
	x.Header().Set("Location", "/v1/media/"+m.ID)
	x.Header().Set("Content-Type", "application/json")
	x.WriteHeader(http.StatusCreated)
	return encodeJSON(x, m)
}

func (a *api) setPicture(x *exchange, place media.Place) error {
	u, err := a.Users.Get(x.r.Context(), x.r.PathValue("user"))
	if err != nil {
		return err
	}
	err = x.upload("", func(ctx context.Context, file io.Reader, _ string) (err error) {
		u, err = a.Publishing.SetPicture(ctx, x.who, u, place, file)
		return err
	}, func(context.Context, string) error { return nil })
	if err != nil {
		return err
	}
	x.Header().Set("Content-Type", "application/json")
	return encodeJSON(x, u)
}

// upload passes the file in the request's body, and its description, to take. A description that
// follows the file in a form is passed to describe.
func (x *exchange) upload(description string, take func(context.Context, io.Reader, string) error, describe func(context.Context, string) error) error {
	ctx := context.WithoutCancel(x.r.Context())
	most := x.api.Media.MaxBytes() + formBytes
	if x.r.ContentLength > most {
		return x.TooLarge(x.api.Media.MaxBytes())
	}
	return x.Upload(most, func(body io.Reader) error {
		return readUpload(x.r.Header.Get("Content-Type"), body, description, func(file io.Reader, description string) error {
			return take(ctx, file, description)
		}, func(description string) error { return describe(ctx, description) })
	})
}

// readUpload implements upload for a body with the given content type.
func readUpload(contentType string, body io.Reader, description string, take func(io.Reader, string) error, describe func(string) error) error {
	kind, parameters, _ := mime.ParseMediaType(contentType)
	if kind != "multipart/form-data" {
		return take(body, description)
	}
	form, taken := multipart.NewReader(body, parameters["boundary"]), false
	for {
		part, err := form.NextPart()
		if errors.Is(err, io.EOF) && taken {
			return nil
		}
		if errors.Is(err, io.EOF) {
			return social.InvalidField("file", "is missing from the form")
		}
		if err != nil {
			return gateway.NewError(gateway.BadRequest, "", "the form cannot be read: "+err.Error())
		}
		switch part.FormName() {
		case "description":
			b, err := io.ReadAll(io.LimitReader(part, formBytes))
			if err != nil {
				return gateway.NewError(gateway.BadRequest, "description", "cannot be read: "+err.Error())
			}
			if description = string(b); taken {
				if err := describe(description); err != nil {
					return err
				}
			}
		case "file":
			if taken {
				return social.InvalidField("file", "appears twice; upload one file at a time")
			}
			file := &errReader{Reader: part}
			if err := take(file, description); file.failed != nil {
				return gateway.NewError(gateway.BadRequest, "file", "is truncated; send the whole form, including its final boundary")
			} else if err != nil {
				return err
			}
			taken = true
		}
	}
}
