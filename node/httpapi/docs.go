package httpapi

import (
	"bytes"
	"embed"
	"encoding/json"
	"fmt"
	"html/template"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
)

// docsFiles are the page that shows the OpenAPI document, and its assets. They are
// embedded, so that the page works offline.
//
//go:embed docs
var docsFiles embed.FS

// docsPolicy lets the page load its own style and script, and nothing else.
const docsPolicy = "default-src 'none'; style-src 'self'; script-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// essentials are the IDs of the operations with which the page begins: those that an app with its own users needs, in
// the order in which it needs them.
var essentials = []string{
	"create-application-key", "log-in-application-user",
	"renew-session", "log-out",
	"get-user", "list-users", "update-user",
	"follow", "unfollow", "list-followers", "list-following",
	"upload-media", "create-post", "get-post", "get-posts", "edit-post", "delete-post",
	"like-post", "unlike-post", "get-thread",
	"home-timeline", "list-user-posts", "list-notifications", "stream",
}

// docsRoutes registers the page that shows the OpenAPI document.
func (a *api) docsRoutes() {
	page := sync.OnceValues(a.renderDocs)
	a.plain(anyone.with(open), "/docs", "The API reference as a web page", "text/html",
		http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			html, err := page()
			if err != nil {
				panic(err) // the page is built from constant declarations
			}
			serveDocs(w, "text/html; charset=utf-8", html)
		}))
	for name, contentType := range map[string]string{"docs.css": "text/css; charset=utf-8", "docs.js": "text/javascript; charset=utf-8"} {
		content, err := docsFiles.ReadFile("docs/" + name)
		if err != nil {
			panic(err) // it is embedded
		}
		a.handle("GET /docs/"+name, anyone.with(open),
			func(w http.ResponseWriter, _ *http.Request) { serveDocs(w, contentType, content) })
	}
}

func serveDocs(w http.ResponseWriter, contentType string, content []byte) {
	w.Header().Set("Content-Type", contentType)
	w.Header().Set("Content-Security-Policy", docsPolicy)
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Write(content) //nolint:errcheck // the client went away
}

// renderDocs renders the page.
func (a *api) renderDocs() ([]byte, error) {
	t, err := template.New("docs.html").Funcs(template.FuncMap{"runs": runs}).ParseFS(docsFiles, "docs/docs.html")
	if err != nil {
		return nil, fmt.Errorf("docs: %w", err)
	}
	var b bytes.Buffer
	err = t.Execute(&b, docsOf(a.spec()))
	return b.Bytes(), err
}

// docs is the template data of the page. Find fields hold the text that the page's search
// matches.
type docs struct {
	Title       string
	Description []string // paragraphs
	Essentials  []docsOperation
	Groups      []docsGroup
	Schemas     []docsSchema
}

type docsGroup struct {
	Tag        string
	Operations []docsOperation
}

type docsOperation struct {
	ID, Method, Path, Summary, Access, Curl, Find string
	Description                                   []string // paragraphs
	Parameters                                    []docsField
	Body                                          []docsType
	Replies                                       []docsReply
}

type docsField struct {
	Name, In, Doc string
	Required      bool
	Type          []docsType
}

type docsReply struct {
	Status, Doc string
	Type        []docsType
}

type docsSchema struct {
	Name, Doc, Find string
	Type            []docsType
	Fields          []docsField
	Codes           []apitypes.CodeGroup
}

// docsRun is a part of a text, either code or prose.
type docsRun struct {
	Text string
	Code bool
}

// runs splits a text at its backquotes.
func runs(text string) (out []docsRun) {
	for i, part := range strings.Split(text, "`") {
		out = append(out, docsRun{part, i%2 == 1})
	}
	return out
}

// searchText joins and normalizes strings for the page's search.
func searchText(parts []string) string {
	return strings.ToLower(strings.ReplaceAll(strings.Join(parts, " "), "`", ""))
}

