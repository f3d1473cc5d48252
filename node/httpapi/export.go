package httpapi

import (
	"bufio"
	"context"
	"net/http"
	"reflect"
	"strconv"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/front/gateway"
	"grapevine/services/integrations/changes"
	"grapevine/services/social"
	"grapevine/store"
)

const exportPath = "/v1/cluster/export"

// exportRoutes registers a stream. It bypasses huma because it is exempt from the usual limit on
// time.
func (a *api) exportRoutes() {
	line := a.huma.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[social.Change](), true, "")
	a.stream(operator.with(slow), a.export, huma.Operation{
		OperationID: "export-partition", Method: http.MethodGet, Path: exportPath, Tags: []string{"changes"},
		Summary: "Export the user data of one partition",
		Description: "One object per line, in the change feed's format. This is a consistent snapshot, and all of an account's data is in one partition. The " +
			"last line is a `mark`; a stream without it is incomplete. Returns 503 if this node does not own the partition or has not caught " +
			"up. `grapevine export` writes these streams to files for analysis.",
		Parameters: []*huma.Param{
			{Name: "partition", In: "query", Required: true, Schema: &huma.Schema{Type: huma.TypeInteger}},
			{Name: "since", In: "query", Schema: &huma.Schema{Type: huma.TypeString, Format: "date-time"}, Description: "Only objects created or changed since this time."},
			{Name: "direct", In: "query", Schema: &huma.Schema{Type: huma.TypeBoolean}, Description: "Include direct posts."},
		},
		Responses: map[string]*huma.Response{"200": {Description: "Objects.", Content: map[string]*huma.MediaType{ndjson: {Schema: line}}}},
	})
}

func (a *api) export(x *exchange) error {
	query := x.r.URL.Query()
	p, err := strconv.ParseUint(query.Get("partition"), 10, 16)
	if err != nil {
		return gateway.NewError(gateway.Invalid, "partition", "must be a partition ID")
	}
	var since time.Time
	if s := query.Get("since"); s != "" {
		if since, err = time.Parse(time.RFC3339, s); err != nil {
			return gateway.NewError(gateway.Invalid, "since", "must be an RFC 3339 date and time, such as 2026-01-31T15:04:05Z")
		}
	}
	direct, err := readBool(query, "direct")
	if err != nil {
		return err
	}
	x.Header().Set("Content-Type", ndjson)
	out := bufio.NewWriterSize(x.Pace(), 64<<10) // the timeout applies to each write, not to the whole stream
	var b []byte
	err = a.Changes.Copy(context.WithoutCancel(x.r.Context()), store.Partition(p), changes.Filter{Direct: direct}, since, func(c social.Change) error {
		b = append(appendLine(b[:0], c, true), '\n')
		_, err := out.Write(b)
		return err
	})
	if err != nil {
		return err
	}
	b = append(appendLine(b[:0], social.Change{Op: social.OpMark, Object: []byte(`{"behind":0}`)}, true), '\n')
	if _, err := out.Write(b); err != nil {
		return err
	}
	return out.Flush()
}
