package httpapi

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/node/client"
	"grapevine/services/social"
)

var update = flag.Bool("update", false, "write openapi.json and "+clientRoutesFile)

func TestTheCommittedOpenAPIDocumentIsCurrent(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	rec := send(a, "GET", "/openapi.json", "")
	if *update {
		if err := os.WriteFile("openapi.json", rec.Body.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	committed, err := os.ReadFile("openapi.json")
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(committed, rec.Body.Bytes()) {
		t.Error("openapi.json is not what the node serves: run go generate ./node/httpapi")
	}
}

// Client generators and `redocly lint` require these properties.
func TestOpenAPIDocumentSuitsClientGenerators(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	text := send(a, "GET", "/openapi.json", "").Body.String()
	var doc struct {
		Servers    []any
		Components map[string]map[string]map[string]any
	}
	if err := json.Unmarshal([]byte(text), &doc); err != nil {
		t.Fatal(err)
	}
	if len(doc.Servers) == 0 || strings.Contains(text, "patternDescription") {
		t.Error("there is no server, or a word that OpenAPI does not know")
	}
	for _, op := range operationsOf(a) {
		if len(op.Security) == 0 {
			t.Errorf("%s does not say who may call it", op)
		}
	}
	for _, ref := range regexp.MustCompile(`"#/components/(\w+)/([^"]+)"`).FindAllStringSubmatch(text, -1) {
		if doc.Components[ref[1]][ref[2]] == nil {
			t.Errorf("%s leads nowhere", ref[0])
		}
	}
	schemas := doc.Components["schemas"]
	for name, schema := range schemas {
		properties, _ := schema["properties"].(map[string]any)
		items, isList := properties["items"].(map[string]any)
		if isList && (items["type"] != "array" || schema["additionalProperties"] != nil) {
			t.Errorf("%s: a list may be null, or a later release may add nothing to it", name)
		}
	}
	if schemas["NewPost"]["additionalProperties"] != false {
		t.Error("a new post may have members that the node refuses")
	}
	for _, one := range []map[string]any{schemas["StreamEvent"], schemas["FoundPostPage"]} {
		if one == nil {
			t.Error("events or search results are not described")
		}
	}
}

// documented is an operation of the OpenAPI document.
type documented struct {
	*huma.Operation
	path string
}

func (o documented) String() string { return o.OperationID }

func (o documented) success() int {
	for _, status := range slices.Sorted(maps.Keys(o.Responses)) {
		if n, err := strconv.Atoi(status); err == nil && n < 300 {
			return n
		}
	}
	return 0
}

// authorize adds the token that the operation needs, if any.
func (o documented) authorize(r *http.Request) {
	for _, need := range o.Security {
		if _, ok := need["application"]; ok && len(o.Security) == 1 {
			r.Header.Set("Authorization", "Bearer gvapp_false")
		}
		if _, ok := need["account"]; ok {
			r.Header.Set("Authorization", "Bearer "+aliceToken)
		}
		if _, ok := need["operator"]; ok {
			r.Header.Set("Authorization", "Bearer "+opToken)
		}
	}
}

func operationsOf(a *api) []documented {
	var all []documented
	for path, item := range a.spec().Paths {
		for _, op := range []*huma.Operation{item.Get, item.Post, item.Put, item.Patch, item.Delete} {
			if op != nil {
				all = append(all, documented{op, path})
			}
		}
	}
	return all
}

// target fills the path with a value for every parameter.
func target(path, value string) string {
	segments := strings.Split(strings.Replace(path, "{rules}", "networks", 1), "/")
	for i, s := range segments {
		if strings.HasPrefix(s, "{") {
			segments[i] = value
		}
	}
	return strings.Join(segments, "/")
}

var bodies = map[string]any{
	"create-list":                  client.NewList{Title: "friends"},
	"rename-list":                  client.NewList{Title: "foes"},
	"befriend":                     client.NewFriend{Friend: "@bob"},
	"sign-up":                      client.SignUp{Username: "alice", Password: "correct horse", Bio: "b"},
	"log-in":                       client.Login{Username: "alice", Password: "correct horse"},
	"update-user":                  client.UserPatch{},
	"set-password":                 client.NewPassword{Current: "correct horse", New: "battery staple"},
	"read-notifications":           client.ReadUpTo{UpTo: postID},
	"publish":                      client.NewMessage{Channel: "news", Message: "hello"},
	"set-notification-preferences": social.NotificationPreferences{Like: social.NotifyOff},
	"set-notification-policy":      social.NotificationPolicy{NewAccounts: social.PolicyFilter},
	"create-access-key":            client.NewAccessKey{Description: "laptop"},
	"acknowledge-changes":          client.Acknowledged{Cursor: "A"},
	"create-application-key":       social.NewApplicationKey{Application: "warehouse"},
	"revoke-application-keys":      social.KeyRevocation{ID: "0a1b"},
	"log-in-application-user":      social.ApplicationLogin{ExternalID: "1", Username: "alice"},
	"log-out-application-user":     social.ApplicationUser{ExternalID: "1"},
	"delete-application-user":      social.ApplicationUser{ExternalID: "1"},
	"create-webhook":               client.NewWebhook{URL: "https://example.com/hook", Events: []string{"like"}},
	"update-webhook":               social.WebhookPatch{},
	"add-job":                      client.NewJob{Payload: json.RawMessage(`{"a":1}`)},
	"add-jobs":                     client.NewJobs{Jobs: []client.NewJob{{Payload: json.RawMessage("1")}}},
	"snooze-job":                   client.SnoozeJob{Lease: "1.x", Seconds: 5},
	"create-worker-token":          client.NewWorkerToken{Description: "farm"},
	"lease-jobs":                   client.LeaseJobs{Max: 2},
	"complete-job":                 client.CompleteJob{Lease: "1.x"},
	"fail-job":                     client.FailJob{Lease: "1.x", Error: "no"},
	"extend-job":                   client.ExtendJob{Lease: "1.x"},
	"set-schedule":                 client.NewSchedule{Cron: "@daily", Payload: json.RawMessage("1")},
	"create-post":                  client.NewPost{Text: "hello"},
	"edit-post":                    client.PostPatch{Text: "hello again"},
	"vote":                         client.Vote{Choices: []int{0}},
	"set-quote-policy":             client.NewQuotePolicy{QuotePolicy: social.QuoteNobody},
	"mute-words":                   client.MutedWords{Words: []string{"spoiler"}},
	"set-follow-options":           social.FollowPatch{Notify: new(true)},
	"set-mute-options":             social.MuteOptions{KeepNotifications: true},
	"set-account-note":             social.AccountNote{Text: "kind"},
	"create-channel":               client.NewChannel{Title: "family"},
	"report":                       social.NewReport{Post: postID, Reason: "spam"},
	"set-reply-policy":             social.NewReplyPolicy{ReplyPolicy: social.ReplyFollowers},
	"count-auto-delete":            social.AutoDelete{Days: 30},
	"set-auto-delete":              social.AutoDelete{Days: 30},
	"add-sign-up-rule":             social.NewSignUpRule{Value: "192.0.2.0/24"},
	"export-suspended":             social.Credentials{Username: "alice", Password: "correct horse"},
	"get-passkey-options":          apitypes.Proof{Password: "correct horse"},
	"remove-passkey":               apitypes.Proof{Password: "correct horse"},
	"delete-user":                  apitypes.Proof{Password: "correct horse"},
	"confirm-deletion":             apitypes.Proof{Password: "correct horse"},
	"unlink-sso":                   apitypes.Proof{Password: "correct horse"},
	"add-passkey":                  map[string]any{"name": "Laptop", "credential": struct{}{}},
	"get-passkey-challenge":        social.FirstFactor{},
	"get-passkey-ticket":           map[string]any{"credential": struct{}{}},
	"finish-sso":                   social.SignOnCallback{Flow: "a flow"},
	"sign-up-by-sso":               social.ExternalSignUp{Identity: "a person", Username: "alice"},
	"link-sso":                     map[string]any{"identity": "a person", "username": "alice", "password": "correct horse"},
	"set-sso-link":                 social.LinkTarget{Subject: "a subject"},
	"set-sso-provider":             social.Provider{Issuer: "https://id.example", ClientID: "grapevine"},
	"delete-suspended":             social.Credentials{Username: "alice", Password: "correct horse"},
	"appeal":                       client.Appeal{Action: postID, Text: "it was a joke"},
	"moderate-reports":             social.NewBulkAction{Action: social.ActDismiss, Reports: []string{postID}},
	"add-moderation-note":          social.NewModerationNote{Text: "x"},
	"moderate":                     social.NewAction{Action: social.ActWarn},
	"create-announcement":          social.NewAnnouncement{Text: "Tea at five."},
	"replace-announcement":         social.NewAnnouncement{Text: "Tea at six."},
	"set-role":                     client.NewRole{Role: social.RoleAdmin},
	"change-settings":              social.SettingsPatch{},
	"add-filter":                   social.NewFilter{Phrase: "spam", Action: social.FilterHold},
	"set-domain-rule":              social.NewDomainRule{Action: social.DomainSuspend},
	"add-relay":                    social.NewRelay{URL: "https://relay.example/actor"},
	"subscribe-to-blocklist":       social.NewBlocklistSubscription{URL: "https://lists.example/blocks.csv"},
	"set-blocklist-mode":           social.BlocklistMode{},
	"apply-blocklist":              social.BlocklistApproval{Token: "0a1b"},
	"change-ring":                  client.RingPatch{Copies: 3},
	"restore-lost":                 client.LostRestore{Step: "begin"},
	"restore-account":              social.AccountRestore{Step: social.RestoreFinish, Account: postID},
	"release-overdue":              social.OverdueQuery{},
	"change-cluster-settings":      client.ClusterSettingsPatch{Values: map[string]string{}},
	"send-test-email":              client.TestEmail{To: "a@example.org"},
	"create-join-token":            client.NewJoinToken{},
	"rotate-secret":                client.NewSecret{Secret: strings.Repeat("ab", 32)},
	"drop-overdue":                 social.OverdueQuery{},
	"set-aliases":                  social.Aliases{Aliases: []string{"@ada@example.org"}},
	"move":                         social.Move{To: "@ada@example.org", Password: "correct horse"},
	"remove-trend":                 social.Trend{Kind: social.TrendTag, Subject: "spam"},
	"invite":                       social.NewInvite{},
	"set-email":                    client.NewEmail{Proof: client.Proof{Password: "correct horse"}},
	"ask-for-reset":                client.LostPassword{Username: "alice"},
	"correct-email": social.AddressCorrection{
		Email: "a@example.org", Credentials: social.Credentials{Username: "alice", Password: "correct horse"},
	},
	"reset-password":        client.ResetPassword{New: "battery staple"},
	"enrol-two-factor":      client.Proof{Password: "correct horse"},
	"enable-two-factor":     client.Factor{Code: "123456"},
	"disable-two-factor":    client.Proof{Password: "correct horse"},
	"describe-community":    social.CommunityPatch{},
	"set-terms":             social.NewDocument{},
	"set-privacy-policy":    social.NewDocument{},
	"set-posting-defaults":  social.PostingDefaultsPatch{},
	"set-marker":            client.NewMarker{LastReadID: postID},
	"create-content-filter": social.NewContentFilter{Title: "spoilers", Contexts: []social.FilterContext{social.InHome}},
	"update-content-filter": social.ContentFilterPatch{},
	"update-emoji":          social.EmojiPatch{Hidden: new(true)},
	"describe-media":        client.MediaChange{Description: new("a cat")},
}

func TestEveryDocumentedRouteAnswersAsDocumented(t *testing.T) {
	t.Parallel()
	a, w := newAPI(t, limitPosts(100))
	operations := operationsOf(a)
	if len(operations) < 25 {
		t.Fatalf("only %d operations are documented", len(operations))
	}
	for _, op := range operations {
		var body []byte
		if op.RequestBody != nil {
			body, _ = json.Marshal(bodies[op.OperationID])
		}
		ref := aliceID
		w.refs = nil
		if op.OperationID == "set-marker" {
			ref = "home"
		} else if strings.Contains(op.path, "{rules}") {
			ref = "networks"
		}
		r := httptest.NewRequest(op.Method, target(op.path, ref)+"?key=k&partitions=1&partition=1&channels=public&url=x&q=x&username=x", bytes.NewReader(body))
		op.authorize(r)
		rec := httptest.NewRecorder()
		a.ServeHTTP(rec, r)
		if rec.Code != op.success() {
			t.Errorf("%s: status %d, want %d; body %s", op, rec.Code, op.success(), rec.Body)
		}
		checkSchema(t, a, op, rec)
		if n := strings.Count(op.path, "{"); n != count(op.Parameters, "path") {
			t.Errorf("%s: the path has %d parameters, the document %d", op, n, count(op.Parameters, "path"))
		} else if n > 0 && (len(w.refs) != n || w.refs[n-1] != ref) {
			t.Errorf("%s: the service was asked about %q", op, w.refs)
		}
		for name := range op.Responses[strconv.Itoa(rec.Code)].Headers {
			if rec.Header().Get(name) == "" {
				t.Errorf("%s: the documented header %s is missing", op, name)
			}
		}
	}
}

func TestPagedRepliesHaveItems(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	for _, op := range operationsOf(a) {
		if !slices.ContainsFunc(op.Parameters, func(p *huma.Param) bool { return p.Name == "cursor" }) {
			continue
		}
		r := httptest.NewRequest(op.Method, target(op.path, aliceID)+"?q=x&url=x", nil)
		op.authorize(r)
		rec := httptest.NewRecorder()
		a.ServeHTTP(rec, r)
		var list struct{ Items []json.RawMessage }
		if err := json.Unmarshal(rec.Body.Bytes(), &list); err != nil || list.Items == nil {
			t.Errorf("%s: %v, in %s", op, err, rec.Body)
		}
	}
}

func count(parameters []*huma.Param, in string) (n int) {
	for _, p := range parameters {
		if p.In == in {
			n++
		}
	}
	return n
}

// checkSchema checks a reply's body and content type against the document.
func checkSchema(t *testing.T, a *api, op documented, rec *httptest.ResponseRecorder) {
	t.Helper()
	reply := op.Responses[strconv.Itoa(rec.Code)]
	if reply == nil {
		t.Errorf("%s: status %d is not documented; body %s", op, rec.Code, rec.Body)
		return
	}
	contentType, _, _ := strings.Cut(rec.Header().Get("Content-Type"), ";")
	content := reply.Content[contentType]
	if content == nil {
		if len(reply.Content) > 0 || rec.Body.Len() > 0 {
			t.Errorf("%s: content type %q of status %d is not documented", op, contentType, rec.Code)
		}
		return
	}
	if content.Schema == nil {
		return
	}
	var values []any
	if contentType == eventStream {
		values = eventsIn(t, rec.Body.String())
		if op.path == changesPath { // the schema is that of a line
			for i, event := range values {
				values[i] = event.(map[string]any)["data"]
			}
		}
	} else {
		texts := []string{rec.Body.String()}
		if contentType == ndjson {
			texts = strings.Split(strings.TrimSpace(texts[0]), "\n")
		}
		for _, text := range texts {
			var value any
			if err := json.Unmarshal([]byte(text), &value); err != nil {
				t.Errorf("%s: body is not JSON: %v: %q", op, err, rec.Body)
				return
			}
			values = append(values, value)
		}
	}
	for _, value := range values {
		var faults huma.ValidateResult
		huma.Validate(a.spec().Components.Schemas, content.Schema, huma.NewPathBuffer([]byte{}, 0), huma.ModeReadFromServer, value, &faults)
		if len(faults.Errors) > 0 {
			t.Errorf("%s: %v in %s is not of its schema: %v", op, value, rec.Body, faults.Errors)
		}
	}
}

// eventsIn parses server-sent events into the form that they have on a WebSocket.
func eventsIn(t *testing.T, body string) (all []any) {
	t.Helper()
	for text := range strings.SplitSeq(strings.TrimSpace(body), "\n\n") {
		event := map[string]any{}
		for line := range strings.SplitSeq(text, "\n") {
			name, value, _ := strings.Cut(line, ": ")
			event[name] = value
		}
		var data map[string]any
		if err := json.Unmarshal([]byte(fmt.Sprint(event["data"])), &data); err != nil {
			t.Fatalf("%v in %q", err, text)
		}
		if event["event"] != "message" {
			delete(data, "channel")
		}
		event["data"] = data
		all = append(all, event)
	}
	return all
}

func TestNoInputCausesInternalErrorOrUndocumentedReply(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	random := rand.New(rand.NewPCG(1, 2))
	for _, op := range operationsOf(a) {
		for range 200 {
			r := randomRequest(random, op)
			rec := httptest.NewRecorder()
			a.ServeHTTP(rec, r)
			if rec.Code == http.StatusMovedPermanently || rec.Code == http.StatusTemporaryRedirect {
				continue // an empty path segment
			}
			if rec.Code >= 500 {
				t.Fatalf("%s %s: status %d: %s", r.Method, r.URL, rec.Code, rec.Body)
			}
			checkSchema(t, a, op, rec)
			if rec.Code >= 400 {
				problemOf(t, rec)
			}
		}
	}
}

var junk = []string{
	"", "0", "-1", "101", "99999999999999999999", "true", "@", "@alice", "%00", "%ff", "%", "%zz",
	"%F0%9F%8D%87", "..", "null", "{}", "'\"<", "one,two", strings.Repeat("x", 2000),
}

var junkJSON = []string{
	"", "{", "null", "[]", "1", `"x"`, "{}{}", "\xff", "{\"text\":\"\xff\"}", `{"text":1}`, `{"text":null}`, `{"text":""}`,
	`{"text":"ok","more":1}`, `{"username":"a b","password":"12345678"}`, `{"username":"a","password":"short"}`,
	`{"text":"ok","visibility":"nobody"}`, `{"TEXT":"ok"}`, `{"display_name":["x"]}`, strings.Repeat("[", 20000),
	`{"text":"` + strings.Repeat("x", MaxBody) + `"}`,
}

// randomRequest returns a request to an operation in which any part may be invalid.
func randomRequest(random *rand.Rand, op documented) *http.Request {
	pick := func(from []string) string { return from[random.IntN(len(from))] }
	segment := pick(junk)
	if strings.HasPrefix(segment, "%") && len(segment) < 3 || segment == "%zz" || segment == ".." || segment == "" || strings.ContainsAny(segment, "\"<") {
		segment = "%25" // such a URL does not reach a handler
	}
	cursor := pick([]string{pick(junk), ""}) // any junk is refused before the operation runs
	query := fmt.Sprintf("?limit=%s&cursor=%s&durability=%s&consistency=%s&digest=%s&key=%s",
		pick(junk), cursor, pick([]string{"", "all", "4"}), pick([]string{"", "quorum", "x"}), pick(junk), pick(junk))
	r := httptest.NewRequest(op.Method, "/", strings.NewReader(pick(junkJSON)))
	parsed := httptest.NewRequest(op.Method, target(op.path, segment), nil).URL
	parsed.RawQuery = query[1:]
	r.URL = parsed
	r.Header.Set("Content-Type", pick([]string{"application/json", "", "text/plain", "a/b+c;d+e", "application/json; charset=utf-8"}))
	r.Header.Set("Accept", pick([]string{"", "text/html", "*/*"}))
	r.Header.Set("Idempotency-Key", pick([]string{"", "k", strings.Repeat("k", 200)}))
	r.Header.Set(client.HeaderSession, pick([]string{"", "", "AQ", "nonsense", strings.Repeat("A", 5000)}))
	if random.IntN(4) > 0 {
		op.authorize(r)
	} else {
		r.Header.Set("Authorization", pick([]string{"", "Bearer", "Bearer x", "Basic YTpi"}))
	}
	return r
}

func TestOpenAPIDocumentStatesDomainLimits(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		of, field, tag string
		want           int
	}{
		{"SignUp", "Username", "maxLength", social.MaxUsername},
		{"SignUp", "Password", "minLength", social.MinPassword},
		{"SignUp", "Password", "maxLength", social.MaxPassword},
		{"SignUp", "DisplayName", "maxLength", social.MaxDisplayName},
		{"SignUp", "Bio", "maxLength", social.MaxBio},
		{"UserPatch", "Username", "maxLength", social.MaxUsername},
		{"UserPatch", "Avatar", "maxLength", social.MaxAvatar},
		{"NewPassword", "New", "minLength", social.MinPassword},
		{"NewPassword", "New", "maxLength", social.MaxPassword},
		{"UserPatch", "DisplayName", "maxLength", social.MaxDisplayName},
		{"UserPatch", "Bio", "maxLength", social.MaxBio},
		{"NewPost", "Text", "maxLength", social.MaxTextBytes},
		{"PostPatch", "Text", "maxLength", social.MaxTextBytes},
		{"NewMessage", "Channel", "maxLength", social.MaxChannel},
		{"NewMessage", "Message", "maxLength", social.MaxMessage},
		{"paging", "Limit", "maximum", social.MaxPage},
		{"paging", "Limit", "default", social.DefaultPage},
	} {
		types := map[string]reflect.Type{
			"SignUp": reflect.TypeFor[client.SignUp](), "UserPatch": reflect.TypeFor[client.UserPatch](), "NewPassword": reflect.TypeFor[client.NewPassword](),
			"NewPost": reflect.TypeFor[client.NewPost](), "PostPatch": reflect.TypeFor[client.PostPatch](), "NewMessage": reflect.TypeFor[client.NewMessage](),
			"paging": reflect.TypeFor[Paging](),
		}
		f, _ := types[c.of].FieldByName(c.field)
		if got := f.Tag.Get(c.tag); got != strconv.Itoa(c.want) {
			t.Errorf("%s.%s: %s is %s, the domain says %d", c.of, c.field, c.tag, got, c.want)
		}
	}
}
