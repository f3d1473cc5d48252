package concurrency_test

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"grapevine/node/front/gateway"
	"grapevine/node/front/mastodon"
)

// route is a route that writes.
type route struct {
	http.Handler                  // nil; the mux only finds routes
	pattern      string           // as for http.ServeMux
	takesKey     bool             // an Idempotency-Key; known only for /v1
	fields       map[string]field // of the body; known only for /v1
}

type routeTable struct {
	all []*route
	mux *http.ServeMux
}

// routes has the routes of both APIs whose method is not GET or HEAD.
var routes = sync.OnceValue(func() routeTable {
	table := routeTable{mux: http.NewServeMux()}
	for _, r := range slices.Concat(ownRoutes(), mastodonRoutes()) {
		if !strings.HasPrefix(r.pattern, "GET ") && !strings.HasPrefix(r.pattern, "HEAD ") {
			table.all = append(table.all, r)
			table.mux.Handle(r.pattern, r)
		}
	}
	return table
})

// of returns the route of a request, or nil.
func (t routeTable) of(request string) *route {
	_, method, path, _ := parse(request)
	handler, _ := t.mux.Handler(httptest.NewRequest(method, path, nil))
	r, _ := handler.(*route)
	return r
}

func ownRoutes() (all []*route) {
	var document struct {
		Paths map[string]map[string]struct {
			Parameters  []struct{ Name string }
			RequestBody struct {
				Content map[string]struct {
					Schema struct {
						Ref string `json:"$ref"`
					}
				}
			}
		}
		Components struct {
			Schemas map[string]struct{ Properties map[string]field }
		}
	}
	file, err := os.ReadFile("../../../node/httpapi/openapi.json")
	if err == nil {
		err = json.Unmarshal(file, &document)
	}
	if err != nil {
		panic(err)
	}
	for path, operations := range document.Paths {
		for method, op := range operations {
			body := strings.TrimPrefix(op.RequestBody.Content["application/json"].Schema.Ref, "#/components/schemas/")
			all = append(all, &route{
				pattern: strings.ToUpper(method) + " " + path, fields: document.Components.Schemas[body].Properties,
				takesKey: slices.Contains(op.Parameters, struct{ Name string }{"Idempotency-Key"}),
			})
		}
	}
	return all
}

// mastodonRoutes reads the front's route table, which only tests need to list.
func mastodonRoutes() (all []*route) {
	front := mastodon.New(mastodon.Config{Gateway: new(gateway.Gateway)})
	for _, r := range reflect.ValueOf(front).Elem().FieldByName("table").Seq2() {
		all = append(all, &route{pattern: r.Elem().FieldByName("pattern").String()})
	}
	return all
}

// field is the schema of a member of a body.
type field struct {
	Type any
	Enum []string
}

// otherThan returns a value, as JSON, that differs from the current one, or "" if it knows none.
func (f field) otherThan(current string) string {
	switch {
	case len(f.Enum) > 1:
		return strconv.Quote(f.Enum[(slices.Index(f.Enum, current)+1)%len(f.Enum)])
	case f.Type == "boolean":
		return strconv.FormatBool(current != "true")
	case f.Type == "integer":
		n, _ := strconv.Atoi(current)
		return strconv.Itoa(n + 1)
	case f.Type == "string":
		return `"changed"`
	}
	return ""
}

func TestEveryRouteThatWritesHasACaseOrAReason(t *testing.T) {
	t.Parallel()
	kinds := map[*route][]string{}
	note := func(request, kind string) {
		if r := routes().of(request); r != nil {
			kinds[r] = append(kinds[r], kind)
		} else {
			t.Errorf("%s has no route", request)
		}
	}
	for _, c := range slices.Concat(slices.Collect(maps.Values(specification))...) {
		for _, request := range c.raced() {
			note(request, reflect.TypeOf(c).Name())
		}
	}
	for _, requests := range exempt {
		for _, request := range requests.all() {
			note(request, "exempt")
		}
	}
	for _, r := range routes().all {
		has := func(kind string) bool { return slices.Contains(kinds[r], kind) }
		switch {
		case len(kinds[r]) == 0:
			t.Errorf("%s needs a case in specification, or a reason in exempt", r.pattern)
		case has("exempt") && len(kinds[r]) > 1:
			t.Errorf("%s is exempt, but listed again: %s", r.pattern, kinds[r])
		case has("exempt"):
		case strings.HasPrefix(r.pattern, "PATCH ") && !has("patch"):
			t.Errorf("%s needs a patch case", r.pattern)
		case r.takesKey && !has("repeat"):
			t.Errorf("%s takes an Idempotency-Key, and needs a repeat case", r.pattern)
		}
	}
}
