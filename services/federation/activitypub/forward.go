package activitypub

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
)

// maxForwarded is the maximum size of an activity that is passed on whole, in bytes.
const maxForwarded = 48 << 10

// forwardedNames are the properties that an activity may have to be passed on whole.
var forwardedNames = []string{"@context", "id", "type", "actor", "object", "published", "updated", "to", "cc", "audience", "context", "signature", "proof"}

// Forwardable returns the form in which an activity is passed on to third servers. a is what Parse has made of document.
//
// Mastodon believes it only with its actor's signature in it, so it stays whole if possible. But the request is signed by
// someone else, and no reader may take that account for the actor. If that cannot be ruled out, the object is replaced by
// its ID, which other servers can fetch.
func Forwardable(document []byte, a *Object) json.RawMessage {
	var fields map[string]any
	decoder := json.NewDecoder(bytes.NewReader(document))
	decoder.UseNumber()
	if len(document) > maxForwarded || decoder.Decode(&fields) != nil || !isUnambiguous(fields, a) {
		fields = map[string]any{"@context": Context, "type": a.Type, "actor": a.Actor, "object": a.Object.Ref(), "to": []string{Public}}
		if a.ID != "" {
			fields["id"] = a.ID
		}
	}
	encoded, _ := json.Marshal(fields) // unlike the document, it has no name twice
	return encoded
}

// isUnambiguous reports whether an activity has the same actor for readers of plain JSON and of JSON-LD.
func isUnambiguous(fields map[string]any, a *Object) bool {
	for name := range fields {
		if !slices.Contains(forwardedNames, name) {
			return false
		}
	}
	contexts, isList := fields["@context"].([]any)
	if !isList && fields["@context"] != nil {
		contexts = []any{fields["@context"]}
	}
	return fields["actor"] == a.Actor && fields["type"] == a.Type && !slices.ContainsFunc(contexts, func(c any) bool { return mayRedefine(c, a.Type) })
}

// mayRedefine reports whether a JSON-LD context may give another meaning to the type or a property of an activity.
func mayRedefine(context any, kind string) bool {
	switch context := context.(type) {
	case string:
		return !slices.Contains([]string{
			Context, SecurityContext, "https://w3id.org/identity/v1", "https://w3id.org/security/data-integrity/v1", "https://w3id.org/security/data-integrity/v2",
		}, context)
	case map[string]any:
		for name := range context {
			if name == kind || slices.Contains(forwardedNames, name) || strings.HasPrefix(name, "@") && name != "@language" {
				return true
			}
		}
		return false
	}
	return true
}
