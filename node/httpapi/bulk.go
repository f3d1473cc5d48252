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
	"grapevine/services/bulk"
	"grapevine/services/social"
)

const bulkPath = "/v1/bulk"

// maxSource bounds the bytes of the name of a source.
const maxSource = 128

// Bulk takes files with the data of other systems.
type Bulk interface {
	// Take calls tell with what is to be said of the lines, as it takes them. After an error,
	// done says what was taken.
	Take(ctx context.Context, file io.Reader, source string, zone *time.Location, ids bool, tell func([]social.BulkLine) error) (done social.BulkDone, err error)
}

func (a *api) bulkRoutes() {
	one := func(types ...reflect.Type) map[string]*huma.MediaType {
		of := &huma.Schema{}
		for _, t := range types {
			of.OneOf = append(of.OneOf, a.huma.OpenAPI().Components.Schemas.Schema(t, true, ""))
		}
		return map[string]*huma.MediaType{ndjson: {Schema: of}}
	}
	a.stream(operator, a.bulk, huma.Operation{
		OperationID: "bulk", Method: http.MethodPost, Path: bulkPath, Tags: []string{"users"},
		Summary: "Take accounts, follows, posts and likes of another system",
		Description: "The body has one JSON object a line, as many as you like. Ids are those of the other system. Sending a file again changes nothing, also after a failure half-way and to another node: what is here stays as it is, and what was deleted here does not come back. Only follows and likes that were taken back since are made again.\n\n" +
			"Lines may be as databases dump them: ids as numbers, null for what is missing, the brackets and commas of an array around them, and times such as `2024-05-01 12:00:00+00` or the seconds or milliseconds since 1970.\n\n" +
			"Name an account or a post after the line that makes it. Posts keep their time, and are marked with imported_at. Nobody is notified. An account without a password_hash has no password.\n\n" +
			"The reply has a line for each line that was refused, as they are read, and a last one with the counts. If the last one is missing or not `complete`, send the file again.",
		Parameters: []*huma.Param{
			{Name: "source", In: "query", Schema: &huma.Schema{Type: huma.TypeString, MaxLength: new(maxSource)}, Description: "Where the ids are from, if you take the data of several systems: each has ids of its own."},
			{Name: "zone", In: "query", Schema: &huma.Schema{Type: huma.TypeString}, Description: "The time zone of times that name none, such as UTC, Europe/Paris or +02:00. Without it, their lines are refused."},
			{Name: "ids", In: "query", Schema: &huma.Schema{Type: huma.TypeBoolean}, Description: "Reply with the ids that accounts and posts have here, too."},
		},
		RequestBody: &huma.RequestBody{Required: true, Content: one(
			reflect.TypeFor[social.BulkUser](), reflect.TypeFor[social.BulkFollow](), reflect.TypeFor[social.BulkPost](), reflect.TypeFor[social.BulkLike](),
		)},
		Responses: map[string]*huma.Response{"200": {
			Description: "What was refused, and what was taken.", Content: one(reflect.TypeFor[social.BulkLine](), reflect.TypeFor[social.BulkDone]()),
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
		return gateway.NewError(gateway.Invalid, "source", "must have at most 128 bytes")
	}
	var zone *time.Location
	if name := query.Get("zone"); name != "" {
		var ok bool
		if zone, ok = bulk.Zone(strings.ReplaceAll(name, " ", "+")); !ok { // a + in a query arrives as a space
			return gateway.NewError(gateway.Invalid, "zone", "must be a time zone such as UTC or Europe/Paris, or an offset such as +02:00")
		}
	}
	connection := http.NewResponseController(x)
	_ = connection.EnableFullDuplex() // HTTP/2 always is; tests have no connection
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
		done, err = a.Bulk.Take(context.WithoutCancel(x.r.Context()), body, source, zone, ids, report)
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
