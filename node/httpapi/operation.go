package httpapi

import (
	"context"
	"io"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/services/social"
	"grapevine/store"
)

// guide is the introduction to the API in the OpenAPI document, in paragraphs.
const guide = "Grapevine is a social backend. Every node serves the whole API.\n\n" +
	"Authentication: sign up with POST /v1/users or log in with POST /v1/sessions, and send the returned token as `Authorization: " +
	"Bearer TOKEN`.\n\n" +
	"Members-only communities: if `members_only` is set in GET /v1/moderation/settings, requests without an account's token get a 401, " +
	"except for the community's description, log-in, sign-up and account recovery. Media URLs then have a signature, and expire after one to two days.\n\n" +
	"Accounts: where a path has {user}, use an account's ID, its @name, or `me` for your own account. An account of another server is @name@host, once `GET /v1/resolve` has found it.\n\n" +
	"Pagination: a list is {items, next}. Send `next` as `cursor` to get the next page. The last page has no `next`.\n\n" +
	"Lists in a query: `kinds=like,mention` and `kinds=like&kinds=mention` mean the same. Of any other parameter " +
	"that is repeated, the first value counts.\n\n" +
	"Errors: an error is a Problem (RFC 9457). `code` is for programs, and the schema ErrorCode lists its values. " +
	"`detail` says what is wrong, and `field` says where. After a 429 or 503, wait for the " +
	"number of seconds in `Retry-After`, then try again.\n\n" +
	"Retries: send an `Idempotency-Key` with a POST to make it safe to repeat, on any node.\n\n" +
	"Reading your own writes: send the `Grapevine-Session` header of a response with your next request, and any node will reflect your " +
	"writes. After parallel requests, send the tokens from all responses, as separate headers or comma-separated; the response merges " +
	"them into one.\n\n" +
	"Home nodes: a response may name, in `Grapevine-Home`, the node that has the account's data in its caches. It is only a hint: any " +
	"node serves any request.\n\n" +
	"Polling: GET responses have an `ETag`. Send it as `If-None-Match` to get a 304 with no body if nothing has changed. Responses are " +
	"compressed for clients that accept gzip or zstd.\n\n" +
	"Compatibility: later releases may add fields to responses and events to streams. Ignore those that you do not recognize."

// groups returns the tags of operations, in the order in which an app needs them.
func groups() (all []*huma.Tag) {
	for _, tag := range [][2]string{
		{"users", "Accounts and their profiles."},
		{"sessions", "Log-ins."},
		{"security", "Email addresses, password resets and two-factor authentication."},
		{"posts", "Posts, replies, reposts, likes, polls, bookmarks and pins."},
		{"media", "Images, video and audio for posts."},
		{"timelines", "Timelines and live streams."},
		{"follows", "Following and followers."},
		{"friends", "Friend requests and friendships."},
		{"blocks", "Blocking and muting."},
		{"lists", "Lists of accounts, each with its own timeline."},
		{"conversations", "Direct messages, grouped by participants."},
		{"notifications", "Notifications and their preferences."},
		{"channels", "Publish and subscribe messaging."},
		{"search", "Search and trends."},
		{"moderation", "Reports, moderator actions and community settings."},
		{"webhooks", "Events sent to your own server."},
		{"jobs", "Job queues for your own programs."},
		{"access keys", "Access keys for the S3-compatible object store."},
		{"changes", "The change feed."},
		{"cluster", "Cluster operations. With `--admin`, these are served only at that address."},
		{"probes", "Health checks and metrics."},
	} {
		all = append(all, &huma.Tag{Name: tag[0], Description: tag[1]})
	}
	return all
}

// schemaPrefix is the prefix of schema references in the OpenAPI document.
const schemaPrefix = "#/components/schemas/"