// docsOf groups the operations of a document by tag, and sorts each group by path.
func docsOf(spec *huma.OpenAPI) docs {
	d := docs{Title: spec.Info.Title, Description: strings.Split(spec.Info.Description, "\n\n")}
	groups, byID := map[string][]docsOperation{}, map[string]docsOperation{}
	for _, path := range slices.Sorted(maps.Keys(spec.Paths)) {
		item := spec.Paths[path]
		for _, op := range []*huma.Operation{item.Get, item.Post, item.Put, item.Patch, item.Delete} {
			if op != nil {
				byID[op.OperationID] = docsOperationOf(spec, op)
				groups[op.Tags[0]] = append(groups[op.Tags[0]], byID[op.OperationID])
			}
		}
	}
	for _, id := range essentials {
		d.Essentials = append(d.Essentials, byID[id])
	}
	for _, tag := range spec.Tags {
		d.Groups = append(d.Groups, docsGroup{tag.Name, groups[tag.Name]})
	}
	schemas := spec.Components.Schemas.Map()
	for _, name := range slices.Sorted(maps.Keys(schemas)) {
		d.Schemas = append(d.Schemas, docsSchemaOf(name, schemas[name]))
	}
	return d
}

func docsOperationOf(spec *huma.OpenAPI, op *huma.Operation) docsOperation {
	o := docsOperation{
		ID: op.OperationID, Method: op.Method, Path: op.Path, Summary: op.Summary,
		Access: docsAccess(op), Curl: docsCurl(spec, op),
	}
	if op.Description != "" {
		o.Description = strings.Split(op.Description, "\n\n")
	}
	for _, p := range op.Parameters {
		if name, ok := strings.CutPrefix(p.Ref, "#/components/parameters/"); ok {
			p = spec.Components.Parameters[name]
		}
		f := docsField{Name: p.Name, In: p.In, Doc: p.Description, Required: p.Required, Type: docsTypes(p.Schema)}
		if f.Doc == "" && p.Schema != nil {
			f.Doc = p.Schema.Description
		}
		o.Parameters = append(o.Parameters, f)
	}
	if op.RequestBody != nil {
		o.Body = docsContent(op.RequestBody.Content)
	}
	for _, status := range slices.Sorted(maps.Keys(op.Responses)) {
		r := op.Responses[status]
		o.Replies = append(o.Replies, docsReply{status, r.Description, docsContent(r.Content)})
	}
	o.Find = searchText(append([]string{o.ID, o.Method, o.Path, o.Summary, strings.Join(op.Tags, " ")}, o.Description...))
	return o
}

func docsAccess(op *huma.Operation) string {
	for _, need := range op.Security {
		switch {
		case len(need) == 0 && len(op.Security) == 1:
			return "Anyone."
		case len(need) == 0:
			return "Public. With a token, the response includes what that account can see."
		case need["operator"] != nil:
			return "Requires the operator token."
		case need["account"] != nil:
			return "Requires an account's token."
		case need["application"] != nil:
			return "Requires an application key."
		}
	}
	panic("who may call " + op.OperationID + " is not declared")
}

func docsContent(content map[string]*huma.MediaType) (types []docsType) {
	for _, name := range slices.Sorted(maps.Keys(content)) {
		if content[name].Schema == nil {
			types = append(types, docsType{Before: name})
		} else {
			types = append(types, docsTypes(content[name].Schema)...)
		}
	}
	return types
}

func docsSchemaOf(name string, s *huma.Schema) docsSchema {
	out := docsSchema{Name: name, Doc: s.Description, Type: docsTypes(s)}
	find := []string{name, s.Description}
	for _, field := range slices.Sorted(maps.Keys(s.Properties)) {
		p := s.Properties[field]
		out.Fields = append(out.Fields, docsField{
			Name: field, Doc: p.Description, Required: slices.Contains(s.Required, field), Type: docsTypes(p),
		})
		find = append(find, field, p.Description)
	}
	if name == codeSchemaName {
		out.Codes, find = apitypes.CodeGroups(), append(find, docsBounds(s))
	}
	out.Find = searchText(find)
	return out
}

// docsType describes a type in words: with a reference to a schema, or bounds, or both.
type docsType struct{ Before, Ref, Bounds string }

