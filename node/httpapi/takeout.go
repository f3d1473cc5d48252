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

// MaxImport is the maximum size of an import in bytes. Images and videos make up most of one.
const MaxImport = 2 << 30

const ndjson = "application/x-ndjson"

// takeoutRoutes registers streams. They bypass huma because they are exempt from the
// usual limits on time and size.
func (a *api) takeoutRoutes() {
	tags := []string{"users"}
	a.stream(account, a.exportAccount, huma.Operation{
		OperationID: "export-user", Method: http.MethodGet, Path: "/v1/users/{user}/export", Tags: tags,
		Summary: "Export your account",
		Description: "One JSON object per line. Its type is one of: grapevine-export (first), file (a chunk of a media file, before the line that uses it), " +
			"profile, post, edit, like, bookmark, pin, vote, following, follower, friend (also requested), block, mute, featured-account, " +
			"account-note, dismissed-suggestion, list, list-member, end " +
			"(last). A file without an end line is incomplete. Notifications, channel messages, login settings, webhooks, jobs and buckets are " +
			"not exported.",
		Parameters: []*huma.Param{userParam()},
		Responses:  exportReplies(),
		Errors:     []int{http.StatusForbidden},
	})
	imported := a.huma.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[social.Imported](), true, "")
	a.stream(account, a.importAccount, takesImport(huma.Operation{
		OperationID: "import-user", Method: http.MethodPost, Path: "/v1/users/{user}/import", Tags: tags,
		Summary: "Import an exported account, or a list of accounts, into yours",
		Description: "Imports the profile, posts (with their files, polls and quotes), likes, bookmarks, pins, votes, follows, friends, blocks, mutes and " +
			"lists. Your username, role and standing are unchanged. Posts keep their original time, are marked with imported_at, and mention " +
			"nobody; direct posts are visible only to you. Other accounts are matched by ID or name, and friends receive a request. Likes are " +
			"restored for posts that exist here, and votes for polls that are still open. `skipped` also lists posts that were imported " +
			"without their poll's votes, or without the post that they reply to or quote. Repeating an import adds nothing. The limit is 2 " +
			"GiB: split a larger file, and repeat its first line in each part.\n\n" +
			"You can also import a CSV list of accounts, such as Mastodon's exports of follows, mutes, blocks and lists. Accounts with the " +
			"same username here are followed, muted, blocked or added to the list; `skipped` lists the rest. A file without a header needs " +
			"`type`. The columns Show boosts, Notify on new posts, Languages and Hide notifications set the options of a follow or mute; " +
			"`skipped_columns` names unknown ones. Any separator is accepted, in UTF-8 or UTF-16.",
		Responses: map[string]*huma.Response{"200": {
			Description: "What was imported and what was skipped.", Content: map[string]*huma.MediaType{"application/json": {Schema: imported}},
		}},
	}))
}

func userParam() *huma.Param {
	return &huma.Param{Name: "user", In: "path", Required: true, Description: "A user ID, an @name, or me.", Schema: &huma.Schema{Type: huma.TypeString}}
}

func exportReplies() map[string]*huma.Response {
	return map[string]*huma.Response{"200": {Description: "The account as a file.", Content: map[string]*huma.MediaType{ndjson: {}}}}
}

// takesImport documents the request that readImport reads.
func takesImport(op huma.Operation) huma.Operation {
	op.Parameters = []*huma.Param{userParam(), {
		Name: "type", In: "query", Schema: &huma.Schema{Type: huma.TypeString, Enum: []any{"following", "blocks", "mutes", "lists"}},
		Description: "What to do with the accounts in a CSV file, if its header does not say. A file that says otherwise is refused.",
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

// isImport reports whether a request uploads a file to import into an account.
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