// humaConfig returns huma's configuration, without its documentation pages, which load
// external scripts, and without links to schemas in replies.
func (a *api) humaConfig() huma.Config {
	registry := huma.NewMapRegistry(schemaPrefix, schemaName)
	registry.RegisterTypeAlias(reflect.TypeFor[huma.ErrorModel](), reflect.TypeFor[apitypes.Problem]())
	registry.RegisterTypeAlias(reflect.TypeFor[social.NotificationKind](), reflect.TypeFor[notificationKindEnum]())
	registry.RegisterTypeAlias(reflect.TypeFor[social.Data](), reflect.TypeFor[dataObject]())
	registry.RegisterTypeAlias(reflect.TypeFor[social.Code](), reflect.TypeFor[anyCode]())
	registry.Map()[codeSchemaName] = codeSchema()
	format := huma.Format{Marshal: encodeJSON, Unmarshal: decodeJSON}
	return huma.Config{
		OpenAPI: &huma.OpenAPI{
			OpenAPI: "3.1.0",
			Info: &huma.Info{
				Title:       "Grapevine",
				Version:     "1",
				Description: guide,
			},
			Servers:    []*huma.Server{{URL: "/", Description: "Any node."}},
			Components: sharedComponents(&lockedRegistry{Registry: registry}),
			Tags:       groups(),
		},
		Formats:       map[string]huma.Format{"application/json": format, "json": format},
		DefaultFormat: "application/json",
		Transformers:  []huma.Transformer{transform},
	}
}

// encodeJSON writes the JSON of a reply.
func encodeJSON(w io.Writer, v any) error {
	b, err := social.JSON(v)
	if err != nil {
		return err
	}
	_, err = w.Write(append(b, '\n'))
	return err
}

// exactNames makes huma match the names of JSON members case-sensitively, unlike
// encoding/json. Huma has one setting for the whole process.
var exactNames = sync.OnceFunc(func() { huma.ValidateStrictCasing = true })

// schemaName names schemas as huma does, except that Page[User] becomes UserPage.
func schemaName(t reflect.Type, hint string) string {
	name := huma.DefaultSchemaNamer(t, hint)
	if item, ok := strings.CutPrefix(name, "Page"); ok {
		return item + "Page"
	}
	return name
}

// sharedComponents returns the parameters, headers and security schemes that operations
// share.
func sharedComponents(schemas huma.Registry) *huma.Components {
	text := &huma.Schema{Type: huma.TypeString}
	return &huma.Components{
		Schemas: schemas,
		SecuritySchemes: map[string]*huma.SecurityScheme{
			"account":     {Type: "http", Scheme: "bearer", Description: "A login token."},
			"worker":      {Type: "http", Scheme: "bearer", Description: "A worker token for one queue, from POST /v1/queues/{queue}/tokens."},
			"operator":    {Type: "http", Scheme: "bearer", Description: "The operator token, printed by `grapevine token`."},
			"application": {Type: "http", Scheme: "bearer", Description: "An application key, from `grapevine applications create NAME`."},

			"monitor": {Type: "http", Scheme: "bearer",
				Description: "The monitoring token, printed by `grapevine token --monitor`. It is not needed at `--admin`."},
		},
		Parameters: map[string]*huma.Param{
			"Session": {Name: apitypes.HeaderSession, In: "header", Schema: text,
				Description: "The token from the latest response, or several tokens separated by commas. The response reflects the writes in these tokens, on any node."},
			"IfNoneMatch": {Name: "If-None-Match", In: "header", Schema: text,
				Description: "The ETag of an earlier response. If nothing has changed, the response is 304 with no body."},
			"Consistency": {Name: "consistency", In: "query", Description: "How many replicas to read from.",
				Schema: &huma.Schema{Type: huma.TypeString, Enum: []any{"one", "quorum"}, Default: "one"}},
			"Durability": {Name: "durability", In: "query",
				Description: "The number of durable copies required for a write to succeed. Defaults to two. " +
					"One suffices, if there is no other, in a cluster of one or two nodes, or with --min-copies 1.",
				Schema: &huma.Schema{Type: huma.TypeString, Enum: []any{"1", "2", "3", "all"}}},
		},
		Headers: map[string]*huma.Header{
			"Session":         {Schema: text, Description: "Send it back as " + apitypes.HeaderSession + " to read your own writes."},
			"ETag":            {Schema: text, Description: "Identifies this content. Send it as If-None-Match with your next request. Browsers do this automatically."},
			"Copies":          {Schema: &huma.Schema{Type: huma.TypeInteger}, Description: "Durable copies of the write when it was acknowledged."},
			"RateLimit":       {Schema: text, Description: "The remaining quota on this node, such as `\"posts\";a=5999;w=1`: at most `a` requests in the next `w` seconds. Sent only by rate-limited endpoints."},
			"RateLimitPolicy": {Schema: text, Description: "The rate limit, such as `\"posts\";q=6000;w=60`: `q` requests per `w` seconds."},
			"RequestID":       {Schema: text, Description: "Identifies the request in the nodes' logs: the ID that was sent, or a new one."},
		},
	}
}