// docsTypes returns the alternatives that a schema allows.
func docsTypes(s *huma.Schema) (types []docsType) {
	if s == nil {
		return nil
	}
	for _, alternative := range slices.Concat(s.AnyOf, s.OneOf) {
		types = append(types, docsTypes(alternative)...)
	}
	if types != nil {
		return types
	}
	if name, ok := strings.CutPrefix(s.Ref, schemaPrefix); ok {
		return []docsType{{Ref: name}}
	}
	if s.Type == huma.TypeArray {
		types = docsTypes(s.Items)
		for i := range types {
			types[i].Before = "list of " + types[i].Before
		}
		return types
	}
	return []docsType{{Before: s.Type, Bounds: docsBounds(s)}}
}

func docsBounds(s *huma.Schema) string {
	var bounds []string
	add := func(format string, v ...any) { bounds = append(bounds, fmt.Sprintf(format, v...)) }
	if s.Format != "" {
		add("%s", s.Format)
	}
	if len(s.Enum) > 0 {
		add("%s", strings.Join(strings.Fields(strings.Trim(fmt.Sprint(s.Enum), "[]")), " or "))
	}
	if s.MinLength != nil {
		add("at least %d characters", *s.MinLength)
	}
	if s.MaxLength != nil {
		add("at most %d characters", *s.MaxLength)
	}
	if s.Minimum != nil {
		add("from %s", strconv.FormatFloat(*s.Minimum, 'g', -1, 64))
	}
	if s.Maximum != nil {
		add("to %s", strconv.FormatFloat(*s.Maximum, 'g', -1, 64))
	}
	if s.Default != nil {
		add("default %v", s.Default)
	}
	return strings.Join(bounds, ", ")
}

// docsCurl returns a curl command that calls an operation.
func docsCurl(spec *huma.OpenAPI, op *huma.Operation) string {
	command := "curl"
	if op.Method != http.MethodGet {
		command += " -X " + op.Method
	}
	var query []string
	for _, p := range op.Parameters {
		if p.In == "query" && p.Required {
			query = append(query, p.Name+"="+strings.ToUpper(p.Name))
		}
	}
	path := op.Path
	if len(query) > 0 {
		path += "?" + strings.Join(query, "&")
	}
	command += fmt.Sprintf(" \"$NODE%s\"", path)
	if len(op.Security) > 0 && len(op.Security[0]) > 0 {
		command += ` -H "Authorization: Bearer $TOKEN"`
	}
	if op.RequestBody == nil {
		return command
	}
	if content := op.RequestBody.Content["application/json"]; content != nil {
		// An example consists of JSON types only, so this cannot fail.
		body, _ := json.Marshal(exampleOf(spec, content.Schema, 0))
		return command + " -H 'Content-Type: application/json' -d '" + strings.ReplaceAll(string(body), "'", `'\''`) + "'"
	}
	return command + " -H 'Content-Type: " + slices.Min(slices.Collect(maps.Keys(op.RequestBody.Content))) + "' --data-binary @FILE"
}

// maxExample is the maximum nesting depth of an example.
const maxExample = 4

// exampleOf returns an example of a schema, with its required properties, or with all if
// none is required.
func exampleOf(spec *huma.OpenAPI, s *huma.Schema, depth int) any {
	if s != nil && s.Ref != "" {
		s = spec.Components.Schemas.SchemaFromRef(s.Ref)
	}
	switch {
	case s == nil || depth > maxExample:
		return nil
	case len(s.Examples) > 0:
		return s.Examples[0]
	case len(s.Enum) > 0:
		return s.Enum[0]
	case s.Default != nil:
		return s.Default
	}
	switch s.Type {
	case huma.TypeObject:
		fields := map[string]any{}
		for name, p := range s.Properties {
			if len(s.Required) == 0 || slices.Contains(s.Required, name) {
				fields[name] = exampleOf(spec, p, depth+1)
			}
		}
		return fields
	case huma.TypeArray:
		return []any{exampleOf(spec, s.Items, depth+1)}
	case huma.TypeInteger, huma.TypeNumber:
		return 1
	case huma.TypeBoolean:
		return true
	}
	return "…"
}
