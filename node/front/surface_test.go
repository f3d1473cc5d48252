package front_test

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

var (
	surfaceSeed   = flag.Uint64("surface.seed", 1, "seed of the requests to the HTTP surface")
	surfaceRounds = flag.Int("surface.rounds", 1, "how often each parameter and field is broken in each way")
)

// surface sends valid and invalid requests to every operation, generated from the OpenAPI
// document.
type surface struct {
	*simcluster.Simulation
	doc      apiDocument
	random   *rand.Rand
	ada, bob *simcluster.Account
	names    int
	post     string
	key      string      // of an application
	sent     map[int]int // requests by status
}

// attempt is a request that is valid except for the broken part, if any.
type attempt struct {
	op     *apiOperation
	path   map[string]string
	query  url.Values
	header http.Header
	body   []byte
	broken string // the parameter or member
}

// shutdownOperations stop the node or its service, and are skipped.
var shutdownOperations = []string{"leave", "forget", "revoke-node", "rotate-secret"}

func TestNoValidOrInvalidRequestBreaksTheNode(t *testing.T) {
	t.Parallel()
	simcluster.Scattered.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		f := &surface{Simulation: s, random: rand.New(rand.NewPCG(*surfaceSeed, 0)), sent: map[int]int{}}
		var raw json.RawMessage
		s.Expect(http.StatusOK, 0, nil, "GET", "/openapi.json", nil, &raw)
		if err := json.Unmarshal(raw, &f.doc); err != nil {
			s.T.Fatal(err)
		}
		f.accounts()
		operations := f.doc.operations()
		for range *surfaceRounds {
			for _, op := range operations {
				if !slices.Contains(shutdownOperations, op.ID) {
					f.breakEach(op)
					f.breakMany(op)
					f.resetRules()
				}
			}
		}
		s.T.Logf("%d operations, requests by status: %v", len(operations), f.sent)
		for _, status := range []int{200, 201, 204, 400, 401, 404, 413, 422} {
			if f.sent[status] == 0 {
				s.T.Errorf("no request came to %d: the requests are not what they are meant to be", status)
			}
		}
	})
}

// accounts creates new accounts to act for.
func (f *surface) accounts() {
	f.names += 2
	f.ada, f.bob = f.SignUp(0, fmt.Sprint("ada", f.names)), f.SignUp(0, fmt.Sprint("bob", f.names))
	f.post = f.Simulation.Post(0, f.ada, "a #grape")
	n := social.NewApplicationKey{Application: fmt.Sprint("app", f.names), Accounts: true}
	f.key = testenv.Must(f.Operator().CreateApplicationKey(f.T.Context(), n)).Key
}

// resetRules reverts the community rules that earlier requests have set.
func (f *surface) resetRules() {
	var op simcluster.Account
	op.Session.Token = config.Secret{1}.OperatorToken()
	f.Expect(http.StatusOK, 0, &op, "PATCH", "/v1/moderation/settings", map[string]any{"newcomer_days": 0, "members_only": false, "require_email": false, "proof_of_work": false}, nil)
	var filters simcluster.PostPage
	f.Expect(http.StatusOK, 0, &op, "GET", "/v1/moderation/filters", nil, &filters)
	for _, filter := range filters.Items {
		f.Expect(http.StatusNoContent, 0, &op, "DELETE", "/v1/moderation/filters/"+filter.ID, nil, nil)
	}
}

// breakEach sends a valid request, and one for each way in which each parameter and
// each member of the body can be broken.
func (f *surface) breakEach(op *apiOperation) {
	f.send(f.valid(op))
	for _, p := range op.Parameters {
		for _, broken := range brokenTexts {
			a := f.valid(op)
			f.breakParameter(&a, p, broken)
			f.send(a)
		}
	}
	schema := f.doc.bodySchema(op)
	if op.RequestBody == nil {
		return
	}
	for _, broken := range brokenBodies {
		a := f.valid(op)
		a.body, a.broken = []byte(broken), "body"
		f.send(a)
	}
	if schema == nil {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(schema.Properties)) {
		for _, broken := range brokenJSON {
			a := f.valid(op)
			a.body, a.broken = []byte(object(f.members(schema, name, broken))), name
			f.send(a)
		}
		if slices.Contains(schema.Required, name) {
			a := f.valid(op)
			missing := slices.DeleteFunc(f.members(schema, "", ""), func(m member) bool { return m.name == name })
			a.body, a.broken = []byte(object(missing)), name
			f.send(a)
		}
	}
	a := f.valid(op)
	a.body, a.broken = []byte(object(append(f.members(schema, "", ""), member{"surplus", "1"}))), "surplus"
	f.send(a)
}

