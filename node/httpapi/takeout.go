package httpapi

import (
	"context"
	"io"
	"net/http"
	"reflect"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/social"
)

// MaxImport bounds the bytes of an import, most of which are those of pictures and videos.
const MaxImport = 2 << 30

const ndjson = "application/x-ndjson"

// takeoutRoutes registers streams. They bypass huma because they are exempt from the
// usual limits on time and size.
func (a *api) takeoutRoutes() {
	tags := []string{"users"}
	a.stream(account, a.exportAccount, huma.Operation{
		OperationID: "export-user", Method: http.MethodGet, Path: "/v1/users/{user}/export", Tags: tags,
		Summary:     "Export your account",
		Description: "One JSON object per line. Its type is one of: grapevine-export (first), file (a part of a picture, video or sound, before what shows it), profile, post, edit, like, bookmark, pin, vote, following, follower, friend (also requested), block, mute, list, list-member, end (last). A file without an end line is incomplete. It has no notifications, messages in channels, settings for logging in, webhooks, jobs or buckets.",
		Parameters:  []*huma.Param{userParam()},
		Responses:   exportReplies(),
		Errors:      []int{http.StatusForbidden},
	})
	imported := a.huma.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[social.Imported](), true, "")
	a.stream(account, a.importAccount, takesImport(huma.Operation{
		OperationID: "import-user", Method: http.MethodPost, Path: "/v1/users/{user}/import", Tags: tags,
		Summary: "Import an exported account, or a list of accounts, into yours",
		Description: "Adds the profile, posts with their files, polls and quotes, likes, bookmarks, pins, votes, follows, friends, blocks, mutes and lists; the username, role and standing stay. Posts keep their original time, are marked with imported_at, and mention nobody; direct posts are visible only to you. " +
			"Other accounts are recognised by id or name; friends receive a request. Likes are restored for posts that exist here, and votes for polls that are open. `skipped` also names posts that came without the votes of their polls, or without the post that they answer or quote. Repeating an import adds nothing. At most 2 GiB: split a larger file, and repeat its first line in each part.\n\n" +
			"A list of accounts is CSV, such as Mastodon exports for follows, mutes, blocks and lists. Who has the same name here is followed, muted, blocked or put on the list; `skipped` names the others. A list without a header needs `type`. Files may be saved by spreadsheets and editors, with any separator and in UTF-8 or UTF-16.",
		Responses: map[string]*huma.Response{"200": {
			Description: "What was imported and what was skipped.", Content: map[string]*huma.MediaType{"application/json": {Schema: imported}},
		}},
	}))
}

func userParam() *huma.Param {
	return &huma.Param{Name: "user", In: "path", Required: true, Description: "A user id, an @name, or me.", Schema: &huma.Schema{Type: huma.TypeString}}
}

func exportReplies() map[string]*huma.Response {
	return map[string]*huma.Response{"200": {Description: "The account as a file.", Content: map[string]*huma.MediaType{ndjson: {}}}}
}

// takesImport describes what readImport reads.
func takesImport(op huma.Operation) huma.Operation {
	op.Parameters = []*huma.Param{userParam(), {
		Name: "type", In: "query", Schema: &huma.Schema{Type: huma.TypeString, Enum: []any{"following", "blocks", "mutes", "lists"}},
		Description: "What the accounts of a CSV file are to you, if the file does not tell.",
	}}
	op.RequestBody = &huma.RequestBody{Required: true, Description: "An export, or a list of accounts.", Content: map[string]*huma.MediaType{ndjson: {}, "text/csv": {}}}
	return op
}

func (a *api) exportAccount(x *exchange) error {
	return a.Takeout.Export(context.WithoutCancel(x.r.Context()), &download{x, x.Pace()}, x.who, x.r.PathValue("user"))
}

// download writes the reply, with the headers of a file. They are set at the first write,
// so that errors before it can still be sent as problems.
type download struct {
	x    *exchange
	body io.Writer
}

func (d *download) Write(b []byte) (int, error) {
	if d.x.Status() == 0 {
		asExport(d.x.Header())
	}
	return d.body.Write(b)
}

func asExport(h http.Header) {
	h.Set("Content-Type", ndjson)
	h.Set("Content-Disposition", `attachment; filename="grapevine-export.ndjson"`)
}

func (a *api) importAccount(x *exchange) error {
	done, err := readImport(x, a.Takeout.Import)
	if err != nil {
		return err
	}
	x.Header().Set("Content-Type", "application/json")
	return encodeJSON(x, done)
}

// isImport reports whether a request brings a file for an account.
func isImport(r *http.Request) bool {
	return r.Method == http.MethodPost && (strings.HasSuffix(r.URL.Path, "/import") || strings.HasSuffix(r.URL.Path, "/imports"))
}

// readImport passes the file of a request to take, within its limits.
func readImport[T any](x *exchange, take func(ctx context.Context, r io.Reader, who social.Identity, ref, kind string) (T, error)) (done T, err error) {
	err = x.Upload(MaxImport, func(body io.Reader) (err error) {
		done, err = take(context.WithoutCancel(x.r.Context()), body, x.who, x.r.PathValue("user"), x.r.URL.Query().Get("type"))
		return err
	})
	return done, err
}
