package httpapi

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/client"
	"grapevine/services/social"
)

// clientRoutesFile records the route of each method, because only a reader can tell that two are swapped.
const clientRoutesFile = "testdata/client-routes.txt"

var (
	// routesWithoutMethod are for browsers, code generators and process supervisors.
	routesWithoutMethod = []string{"GET /docs", "GET /healthz", "GET /openapi.json"}
	// methodsWithoutRoute read a backup, and pass its parts to other methods.
	methodsWithoutRoute = []string{"CheckSecret", "RestoreAccount", "RestoreAll", "RestoreAndCount", "RestoreLost"}
	// furtherMethods begin with the route of another method. They return another type, or go on to other requests.
	furtherMethods = []string{
		"SchedulePost", "SearchTags", "SearchUsers", "UsersByID",
		"BackUp", "EachPartition", "RestoreFiles", "Work",
	}
	// routeChoices are the values of a first argument that selects the route.
	routeChoices = map[string][]any{
		"Document":             {social.Terms, social.PrivacyPolicy},
		"SetDocument":          {social.Terms, social.PrivacyPolicy},
		"SetCommunityImage":    {social.CommunityPicture, social.CommunityLogo, social.CommunityIcon},
		"RemoveCommunityImage": {social.CommunityPicture, social.CommunityLogo, social.CommunityIcon},
		"LoadMedia":            {"/v1/media/x/original", "/v1/media/x/preview", "/v1/media/x/video"},
	}
)

func TestTheClientSpeaksEveryRoute(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, func(c *Config) { c.Faults = c.Cluster.(fakeCluster) })
	routes := map[string]*huma.Operation{} // nil for those that the document leaves out
	for route := range a.declared {
		if strings.Contains(route, " /v1/") {
			routes[route] = nil
		}
	}
	for _, op := range operationsOf(a) {
		routes[op.Method+" "+op.path] = op.Operation
	}
	unspoken := maps.Clone(routes)
	var spoken []string
	methodOf := map[string]string{} // by route
	for method := range reflect.TypeFor[*client.Client]().Methods() {
		if takesContext := method.Type.NumIn() > 1 && method.Type.In(1) == contextType; !takesContext {
			continue
		}
		requests := requestsOf(t, method)
		if isListed := slices.Contains(methodsWithoutRoute, method.Name); isListed != (len(requests) == 0) {
			t.Errorf("%s sends %d requests; in methodsWithoutRoute: %t", method.Name, len(requests), isListed)
		}
		for _, r := range requests {
			_, route := a.mux.Handler(r)
			if op, isRoute := routes[route]; !isRoute {
				t.Errorf("%s sends %s %s, which is no route", method.Name, r.Method, r.URL.Path)
			} else if op != nil {
				for _, wrong := range slices.Concat(wrongParameters(op, r), wrongMembers(a, op, r)) {
					t.Errorf("%s sends %s %s", method.Name, route, wrong)
				}
			}
			if !slices.Contains(furtherMethods, method.Name) {
				if twin := methodOf[route]; twin != "" {
					t.Errorf("%s and %s both send %s; give one method an option instead", twin, method.Name, route)
				}
				methodOf[route] = method.Name
			}
			delete(unspoken, route)
			spoken = append(spoken, fmt.Sprintln(method.Name, route))
		}
	}
	if left := slices.Sorted(maps.Keys(unspoken)); !slices.Equal(left, routesWithoutMethod) {
		t.Errorf("node/client has no method for %q, want that only for %q", left, routesWithoutMethod)
	}
	compareClientRoutes(t, spoken)
}

