package httpapi

import (
	"context"
	"io"
	"math"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/platform/schema"
	"grapevine/services/transfer/takeover/oldids"
)

const takeoverPath, cborType = "/v1/cluster/takeover", "application/cbor"

// Takeover performs the steps of taking over another server.
type Takeover interface {
	Step(ctx context.Context, request io.Reader) (reply []byte, err error)
}

func (a *api) takeoverRoutes() {
	content := map[string]*huma.MediaType{cborType: {}}
	a.stream(operator.with(takesUpload), a.takeover, huma.Operation{
		OperationID: "take-over", Method: http.MethodPost, Path: takeoverPath, Tags: []string{"cluster"},
		Summary: "Perform a step of taking over a Mastodon server",
		Description: "`grapevine migrate mastodon` sends the steps. Their format is internal, and may change with each release. 409 if the cluster has " +
			"accounts of its own or another address, or if another run has begun.",
		RequestBody: &huma.RequestBody{Required: true, Content: content},
		Responses:   map[string]*huma.Response{"200": {Description: "The result of the step.", Content: content}},
		Errors:      []int{http.StatusConflict, http.StatusInsufficientStorage},
	})
}

func (a *api) takeover(x *exchange) error {
	var reply []byte
	err := x.Upload(math.MaxInt64, func(body io.Reader) (err error) {
		reply, err = a.Takeover.Step(context.WithoutCancel(x.r.Context()), body)
		return err
	})
	if err == nil {
		x.Header().Set("Content-Type", cborType)
		_, err = x.Pace().Write(reply)
	}
	return err
}

// numberedKinds has the nouns in paths after which a number may stand for an id.
var numberedKinds = map[string]schema.ForeignKind{"posts": schema.ForeignPost, "users": schema.ForeignAccount, "media": schema.ForeignMedia}

// useOwnPath replaces a file's path or a number of a server that the community has taken over with ours.
func (x *exchange) useOwnPath() (err error) {
	ctx, path := x.r.Context(), x.r.URL.Path
	if strings.HasPrefix(path, oldids.FilesPath) {
		path, err = x.api.Foreign.Path(ctx, path)
	} else if rest, ok := strings.CutPrefix(path, "/v1/"); ok {
		noun, rest, _ := strings.Cut(rest, "/")
		number, _, _ := strings.Cut(rest, "/")
		if kind := numberedKinds[noun]; kind != "" && oldids.Number(number) != 0 {
			var id string
			id, err = x.api.Foreign.ID(ctx, kind, number)
			path = "/v1/" + noun + "/" + id + rest[len(number):]
		}
	}
	if path != x.r.URL.Path {
		own := *x.r.URL
		own.Path, own.RawPath, x.r.URL = path, "", &own
	}
	return err
}