// breakMany sends requests with several things broken at once.
func (f *surface) breakMany(op *apiOperation) {
	for range 20 {
		a := f.valid(op)
		for _, p := range op.Parameters {
			if f.random.IntN(2) == 0 {
				f.breakParameter(&a, p, pick(f.random, brokenTexts))
			}
		}
		if op.RequestBody != nil && f.random.IntN(2) == 0 {
			a.body = []byte(pick(f.random, append(brokenBodies, brokenJSON...)))
		}
		for name, from := range map[string][]string{
			"Authorization": {"", "Bearer", "Bearer x", "Bearer v4.local.x", "Basic YTpi", "Bearer \x00"},
			"Content-Type":  {"", "text/plain", "application/json; charset=utf-16", "a/b+c;d+e", "\x00"},
			"Accept":        {"", "text/html", "image/*", ";;;"},
		} {
			if f.random.IntN(4) == 0 {
				a.header.Set(name, pick(f.random, from))
			}
		}
		a.broken = ""
		f.send(a)
	}
}

// valid returns a valid request for an operation.
func (f *surface) valid(op *apiOperation) attempt {
	a := attempt{op: op, path: map[string]string{}, query: url.Values{}, header: http.Header{}}
	for _, p := range op.Parameters {
		switch {
		case p.In == "path":
			a.path[p.Name] = f.named(p.Name)
		case p.Name == "q" && op.ID == "resolve":
			a.query.Set(p.Name, "@ada@example.org")
		case p.In == "query" && (p.Required || p.Name == "q"):
			a.query.Set(p.Name, f.named(p.Name))
		}
	}
	for _, need := range op.Security {
		if need["application"] != nil && len(op.Security) == 1 {
			a.header.Set("Authorization", "Bearer "+f.key)
		}
		if need["account"] != nil {
			a.header.Set("Authorization", "Bearer "+f.ada.Session.Token)
		}
		if need["operator"] != nil {
			a.header.Set("Authorization", "Bearer "+config.Secret{1}.OperatorToken())
		}
	}
	if op.RequestBody != nil {
		for _, contentType := range slices.Sorted(maps.Keys(op.RequestBody.Content)) {
			a.header.Set("Content-Type", contentType)
		}
		if _, takesFile := op.RequestBody.Content["application/octet-stream"]; takesFile && op.Security[0]["account"] != nil {
			a.header.Set("Content-Type", "application/octet-stream")
			a.body = []byte(simcluster.OnePixelGIF)
		}
	}
	if schema := f.doc.bodySchema(op); schema != nil {
		a.header.Set("Content-Type", "application/json")
		a.body = []byte(object(f.members(schema, "", "")))
	}
	return a
}

// named returns a plausible value for a parameter or member.
func (f *surface) named(name string) string {
	switch name {
	case "user", "contact_user":
		return f.ada.ID
	case "cluster":
		return f.Nodes[0].Store().Ring().Cluster().ID
	case "other", "friend", "member":
		return f.bob.ID
	case "id", "reply_to", "up_to", "last_read_id", "quote", "post":
		return f.post
	case "username":
		f.names++
		return fmt.Sprint("user", f.names)
	case "password", "current_password", "new_password":
		return "a long password"
	case "events":
		return "message:nobody-speaks-here"
	case "channels":
		return "public"
	case "partition", "partitions":
		return "1"
	case "avatar", "url":
		return "https://example.org/grape"
	case "cursor":
		return "beginning"
	case "email":
		return "ada@example.org"
	case "cron":
		return "@daily"
	case "accent":
		return "#1e7f8c"
	case "language", "languages":
		return "en"
	case "timeline":
		return "home"
	case "value":
		return "10.0.0.0/8"
	case "rules":
		return "networks"
	case "zone":
		return "Europe/Paris"
	}
	return "grape"
}