// register adds an operation. It is compiled again for each one, so addOperation does all that needs no types.
//
//go:noinline
func register[I, O any](a *api, d declaration, op huma.Operation, h func(context.Context, *I) (*O, error)) {
	a.addOperation(d.with(), op, reflect.TypeFor[I](),
		func(op huma.Operation) { huma.Register(a.huma, op, wrapHandler(d.with(), h)) })
}

// addOperation completes an operation's documentation, has its tokens checked, and routes it.
func (a *api) addOperation(rt route, op huma.Operation, input reflect.Type, toHuma func(huma.Operation)) {
	_, hasBody := input.FieldByName("Body")
	if op.DefaultStatus == 0 {
		op.DefaultStatus = http.StatusOK
	}
	op.BodyReadTimeout = -1 // the gateway has already read the body
	documentScope(&op, rt)
	op.Errors = append(op.Errors, usualErrors(&op, rt, hasBody)...)
	describe(&op, rt)
	describeTag(&op)
	if rt.need != anyone {
		op.Middlewares = slices.Insert(op.Middlewares, 0, a.authenticate(rt.need, rt.scope))
	}
	op.Middlewares = append(op.Middlewares, func(ctx huma.Context, next func(huma.Context)) {
		normalizeQuery(exchangeOf(ctx.Context()).r.URL, ctx.Operation().Parameters)
		next(ctx)
	})
	a.declared[op.Method+" "+op.Path] = rt
	a.lazy.add(op.Method+" "+op.Path, func() { toHuma(op) })
}

// wrapHandler returns a handler that also seals list cursors and converts errors.
func wrapHandler[I, O any](rt route, h func(context.Context, *I) (*O, error)) func(context.Context, *I) (*O, error) {
	return func(ctx context.Context, in *I) (*O, error) {
		x, reads := exchangeOf(ctx), store.RequestOf(ctx)
		if in, ok := any(in).(listInput); ok {
			reads.Partial = !reads.Writes
			if err := in.openCursor(x); err != nil {
				return nil, asProblem(x.Exchange, err)
			}
		}
		gaps := reads.Gaps()
		out, err := h(ctx, in)
		if err == nil && reads.Gaps() > gaps && !mayBePartial(rt, reads, out) {
			err = store.ErrUnavailable
		}
		if err != nil {
			return nil, asProblem(x.Exchange, err)
		}
		if out, ok := any(out).(list); ok {
			out.complete(x)
		}
		return out, nil
	}
}

