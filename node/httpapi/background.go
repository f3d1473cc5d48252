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

// Background starts work that the cluster does later, as jobs of the account.
type Background interface {
	StartExport(ctx context.Context, who social.Identity, ref, once string) (social.Job, error)
	OpenExport(ctx context.Context, who social.Identity, ref, job string) (content io.ReadSeekCloser, file string, err error)
	OpenFailures(ctx context.Context, who social.Identity, ref, job string) (content io.ReadSeekCloser, file string, err error)
	StartImport(ctx context.Context, r io.Reader, who social.Identity, ref, kind, once string) (social.Job, error)
}

// accepted documents the reply to a request that was queued as a job.
func (a *api) accepted() map[string]*huma.Response {
	job := a.huma.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[social.Job](), true, "")
	return map[string]*huma.Response{"202": {
		Description: "The background job. `Location` is its URL: GET shows its state, and DELETE cancels it.",
		Content:     map[string]*huma.MediaType{"application/json": {Schema: job}},
	}}
}

func (a *api) backgroundRoutes() {
	tags := []string{"users"}
	register(a, account, huma.Operation{
		OperationID: "start-export", Method: http.MethodPost, Path: "/v1/users/{user}/exports", Tags: tags,
		Summary: "Export your account in the background", DefaultStatus: http.StatusAccepted, Responses: a.accepted(),
		Description: "For large accounts. When the job is done, the file can be downloaded for a day.",
	}, func(ctx context.Context, in *struct {
		UserInput
		OnceInput
	}) (*addJobReply, error) {
		j, err := a.Background.StartExport(ctx, viewer(ctx), in.User, in.Once)
		return &addJobReply{jobURL(j), j}, err
	})
	a.stream(account.with(servesFile), a.loadExport, huma.Operation{
		OperationID: "load-export", Method: http.MethodGet, Path: "/v1/users/{user}/exports/{id}", Tags: tags,
		Summary:     "Download a background export",
		Description: "The format is the same as for GET /v1/users/{user}/export. Resume an interrupted download with `Range`, on any node. Returns 409 if the job is not done.",
		Parameters:  []*huma.Param{userParam(), jobParam()},
		Responses:   exportReplies(),
		Errors:      []int{http.StatusForbidden, http.StatusConflict},
	})
	a.stream(account, a.loadFailures, huma.Operation{
		OperationID: "load-import-failures", Method: http.MethodGet, Path: "/v1/users/{user}/imports/{id}/failures", Tags: tags,
		Summary:     "Download the rows of a CSV file that a background import has skipped",
		Description: "The file can be imported again, for instance when their servers are back. It is kept for a day. Returns 409 if the job is not done.",
		Parameters:  []*huma.Param{userParam(), jobParam()},
		Responses:   csvReplies("The header, if there was one, and those rows."),
		Errors:      []int{http.StatusForbidden, http.StatusConflict},
	})
	start := takesImport(huma.Operation{
		OperationID: "start-import", Method: http.MethodPost, Path: "/v1/users/{user}/imports", Tags: tags,
		Summary: "Import a file in the background", DefaultStatus: http.StatusAccepted, Responses: a.accepted(),
		Description: "For large accounts: responds as soon as the file is stored. The job shows its `progress`. The file format and the job's `result` are the same as for POST /v1/users/{user}/import.",
	})
	start.Parameters = append(start.Parameters, &huma.Param{
		Name: apitypes.HeaderIdempotency, In: "header", Schema: &huma.Schema{Type: huma.TypeString},
		Description: "Any string of up to 128 bytes. Repeating a request with the same key, on any node, returns the original job.",
	})
	a.stream(account.with(takesUpload), a.startImport, start)
}

func jobParam() *huma.Param {
	return &huma.Param{Name: "id", In: "path", Required: true, Description: "The ID of the job.", Schema: &huma.Schema{Type: huma.TypeString}}
}

func (a *api) loadFailures(x *exchange) error {
	content, file, err := a.Background.OpenFailures(context.WithoutCancel(x.r.Context()), x.who, x.r.PathValue("user"), x.r.PathValue("id"))
	if err != nil {
		return err
	}
	defer content.Close()
	asCSV(x.Header(), "failed_rows")
	return x.serveFile(file, content)
}

func (a *api) loadExport(x *exchange) error {
	content, file, err := a.Background.OpenExport(context.WithoutCancel(x.r.Context()), x.who, x.r.PathValue("user"), x.r.PathValue("id"))
	if err != nil {
		return err
	}
	defer content.Close()
	asExport(x.Header())
	x.Header().Set("Cache-Control", "no-store")
	return x.serveFile(file, content)
}

func (a *api) startImport(x *exchange) error {
	j, err := readImport(x, func(ctx context.Context, r io.Reader, who social.Identity, ref, kind string) (social.Job, error) {
		return a.Background.StartImport(ctx, r, who, ref, kind, x.r.Header.Get(apitypes.HeaderIdempotency))
	})
	if err != nil {
		return err
	}
	x.Header().Set("Location", jobURL(j))
	x.Header().Set("Content-Type", "application/json")
	x.WriteHeader(http.StatusAccepted)
	return encodeJSON(x, j)
}