// members returns the members of a valid body, with the value of one replaced.
func (f *surface) members(schema *apiSchema, broken, value string) []member {
	var all []member
	for _, name := range slices.Sorted(maps.Keys(schema.Properties)) {
		p := f.doc.resolve(schema.Properties[name])
		m := member{name, f.value(name, p)}
		if name == broken {
			m.value = value
		}
		// "to" is only valid with one visibility, some fields with one action or without "post", and a report's "rules" with one reason.
		// "keep_created" needs a single key.
		dependent := name == "to" || name == "keep_created" || schema.Properties["reason"] != nil &&
			slices.Contains(strings.Fields("assignee rules ends_at only media confirm message channel object profile"), name)
		if name == broken || slices.Contains(schema.Required, name) || name == "text" || f.random.IntN(3) == 0 && !dependent {
			all = append(all, m)
		}
	}
	return all
}

func (f *surface) value(name string, s *apiSchema) string {
	of := func(v any) string {
		b, err := json.Marshal(v)
		if err != nil {
			f.T.Fatal(err)
		}
		return string(b)
	}
	if s == nil || len(s.Enum) > 0 {
		return of(s.Enum[0])
	}
	kind := fmt.Sprint(s.Type)
	switch {
	case name == "media":
		return "[]" // an upload can only be attached to one post
	case name == "rows":
		return "[]" // only a backup has valid ones
	case name == "options":
		return `["red","white"]`
	case name == "ends_at", name == "expires_at":
		return of(time.Now().UTC().Add(time.Hour))
	case s.Format == "date-time":
		return of(time.Now().UTC())
	case strings.Contains(kind, "array"):
		return "[" + f.value(name, f.doc.resolve(s.Items)) + "]"
	case strings.Contains(kind, "object"):
		return object(f.members(s, "", ""))
	case strings.Contains(kind, "integer"), strings.Contains(kind, "number"):
		return "1"
	case strings.Contains(kind, "boolean"):
		return "true"
	}
	return of(f.named(name))
}

func (f *surface) breakParameter(a *attempt, p *apiParameter, value string) {
	a.broken = p.Name
	switch p.In {
	case "path":
		a.path[p.Name] = value
	case "query":
		a.query.Set(p.Name, value)
	case "header":
		a.header.Set(p.Name, value)
	}
}

func (a *attempt) String() string {
	return fmt.Sprintf("%s %s %v ?%.200s %.200q", a.op.method, a.op.path, a.path, a.query.Encode(), a.body)
}

// send sends a request and checks the reply.
func (f *surface) send(a attempt) {
	f.T.Helper()
	path := a.op.path
	for name, value := range a.path {
		path = strings.ReplaceAll(path, "{"+name+"}", url.PathEscape(value))
	}
	ctx, cancel := context.WithTimeout(f.T.Context(), 20*time.Second) // virtual
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, a.op.method, "http://node"+path+"?"+a.query.Encode(), bytes.NewReader(a.body))
	if err != nil {
		f.T.Fatalf("%s: %v", &a, err)
	}
	r.Header, r.RemoteAddr = a.header, "192.0.2.1:1234"
	w := httptest.NewRecorder()
	f.Nodes[0].Handler().ServeHTTP(w, r)
	f.sent[w.Code]++
	f.checkReply(&a, w)
	if w.Code < 300 && a.op.method != "GET" && a.header.Get("Authorization") != "" {
		f.heal()
	}
}

// heal creates new accounts or a new post if a request has made the current ones
// unusable.
func (f *surface) heal() {
	for _, who := range []*simcluster.Account{f.ada, f.bob} {
		if f.Do(0, who, "GET", "/v1/timelines/home", nil, nil) != http.StatusOK {
			f.accounts()
			return
		}
	}
	if f.Do(0, f.ada, "GET", "/v1/posts/"+f.post, nil, nil) != http.StatusOK {
		f.post = f.Simulation.Post(0, f.ada, "another #grape")
	}
}