func compareClientRoutes(t *testing.T, spoken []string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(clientRoutesFile, []byte(strings.Join(spoken, "")), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	file, err := os.ReadFile(clientRoutesFile)
	if err != nil {
		t.Fatal(err)
	}
	recorded := slices.Collect(strings.Lines(string(file)))
	for _, line := range slices.Concat(spoken, recorded) {
		if isSent := slices.Contains(spoken, line); isSent != slices.Contains(recorded, line) {
			t.Errorf("%s: sent %t, but %s differs; if the client is right, run go generate ./node/httpapi",
				strings.TrimSpace(line), isSent, clientRoutesFile)
		}
	}
}

// wrongParameters compares the names in a request's query with those of its operation.
func wrongParameters(op *huma.Operation, r *http.Request) (wrong []string) {
	query := r.URL.Query()
	for _, p := range op.Parameters {
		if p.In != "query" {
			continue
		}
		if p.Required && !query.Has(p.Name) {
			wrong = append(wrong, "without the parameter "+p.Name)
		}
		query.Del(p.Name)
	}
	for name := range query {
		wrong = append(wrong, "with the unknown parameter "+name)
	}
	return wrong
}

// wrongMembers compares the names in a request's JSON body with those of its operation.
func wrongMembers(a *api, op *huma.Operation, r *http.Request) (wrong []string) {
	const mediaType = "application/json"
	sendsJSON := r.Header.Get("Content-Type") == mediaType
	takesJSON := op.RequestBody != nil && op.RequestBody.Content[mediaType] != nil
	switch {
	case sendsJSON && !takesJSON:
		return []string{"with JSON, which it does not take"}
	case takesJSON && op.RequestBody.Required && r.Body == nil:
		return []string{"without a body"}
	case !sendsJSON:
		return nil
	}
	var members map[string]json.RawMessage
	if err := json.NewDecoder(r.Body).Decode(&members); err != nil {
		return []string{"with a body that is no object: " + err.Error()}
	}
	schema := op.RequestBody.Content[mediaType].Schema
	if schema.Ref != "" {
		schema = a.spec().Components.Schemas.SchemaFromRef(schema.Ref)
	}
	for _, name := range schema.Required {
		if members[name] == nil {
			wrong = append(wrong, "without the member "+name)
		}
	}
	for name := range members {
		if schema.Properties[name] == nil {
			wrong = append(wrong, "with the unknown member "+name)
		}
	}
	return wrong
}

// refuser keeps requests and refuses them, so that each call ends after its first.
type refuser struct{ requests []*http.Request }

func (f *refuser) RoundTrip(r *http.Request) (*http.Response, error) {
	f.requests = append(f.requests, r)
	reply := httptest.NewRecorder()
	reply.WriteHeader(http.StatusForbidden)
	return reply.Result(), nil
}

// requestsOf calls a method of the client, once for each of its routeChoices, and returns what it sends.
func requestsOf(t *testing.T, method reflect.Method) []*http.Request {
	t.Helper()
	var node refuser
	c := client.New("http://node.invalid", client.WithHTTPClient(&http.Client{Transport: &node}))
	call, choices := method.Func.Call, routeChoices[method.Name]
	if method.Type.IsVariadic() {
		call = method.Func.CallSlice
	}
	for i := range max(len(choices), 1) {
		args := []reflect.Value{reflect.ValueOf(c)}
		for len(args) < method.Type.NumIn() {
			args = append(args, sampleOf(t, method.Type.In(len(args))))
		}
		if choices != nil {
			args[2] = reflect.ValueOf(choices[i])
		}
		if results := call(args); results[len(results)-1].IsNil() {
			t.Errorf("%s returns no error when it is refused", method.Name)
		}
	}
	return node.requests
}

var contextType = reflect.TypeFor[context.Context]()

// sampleOf returns a value whose parts are set, so that optional parameters and members are sent too.
func sampleOf(t *testing.T, of reflect.Type) reflect.Value {
	t.Helper()
	switch of {
	case contextType:
		return reflect.ValueOf(t.Context())
	case reflect.TypeFor[social.PageRequest](): // its other field is only for threads
		return reflect.ValueOf(social.PageRequest{Limit: 1, Cursor: "x"})
	case reflect.TypeFor[social.PostFilter](): // only some timelines take an author, a tag or an origin
		return reflect.ValueOf(social.PostFilter{Replies: new(false), NoDirect: true, Concise: true})
	case reflect.TypeFor[client.BackupOptions](): // its recipients must be real keys
		return reflect.ValueOf(client.BackupOptions{Unencrypted: true})
	case reflect.TypeFor[time.Time]():
		return reflect.ValueOf(madeAt)
	case reflect.TypeFor[json.RawMessage]():
		return reflect.ValueOf(json.RawMessage("1"))
	case reflect.TypeFor[social.Data]():
		return reflect.ValueOf(social.Data(`{"x":1}`))
	case reflect.TypeFor[io.Reader](), reflect.TypeFor[io.ReadSeeker]():
		return reflect.ValueOf(strings.NewReader("x"))
	case reflect.TypeFor[io.Writer]():
		file, err := os.Create(filepath.Join(t.TempDir(), "backup"))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { file.Close() })
		return reflect.ValueOf(file)
	}
	v := reflect.New(of).Elem()
	switch kind := of.Kind(); {
	case kind == reflect.String:
		v.SetString("x")
	case kind == reflect.Bool:
		v.SetBool(true)
	case v.CanInt():
		v.SetInt(1)
	case kind == reflect.Pointer:
		v.Set(reflect.New(of.Elem()))
	case kind == reflect.Slice:
		v.Set(reflect.Append(v, sampleOf(t, of.Elem())))
	case kind == reflect.Struct:
		for _, field := range v.Fields() {
			if field.CanSet() {
				field.Set(sampleOf(t, field.Type()))
			}
		}
	}
	return v
}