// usualErrors returns the error statuses that follow from an operation's properties.
func usualErrors(op *huma.Operation, rt route, hasBody bool) []int {
	statuses := []int{http.StatusInternalServerError, http.StatusServiceUnavailable}
	if strings.HasPrefix(op.Path, "/v1/") {
		statuses = append(statuses, http.StatusBadRequest, http.StatusUnprocessableEntity,
			http.StatusRequestTimeout, http.StatusRequestEntityTooLarge)
		if rt.need != operator {
			statuses = append(statuses, http.StatusTooManyRequests)
		}
	}
	if rt.need != anyone || !rt.isOpen {
		statuses = append(statuses, http.StatusUnauthorized)
	}
	if strings.Contains(op.Path, "{") {
		statuses = append(statuses, http.StatusNotFound)
	}
	if hasBody {
		statuses = append(statuses, http.StatusUnsupportedMediaType)
	}
	if rt.writes(op) && rt.need != operator {
		statuses = append(statuses, http.StatusForbidden, http.StatusConflict, http.StatusInsufficientStorage)
	}
	return statuses
}

// writes reports whether an operation must change rows to succeed.
func (rt route) writes(op *huma.Operation) bool {
	return op.Method != http.MethodGet && !rt.writesNothing
}

var monitorSecurity = []map[string][]string{{"operator": {}}, {"monitor": {}}}

// describe documents the shared parameters, headers and security of an operation.
func describe(op *huma.Operation, rt route) {
	headers := map[string]*huma.Param{
		apitypes.HeaderSession:   {Ref: "#/components/headers/Session"},
		apitypes.HeaderRequestID: {Ref: "#/components/headers/RequestID"},
	}
	if strings.HasPrefix(op.Path, "/v1/") && rt.need != operator {
		op.Parameters = append(op.Parameters, &huma.Param{Ref: "#/components/parameters/Session"})
		op.Parameters = append(op.Parameters, &huma.Param{Ref: "#/components/parameters/Consistency"})
		if rt.writes(op) {
			op.Parameters = append(op.Parameters, &huma.Param{Ref: "#/components/parameters/Durability"})
			headers[apitypes.HeaderCopies] = &huma.Param{Ref: "#/components/headers/Copies"}
		}
	}
	if rt.isRateLimited {
		headers["RateLimit"] = &huma.Param{Ref: "#/components/headers/RateLimit"}
		headers["RateLimit-Policy"] = &huma.Param{Ref: "#/components/headers/RateLimitPolicy"}
	}
	switch rt.need {
	case visitor:
		op.Security = []map[string][]string{{}, {"account": {}}}
	case visitorOrOperator:
		op.Security = []map[string][]string{{}, {"account": {}}, {"operator": {}}}
	case account:
		op.Security = []map[string][]string{{"account": {}}}
	case worker:
		op.Security = []map[string][]string{{"account": {}}, {"worker": {}}}
	case accountOrOperator:
		op.Security = []map[string][]string{{"account": {}}, {"operator": {}}}
	case operator:
		op.Security = []map[string][]string{{"operator": {}}}
	case monitor:
		op.Security = monitorSecurity
	case application:
		op.Security = []map[string][]string{{"operator": {}}, {"application": {}}}
	case applicationOnly:
		op.Security = []map[string][]string{{"application": {}}}
	case anyone:
		if op.Security == nil {
			op.Security = []map[string][]string{{}}
		}
	}
	reply := successOf(op)
	reply.Headers = headers
}

// describeTag documents the ETag of a GET reply, and the 304 that may replace the reply.
func describeTag(op *huma.Operation) {
	if op.Method != http.MethodGet || !strings.HasPrefix(op.Path, "/v1/") {
		return
	}
	op.Parameters = append(op.Parameters, &huma.Param{Ref: "#/components/parameters/IfNoneMatch"})
	successOf(op).Headers["ETag"] = &huma.Param{Ref: "#/components/headers/ETag"}
	op.Responses["304"] = &huma.Response{Description: "The content has not changed since the ETag that was sent."}
}

// successOf returns the description of an operation's successful reply.
func successOf(op *huma.Operation) *huma.Response {
	if op.Responses == nil {
		op.Responses = map[string]*huma.Response{}
	}
	status := strconv.Itoa(op.DefaultStatus)
	if op.Responses[status] == nil {
		op.Responses[status] = &huma.Response{Description: http.StatusText(op.DefaultStatus)}
	}
	return op.Responses[status]
}
