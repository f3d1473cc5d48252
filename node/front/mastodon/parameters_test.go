package mastodon_test

import (
	"cmp"
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node/front/mastodon"
	"grapevine/testnet/testenv"
)

// A route that ignores a parameter cannot notice that its value is malformed. So this test gives each parameter of the
// schema a value that fits no type, and expects an error that names it. What the parameters do is tested by feature.
func TestEveryParameterOfTheSchemaIsReadOrRefused(t *testing.T) {
	t.Parallel()
	testenv.Data(t, schemaFile)
	ref := must(loadReference())
	ada := signUp(t, "ada")
	ids, required := validRequests(t, ada)
	excused := map[string]bool{}
	for template, methods := range ref.paths {
		if key := excuseFor(template); key != "" {
			excused[key] = true
			continue
		}
		path := placeholder.ReplaceAllStringFunc(template, func(string) string { return idFor(ids, template) })
		for method, operation := range methods.(object) {
			method = strings.ToUpper(method)
			route := method + " " + template
			for name, poison := range malformedParameters(ref, operation.(object)) {
				if mastodon.PatternOf(httptest.NewRequest(method, path, nil)) == "" {
					t.Errorf("%s is not served", route)
					break
				}
				body := object{}
				maps.Copy(body, required[route])
				maps.Copy(body, poison)
				got := ada.try(method, path, body)
				if root, _, _ := strings.Cut(name, "["); got.status != http.StatusUnprocessableEntity || !strings.HasPrefix(got.at("error"), root) {
					t.Errorf("%s ignores %s: %d %.100s", route, name, got.status, got.body)
				}
			}
		}
	}
	for key := range unreadParameters {
		if !excused[key] {
			t.Errorf("the schema has no %s", key)
		}
	}
}

// unreadParameters gives the reasons for the exceptions. A key is a path with all below it.
var unreadParameters = map[string]string{
	"/oauth/":                  "its errors have OAuth's form, and oauth_test.go covers its parameters",
	"/api/oembed":              "not served",
	"/api/v1/timelines/direct": "not served, as in Mastodon since 3.0",
	"/api/v1/collections":      "refused, or not served",
	"/api/v1/accounts/{account_id}/collections":    "not served",
	"/api/v1/accounts/{account_id}/in_collections": "not served",
	"/api/v1/statuses/{id}/translate":              "refused",
}

func excuseFor(template string) string {
	for key := range unreadParameters {
		if strings.HasPrefix(template, key) {
			return key
		}
	}
	return ""
}

var placeholder = regexp.MustCompile(`\{\w+\}`)

// idFor returns the id for the longest prefix of a path.
func idFor(ids map[string]string, template string) string {
	prefixes := slices.DeleteFunc(slices.Collect(maps.Keys(ids)), func(prefix string) bool { return !strings.HasPrefix(template, prefix) })
	return ids[slices.MaxFunc(prefixes, func(a, b string) int { return cmp.Compare(len(a), len(b)) })]
}

// validRequests makes one of everything. It returns the ids by the prefixes of their paths, and the
// parameters without which a route fails before it reads the others.
func validRequests(t *testing.T, ada *app) (ids map[string]string, required map[string]object) {
	t.Helper()
	bob := signUp(t, "bob")
	post := ada.post(statuses, object{"status": "which?", "poll": object{"options": []string{"tea", "coffee"}, "expires_in": 3600}}).at("id")
	filter := ada.post("/api/v2/filters", object{"title": "tea", "context": []string{"home"}, "keywords_attributes": []object{{"keyword": "tea"}}})
	ids = map[string]string{
		"":                           post,
		accounts:                     bob.id,
		"/api/v1/filters":            filter.at("keywords.0.id"),
		"/api/v2/filters":            filter.at("id"),
		"/api/v2/filters/keywords":   filter.at("keywords.0.id"),
		"/api/v1/lists":              ada.post("/api/v1/lists", object{"title": "friends"}).at("id"),
		"/api/v1/scheduled_statuses": ada.post(statuses, object{"status": "later", "scheduled_at": time.Now().Add(time.Hour)}).at("id"),
		"/api/v1/timelines/tag":      "tea",
	}
	ids["/api/v1/timelines/list"] = ids["/api/v1/lists"]
	bob.post(accounts+ada.id+"/follow", nil)
	followed := ada.await(inboxPath, "#", 1)
	ids[inboxPath], ids["/api/v2/notifications"] = followed.at("0.id"), followed.at("0.group_key")
	return ids, map[string]object{"POST /api/v1/filters": {"phrase": "tea"}, "GET /api/v1/accounts/search": {"q": "bob"}}
}

// malformedParameters returns a request for each parameter of an operation, in which that one is malformed.
func malformedParameters(ref *reference, operation object) map[string]object {
	all := map[string]object{}
	parameters, _ := operation["parameters"].([]any)
	for _, p := range parameters {
		if name := p.(object)["name"].(string); p.(object)["in"] == "query" {
			all[name] = object{strings.TrimSuffix(name, "[]"): malformedValue}
		}
	}
	body, _ := operation["requestBody"].(object)
	content, _ := body["content"].(object)
	for _, form := range content {
		for name, value := range ref.malformedMembers(form.(object)["schema"].(object)) {
			all[name] = value.(object)
		}
	}
	return all
}

// malformedValue is not a scalar, an object, or a list of either.
var malformedValue = []any{[]any{object{}}}

// malformedMembers returns a value of a schema for each member at any depth, in which that one is malformed.
func (r *reference) malformedMembers(schema object) map[string]any {
	if pointer, ok := schema["$ref"].(string); ok {
		schema = r.schemas[pointer[strings.LastIndex(pointer, "/")+1:]].(object)
	}
	all := map[string]any{}
	for _, key := range []string{"anyOf", "allOf"} {
		parts, _ := schema[key].([]any)
		for _, part := range parts {
			maps.Copy(all, r.malformedMembers(part.(object)))
		}
	}
	if items, ok := schema["items"].(object); ok {
		for name, item := range r.malformedMembers(items) {
			all[name] = []any{item}
		}
	}
	members, _ := schema["properties"].(object)
	for name, member := range members {
		name = strings.TrimSuffix(name, "[]")
		all[name] = object{name: malformedValue}
		for inner, value := range r.malformedMembers(member.(object)) {
			all[name+"["+inner+"]"] = object{name: value}
		}
	}
	return all
}
