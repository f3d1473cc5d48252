package httpapi

import (
	"context"
	"io"
	"net/http"
	"reflect"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/social"
)

// MaxImport is the maximum size of an import in bytes. Images and videos make up most of one.
const MaxImport = 2 << 30

const ndjson, csvType = "application/x-ndjson", "text/csv"

// takeoutRoutes registers streams. They bypass huma because they are exempt from the
// usual limits on time and size.
func (a *api) takeoutRoutes() {
	tags := []string{"users"}
	a.stream(account.with(slow), a.exportAccount, huma.Operation{
		OperationID: "export-user", Method: http.MethodGet, Path: "/v1/users/{user}/export", Tags: tags,
		Summary: "Export your account",
		Description: "One JSON object per line. Its type is one of: grapevine-export (first), file (a chunk of a media file, before the line that uses it), " +
			"profile, email, post, edit, scheduled-post, like, bookmark, pin, muted-thread, vote, posting-defaults, followed-tag, featured-tag, following, follower, " +
			"follow-request, received-follow-request, received-friend-request, friend (also requested), block, mute, featured-account, account-note, " +
			"dismissed-suggestion, blocked-domain, list, list-member, filter, notification-preferences, notification-policy, accepted-sender, end (last). " +
			"The end line counts the others, and names what the account has that is not exported, such as notifications, webhooks and buckets.",
		Parameters: []*huma.Param{userParam(), tableParam("Export only this list, as the CSV file that Mastodon and GoToSocial import.")},
		Responses:  map[string]*huma.Response{"200": {Description: "The account as a file, or one of its lists.", Content: map[string]*huma.MediaType{ndjson: {}, csvType: {}}}},
		Errors:     []int{http.StatusForbidden},
	})
	imported := a.huma.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[social.Imported](), true, "")
	a.stream(account.with(takesUpload), a.importAccount, takesImport(huma.Operation{
		OperationID: "import-user", Method: http.MethodPost, Path: "/v1/users/{user}/import", Tags: tags,
		Summary: "Import an exported account, Mastodon's archive, or a CSV file into your account",
		Description: "Imports the profile, settings, published and scheduled posts (with their versions, files, polls and quotes), likes, bookmarks, pins, votes, follows, friends, blocks, mutes and " +
			"lists. Your username, email address, role and standing are unchanged. Posts keep their original time, are marked with imported_at, and mention " +
			"nobody; direct posts are visible only to you. Other accounts are matched by ID, address or name, and " +
			"friends receive a request. Likes are " +
			"restored for posts that exist here, and votes for polls that are still open. `skipped` also lists posts that were imported " +
			"without their poll's votes, or without the post that they reply to or quote. Repeating an import adds nothing. The limit is 2 " +
			"GiB: split a larger file, and repeat its first line in each part.\n\n" +
			"Mastodon's archive, as zip or tar.gz, gives the profile, the posts with their files, and the bookmarks. Its reposts and likes are " +
			"skipped, so that nobody is notified or sent anything.\n\n" +
			"You can also import Mastodon's CSV files of follows, mutes, blocks, lists, bookmarks and domains. If the community federates, addresses " +
			"and URLs are looked up on their servers; otherwise accounts are matched by username. `failed` lists the rows that were skipped. A file " +
			"without a header needs `type`. The columns Show boosts, Notify on new posts, Languages and Hide notifications set the options of a follow or mute; " +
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
	op.Parameters = []*huma.Param{userParam(), tableParam("What a CSV file lists, if its header does not say. A file that says otherwise is refused.")}
	op.RequestBody = &huma.RequestBody{Required: true, Description: "An export, Mastodon's archive, or a CSV file.", Content: map[string]*huma.MediaType{
		ndjson: {}, csvType: {}, "application/zip": {}, "application/gzip": {},
	}}
	return op
}

func tableParam(description string) *huma.Param {
	kinds := []any{"following", "blocks", "mutes", "lists", "bookmarks", "domains"}
	return &huma.Param{Name: "type", In: "query", Schema: &huma.Schema{Type: huma.TypeString, Enum: kinds}, Description: description}
}

func csvReplies(description string) map[string]*huma.Response {
	return map[string]*huma.Response{"200": {Description: description, Content: map[string]*huma.MediaType{csvType: {}}}}
}

// asCSV sets the headers of a CSV file. name has no extension.
func asCSV(h http.Header, name string) {
	h.Set("Content-Type", csvType+"; charset=utf-8")
	h.Set("Content-Disposition", `attachment; filename="`+name+`.csv"`)
	h.Set("Cache-Control", "no-store")
}

// sendCSV replies with a file, unless making it has failed.
func (x *exchange) sendCSV(name string, file []byte, err error) error {
	if err == nil {
		asCSV(x.Header(), name)
		_, err = x.Pace().Write(file)
	}
	return err
}

func (a *api) exportAccount(x *exchange) error {
	if kind := x.r.URL.Query().Get("type"); kind != "" {
		file, err := a.Takeout.ExportTable(context.WithoutCancel(x.r.Context()), x.who, x.r.PathValue("user"), kind)
		return x.sendCSV(kind, file, err)
	}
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

// readImport passes the file of a request to take, within its limits.
func readImport[T any](x *exchange, take func(ctx context.Context, r io.Reader, who social.Identity, ref, kind string) (T, error)) (done T, err error) {
	err = x.Upload(MaxImport, func(body io.Reader) (err error) {
		done, err = take(context.WithoutCancel(x.r.Context()), body, x.who, x.r.PathValue("user"), x.r.URL.Query().Get("type"))
		return err
	})
	return done, err
}
