package mastodon_test

import (
	"bytes"
	"errors"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"grapevine/testnet/testenv"
)

// schemaFile is an OpenAPI document of Mastodon's API. It is stored outside the repository, and may
// be absent.
const schemaFile = "mastodon-api/schema.json"

type reference struct {
	sync.Mutex
	compiler       *jsonschema.Compiler
	paths, schemas object
}

// loadReference returns nil without the tag full, or if there is no document.
var loadReference = sync.OnceValues(func() (*reference, error) {
	if !testenv.Full() {
		return nil, nil
	}
	file, err := os.ReadFile(testenv.DataPath(schemaFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	// Its alternatives overlap: every Quote is also a ShallowQuote.
	document, err := jsonschema.UnmarshalJSON(bytes.NewReader(bytes.ReplaceAll(file, []byte(`"oneOf"`), []byte(`"anyOf"`))))
	if err != nil {
		return nil, err
	}
	r := &reference{compiler: jsonschema.NewCompiler(), paths: document.(object)["paths"].(object)}
	// Where the document and the apps disagree, the apps are right. It also lacks a route that they call.
	r.schemas = document.(object)["components"].(object)["schemas"].(object)
	r.schemas["WebPushSubscription"].(object)["properties"].(object)["id"] = object{"type": "integer"}
	policy := object{"application/json": object{"schema": object{"$ref": "#/components/schemas/V1NotificationPolicy"}}}
	r.paths["/api/v1/notifications/policy"] = object{"get": object{"responses": object{"200": object{"content": policy}}}}
	r.compiler.AssertFormat()
	return r, r.compiler.AddResource("urn:mastodon", document)
})

// The other tests pass each reply to checkSchema, which can check little without the document.
// This test then reports a skip, so that the gap is visible.
func TestRepliesAreCheckedAgainstMastodonsSchema(t *testing.T) {
	t.Parallel()
	testenv.Data(t, schemaFile)
	recorder := &errorRecorder{TB: t}
	request := httptest.NewRequest("GET", "/api/v1/statuses/1", nil)
	checkSchema(recorder, request, reply{status: http.StatusOK, body: []byte(`{"id":1}`)})
	if !recorder.failed {
		t.Error("a status with nothing but a numeric id passes the check")
	}
}

// errorRecorder records a failure instead of failing the test.
type errorRecorder struct {
	testing.TB
	failed bool
}

func (r *errorRecorder) Errorf(string, ...any) { r.failed = true }

// checkSchema checks that an error has Mastodon's form, and that any other reply matches the
// document, if that describes it.
func checkSchema(t testing.TB, r *http.Request, got reply) {
	t.Helper()
	if got.status >= 400 && strings.HasPrefix(r.URL.Path, "/api/") && !bytes.Contains(got.body, []byte(`"error":"`)) {
		t.Errorf("%s: the error is %s", got.asked, got.body)
	}
	ref, err := loadReference()
	if err != nil {
		t.Fatal(err)
	}
	if ref == nil || got.status >= 300 || r.Method == "GET" && r.URL.Path == "/api/v1/filters" { // a list, where the document has one filter
		return
	}
	ref.Lock()
	defer ref.Unlock()
	keys := []string{ref.template(r.URL.Path), strings.ToLower(r.Method), "responses", strconv.Itoa(got.status), "content", "application/json", "schema"}
	at, pointer := ref.paths, "urn:mastodon#/paths"
	for _, key := range keys {
		if at, _ = at[key].(object); at == nil {
			return
		}
		pointer += "/" + strings.NewReplacer("/", "~1", "{", "%7B", "}", "%7D").Replace(key)
	}
	body, err := jsonschema.UnmarshalJSON(bytes.NewReader(got.body))
	if err == nil {
		err = must(ref.compiler.Compile(pointer)).Validate(body)
	}
	if err != nil {
		t.Errorf("%s: %v\n%s", got.asked, err, got.body)
	}
}

// template returns the path of the document that matches a request's with the fewest parameters.
func (r *reference) template(path string) (best string) {
	segments := strings.Split(strings.TrimSuffix(path, "/"), "/")
	for template := range r.paths {
		parts := strings.Split(template, "/")
		matches := len(parts) == len(segments)
		for i := 0; matches && i < len(parts); i++ {
			matches = parts[i] == segments[i] || strings.HasPrefix(parts[i], "{")
		}
		if matches && (best == "" || strings.Count(template, "{") < strings.Count(best, "{")) {
			best = template
		}
	}
	return best
}
