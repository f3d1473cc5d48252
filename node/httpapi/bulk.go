package httpapi

import (
	"context"
	"io"
	"math"
	"net/http"
	"reflect"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/front/gateway"
	"grapevine/services/social"
	"grapevine/services/transfer/bulkimport"
)

const bulkPath = "/v1/bulk"

// maxSource is the maximum length of a source name, in bytes.
const maxSource = 128

// Bulk imports files with data from other systems.
type Bulk interface {
	// Import calls onBatch with the results for the lines as it imports them. After an error, done
	// reports what was imported.
	Import(ctx context.Context, file io.Reader, source string, zone *time.Location, ids bool, onBatch func([]social.BulkLine) error) (done social.BulkDone, err error)
}

func (a *api) bulkRoutes() {
	one := func(types ...reflect.Type) map[string]*huma.MediaType {
		of := &huma.Schema{}
		for _, t := range types {
			of.OneOf = append(of.OneOf, a.huma.OpenAPI().Components.Schemas.Schema(t, true, ""))
		}
		return map[string]*huma.MediaType{ndjson: {Schema: of}}
	}
	a.stream(operator.with(takesUpload), a.bulk, huma.Operation{
		OperationID: "bulk", Method: http.MethodPost, Path: bulkPath, Tags: []string{"users"},
		Summary: "Bulk import accounts, follows, posts and likes from another system",
		Description: "The body has one JSON object per line, with no size limit. IDs are those of the source system. Sending a file again is safe, even " +
			"after a partial failure or to another node: existing data is unchanged, and deleted data is not recreated. The exception is " +
			"follows and likes that have since been undone, which are recreated.\n\n" +
			"Common database dump formats are accepted: numeric IDs, null for missing values, surrounding array brackets and commas, and times " +
			"such as `2024-05-01 12:00:00+00` or Unix seconds or milliseconds.\n\n" +
			"Define an account or post before any line that refers to it. Posts keep their original time and are marked with imported_at. No " +
			"notifications are sent. An account without a password_hash has no password.\n\n" +
			"The response streams one line for each rejected input line, then a final line with the counts. If the final line is missing or " +
			"not `complete`, send the file again.",
		Parameters: []*huma.Param{
			{Name: "source", In: "query", Schema: &huma.Schema{Type: huma.TypeString, MaxLength: new(maxSource)}, Description: "A name for the source system. Use it when you import from several systems, so that their IDs do not collide."},
			{Name: "zone", In: "query", Schema: &huma.Schema{Type: huma.TypeString}, Description: "The time zone for times that have none, such as UTC, Europe/Paris or +02:00. Without it, such lines are rejected."},
			{Name: "ids", In: "query", Schema: &huma.Schema{Type: huma.TypeBoolean}, Description: "Also return the new IDs of the accounts and posts."},
		},
		RequestBody: &huma.RequestBody{Required: true, Content: one(
			reflect.TypeFor[social.BulkUser](), reflect.TypeFor[social.BulkFollow](), reflect.TypeFor[social.BulkPost](), reflect.TypeFor[social.BulkLike](),
		)},
		Responses: map[string]*huma.Response{"200": {
			Description: "The rejected lines and the final counts.", Content: one(reflect.TypeFor[social.BulkLine](), reflect.TypeFor[social.BulkDone]()),
		}},
		Errors: []int{http.StatusInsufficientStorage},
	})
}

func (a *api) bulk(x *exchange) error {
	query := x.r.URL.Query()
	ids, err := readBool(query, "ids")
	if err != nil {
		return err
	}
	source := query.Get("source")
	if len(source) > maxSource {
		return gateway.NewError(gateway.Invalid, "source", "must be at most 128 bytes")
	}
	var zone *time.Location
	if name := query.Get("zone"); name != "" {
		var ok bool
		if zone, ok = bulkimport.Zone(strings.ReplaceAll(name, " ", "+")); !ok { // a + in a query arrives as a space
			return gateway.NewError(gateway.Invalid, "zone", "must be a time zone such as UTC or Europe/Paris, or an offset such as +02:00")
		}
	}
	connection := http.NewResponseController(x)
	_ = connection.EnableFullDuplex() // HTTP/2 is always full duplex; tests have no connection
	out := x.Pace()
	x.Header().Set("Content-Type", ndjson)
	report := func(lines []social.BulkLine) error {
		for _, l := range lines {
			if err := encodeJSON(out, l); err != nil {
				return err
			}
		}
		if len(lines) > 0 {
			_ = connection.Flush() // the next write reports an error
		}
		return nil
	}
	var done social.BulkDone
	err = x.Upload(math.MaxInt64, func(body io.Reader) (err error) {
		done, err = a.Bulk.Import(context.WithoutCancel(x.r.Context()), body, source, zone, ids, report)
		return err
	})
	if err != nil {
		if done.Lines == 0 {
			return err
		}
		done.Detail = x.Classify(err).Detail
	}
	return encodeJSON(out, done)
}