// checkReply checks that a reply is documented and well-formed.
func (f *surface) checkReply(a *attempt, w *httptest.ResponseRecorder) {
	f.T.Helper()
	if w.Code == http.StatusMovedPermanently || w.Code == http.StatusTemporaryRedirect || w.Code == http.StatusPermanentRedirect {
		return // an empty segment of a path
	}
	pathBroken := slices.ContainsFunc(a.op.Parameters, func(p *apiParameter) bool {
		return p.In == "path" && (a.path[p.Name] == "" || strings.ContainsAny(a.path[p.Name], "/?#%"))
	})
	if a.op.Responses[fmt.Sprint(w.Code)] == nil && !pathBroken {
		f.T.Errorf("%s: status %d is not documented: %s", a, w.Code, w.Body)
	}
	if odd := simcluster.OddTimes(w.Body.String(), a.String()); odd != "" {
		f.T.Errorf("%s: the reply has times without three decimals: %s", a, odd)
	}
	if w.Code < 400 {
		return
	}
	var p client.Problem
	if err := json.Unmarshal(w.Body.Bytes(), &p); err != nil || w.Header().Get("Content-Type") != "application/problem+json" || p.Status != w.Code || p.Detail == "" {
		f.T.Errorf("%s: status %d is no problem: %v: %s", a, w.Code, err, w.Body)
	}
	if !slices.Contains(f.doc.Components.Schemas["ErrorCode"].Enum, any(string(p.Code))) {
		f.T.Errorf("%s: the problem has no documented code: %s", a, w.Body)
	}
	if w.Code >= 500 && w.Code != http.StatusServiceUnavailable {
		f.T.Errorf("%s: status %d: %s", a, w.Code, w.Body)
	}
	if w.Code == http.StatusUnprocessableEntity && a.broken != "" && a.broken != "body" && !strings.HasPrefix(p.Field, a.broken) && f.mustNameBrokenPart(a, p.Field) {
		f.T.Errorf("%s: %s is broken, and the problem names %q: %s", a, a.broken, p.Field, p.Detail)
	}
}

// mustNameBrokenPart reports whether the problem must name the broken part. It need not for a
// restore or an import, which read their file before they check the rest, nor where one of several
// members is required or the other account must be followed, which the document cannot express.
// Nor can it describe a valid credential, which only an authenticator makes.
func (f *surface) mustNameBrokenPart(a *attempt, field string) bool {
	inexpressible := map[string][]string{
		"add-passkey": {"credential"}, "get-passkey-ticket": {"credential"}, "ask-for-reset": {"username"},
		"revoke-application-keys": {"id", "key"}, "feature-account": {"other"}, "report": {"post"},
		"restore-account": {"account"}, "subscribe-to-blocklist": {"url"}, "moderate": {"user", "reason", "post"},
		"moderate-reports": {"reason"}, "plan-purge": {"user", "post"}, "set-sso-link": {"subject"},
	}
	if slices.Contains(inexpressible[a.op.ID], field) {
		return false
	}
	return a.op.RequestBody == nil || f.doc.bodySchema(a.op) != nil || field != "body"
}

func TestTextRoundTripsUnchanged(t *testing.T) {
	t.Parallel()
	simcluster.Scattered.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		for _, text := range []string{
			"<script>alert(1)</script>", `<img src=x onerror="alert('1')">`, "'; DROP TABLE users; --", `\u0041 \n "quoted" \`, "a\u0000b\u0007\u001b[31m",
			"line\nline\u2028line", " \ttrailing \n", "\u202egnp.exe", "\ufeffmarked", "e\u0301 is not \u00e9", "\u212bngstr\u00f6m", "🍇👩‍👩‍👧‍👦", "{{.}} ${x} %s %00",
			strings.Repeat("ü", 5000),
		} {
			var posted, got struct {
				ID   string `json:"id"`
				Text string `json:"text"`
			}
			time.Sleep(5 * time.Millisecond) // virtual time; timelines are ordered only to the millisecond
			s.Expect(http.StatusCreated, 0, ada, "POST", "/v1/posts", map[string]string{"text": text}, &posted)
			s.Expect(http.StatusOK, 0, nil, "GET", "/v1/posts/"+posted.ID, nil, &got)
			var mine, thread simcluster.PostPage
			s.Expect(http.StatusOK, 0, ada, "GET", "/v1/timelines/home?limit=1", nil, &mine)
			s.Expect(http.StatusOK, 0, ada, "GET", "/v1/users/@ada/posts?limit=1", nil, &thread)
			for place, shown := range map[string]string{"the reply": posted.Text, "the post": got.Text, "home": mine.Texts()[0], "the author's": thread.Texts()[0]} {
				if shown != text {
					s.T.Errorf("%s: %.60q came back as %.60q", place, text, shown)
				}
			}
			var u struct {
				DisplayName string `json:"display_name"`
				Bio         string `json:"bio"`
			}
			if s.Do(0, ada, "PATCH", "/v1/users/@ada", map[string]string{"bio": text[:min(len(text), 100)]}, &u) == http.StatusOK && u.Bio != text[:min(len(text), 100)] {
				s.T.Errorf("bio %q came back as %q", text, u.Bio)
			}
		}
	})
}
