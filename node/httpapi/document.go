package httpapi

import (
	"encoding/json"
	"slices"
	"strings"
)

// document encodes the OpenAPI document. Huma's schemas describe what a node accepts. Reply schemas
// are relaxed here, because a later release may add members, and their lists are marked as never
// null.
func (a *api) document() ([]byte, error) {
	b, err := json.Marshal(a.spec())
	if err != nil {
		return nil, err
	}
	var doc map[string]any
	if err := json.Unmarshal(b, &doc); err != nil {
		return nil, err
	}
	schemas := doc["components"].(map[string]any)["schemas"].(map[string]any)
	visit(schemas, func(o map[string]any) {
		if _, ok := o["patternDescription"].(string); ok {
			delete(o, "patternDescription") // used for huma's errors; not an OpenAPI keyword
		}
	})
	seen := map[string]bool{}
	var open func(o map[string]any)
	open = func(o map[string]any) {
		if o["additionalProperties"] == false {
			delete(o, "additionalProperties")
		}
		if types, ok := o["type"].([]any); ok && slices.Contains(types, any("array")) {
			o["type"] = "array"
		}
		ref, _ := o["$ref"].(string)
		if name, ok := strings.CutPrefix(ref, schemaPrefix); ok && !seen[name] {
			seen[name] = true
			visit(schemas[name], open)
		}
	}
	visit(doc["paths"], func(o map[string]any) {
		if replies, ok := o["responses"]; ok {
			visit(replies, open)
		}
	})
	b, err = json.MarshalIndent(doc, "", "\t")
	return append(b, '\n'), err
}

// visit calls do for every object in a JSON value.
func visit(value any, do func(map[string]any)) {
	switch value := value.(type) {
	case []any:
		for _, v := range value {
			visit(v, do)
		}
	case map[string]any:
		do(value)
		for _, v := range value {
			visit(v, do)
		}
	}
}
