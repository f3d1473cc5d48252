package httpapi

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/node/front/gateway"
	"grapevine/store"
	"grapevine/store/archive"
)

// Backups exports partitions of the node and restores backups. Its errors are
// social.Errors.
type Backups interface {
	// Backup writes a partition to w, one archive frame at a time. With asIs it exports
	// this node's copy even if the node is not an owner or has not caught up. With files it
	// adds the content of files.
	Backup(ctx context.Context, w io.Writer, p store.Partition, asIs, files bool) error
	// Relay is like Backup for the copy of another node.
	Relay(ctx context.Context, w io.Writer, from string, p store.Partition, files bool) error
	// Restore writes a block of an archive into the cluster. Without resume it fails if
	// the cluster has users. Only, if not empty, is one of restoreParts.
	Restore(ctx context.Context, block []byte, resume bool, only string) (apitypes.Restored, error)
}

const (
	backupPath  = "/v1/cluster/backup"
	restorePath = "/v1/cluster/restore"
	// restoreTime is the timeout of a request that restores a block.
	restoreTime = 20 * time.Second
)

var restoreParts = []any{apitypes.RestoreResults, apitypes.RestoreCauses, apitypes.RestoreCheck, apitypes.RestoreFiles, apitypes.RestoreFinished}

// backupRoutes registers streams. They bypass huma because they are exempt from the usual
// limits on time and size.
func (a *api) backupRoutes() {
	parameter := func(name, doc string, required bool, s *huma.Schema) *huma.Param {
		return &huma.Param{Name: name, In: "query", Description: doc, Required: required, Schema: s}
	}
	text, flag := &huma.Schema{Type: huma.TypeString}, &huma.Schema{Type: huma.TypeBoolean}
	tags := []string{"cluster"}
	a.stream(operator, a.backup, huma.Operation{
		OperationID: "backup", Method: http.MethodGet, Path: backupPath, Tags: tags,
		Summary: "Stream partitions of this node, for a backup",
		Description: "Each partition is a consistent snapshot and ends with a count of its rows; " +
			"a stream without it is incomplete. " +
			"503 when this node does not own the first partition or has not caught up with it. " +
			"The streams are not encrypted, and are no backup: `grapevine backup` makes an encrypted file of them.",
		Parameters: []*huma.Param{
			parameter("partitions", "The IDs of partitions.", true, listOrText()),
			parameter("as_is", "Return local data even if this node no longer owns it or has not caught up.", false, flag),
			parameter("from", "The ID of another node, from which this one is to fetch the partitions.", false, text),
			parameter("files", "Include file contents.", false, flag),
		},
		Responses: map[string]*huma.Response{"200": {
			Description: "Archive frames.", Content: map[string]*huma.MediaType{archive.MediaType: {}},
		}},
		Errors: []int{http.StatusNotFound},
	})
	restored := a.huma.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[apitypes.Restored](), true, "")
	a.stream(operator.with(takesUpload), a.restore, huma.Operation{
		OperationID: "restore", Method: http.MethodPost, Path: restorePath, Tags: tags,
		Summary:     "Restore a block of a backup",
		Description: "Existing rows are skipped, so a block can be sent again. 409 when the cluster has users, unless resume is set. `grapevine restore` sends the blocks of a file.",
		Parameters: []*huma.Param{
			parameter("resume", "Continue even if the cluster already has users.", false, flag),
			parameter("only", "results: only derived rows, such as notifications. causes: all other rows. Restore the results of all blocks first, or users get "+
				"duplicate notifications. Defaults to everything. check: write nothing, and count what is unreadable. files: only file content, into a cluster in use. "+
				"finished: the last request, whose body is ignored; scheduled backups wait up to an hour for it.", false,
				&huma.Schema{Type: huma.TypeString, Enum: restoreParts}),
		},
		RequestBody: &huma.RequestBody{Required: true, Content: map[string]*huma.MediaType{archive.MediaType: {}}},
		Responses: map[string]*huma.Response{"200": {
			Description: "OK", Content: map[string]*huma.MediaType{"application/json": {Schema: restored}},
		}},
		Errors: []int{http.StatusConflict, http.StatusInsufficientStorage},
	})
}

// stream registers and documents a handler that bypasses huma.
func (a *api) stream(d declaration, h func(*exchange) error, op huma.Operation) {
	op.DefaultStatus = cmp.Or(op.DefaultStatus, http.StatusOK)
	rt := d.with()
	documentScope(&op, rt)
	describe(&op, rt)
	a.documentErrors(&op, append(op.Errors, usualErrors(&op, rt, op.RequestBody != nil)...)...)
	a.huma.OpenAPI().AddOperation(&op)
	a.handle(op.Method+" "+op.Path, rt, func(_ http.ResponseWriter, r *http.Request) {
		x := exchangeOf(r.Context())
		if err := x.identify(rt.need, rt.scope); err != nil {
			x.Fail(err)
			return
		}
		normalizeQuery(r.URL, op.Parameters)
		a.endStream(x, h(x))
	})
}

// documentErrors adds error replies to an operation that bypasses huma.
func (a *api) documentErrors(op *huma.Operation, statuses ...int) {
	schema := a.huma.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[apitypes.Problem](), true, "")
	for _, status := range statuses {
		op.Responses[strconv.Itoa(status)] = &huma.Response{
			Description: http.StatusText(status), Content: map[string]*huma.MediaType{problemJSON: {Schema: schema}},
		}
	}
}

// endStream handles the result of writing a reply.
func (a *api) endStream(x *exchange, err error) {
	switch {
	case err == nil:
	case x.Status() != 0:
		a.Log.Warn("stream interrupted", "request", x.ID(), "route", x.Route(), "error", err)
		panic(http.ErrAbortHandler) // aborting the connection shows the client that the reply is incomplete
	default:
		x.Fail(err)
	}
}

func (a *api) backup(x *exchange) error {
	query := x.r.URL.Query()
	partitions, err := readPartitions(query.Get("partitions"))
	if err != nil {
		return err
	}
	asIs, err := readBool(query, "as_is")
	if err != nil {
		return err
	}
	files, err := readBool(query, "files")
	if err != nil {
		return err
	}
	// The timeout applies to each write, not to the whole backup.
	ctx := context.WithoutCancel(x.r.Context())
	w := x.Pace()
	x.Header().Set("Content-Type", archive.MediaType)
	for _, p := range partitions {
		if from := query.Get("from"); from != "" {
			err = a.Backups.Relay(ctx, w, from, p, files)
		} else {
			err = a.Backups.Backup(ctx, w, p, asIs, files)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// readBool parses a boolean query parameter, false by default.
func readBool(query url.Values, name string) (bool, error) {
	switch query.Get(name) {
	case "", "false":
		return false, nil
	case "true":
		return true, nil
	}
	return false, gateway.NewError(gateway.Invalid, name, "must be true or false")
}

// readPartitions parses partition ids separated by commas.
func readPartitions(list string) ([]store.Partition, error) {
	var out []store.Partition
	for id := range strings.SplitSeq(list, ",") {
		n, err := strconv.ParseUint(id, 10, 16)
		if err != nil || len(out) == store.Slots {
			return nil, gateway.NewError(gateway.Invalid, "partitions", "must be a comma-separated list of partition IDs")
		}
		out = append(out, store.Partition(n))
	}
	return out, nil
}

func (a *api) restore(x *exchange) error {
	query := x.r.URL.Query()
	resume, err := readBool(query, "resume")
	if err != nil {
		return err
	}
	only := query.Get("only")
	if only != "" && !slices.Contains(restoreParts, any(only)) {
		return gateway.NewError(gateway.Invalid, "only", "must be results, causes, check, files or finished")
	}
	block, err := x.readBlock()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(x.r.Context()), restoreTime)
	defer cancel()
	restored, err := a.Backups.Restore(ctx, block, resume, only)
	if err != nil {
		return err
	}
	if only != apitypes.RestoreCheck {
		if err := a.Cluster.ConfirmCluster(ctx); err != nil { // a restored copy may meet the original
			return err
		}
	}
	x.Header().Set("Content-Type", "application/json")
	return encodeJSON(x, restored)
}

// readBlock reads the body of a restore request, which is binary and may exceed the usual size
// limit.
func (x *exchange) readBlock() (block []byte, err error) {
	err = x.Upload(archive.MaxFrame, func(body io.Reader) (err error) {
		block, err = io.ReadAll(body)
		return err
	})
	if err != nil {
		return nil, err
	}
	if len(block) == 0 {
		return nil, gateway.NewError(gateway.Invalid, "body", "must be a block of an archive")
	}
	return block, nil
}
