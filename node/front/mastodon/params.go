package mastodon

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"mime"
	"mime/multipart"
	"net/url"
	"strings"
	"unicode/utf8"

	"grapevine/node/front/gateway"
	"grapevine/services/social"
)

// params are the parameters of a request, however they were sent, in the shape of decoded
// JSON: values are nil, strings, booleans, json.Numbers, []any and *nested.
type params = map[string]any

// nested is an object within the parameters. It may stand for a list, so the order of its members matters.
type nested struct {
	members params
	keys    []string // in the order in which they were first sent
}

func (n *nested) set(key string, value any) {
	if _, ok := n.members[key]; !ok {
		n.keys = append(n.keys, key)
	}
	n.members[key] = value
}

// Limits of a query or form.
const (
	maxParams  = 1000
	maxNesting = 8
)

// parseParams merges the parameters of a query and a body, which takes precedence. Apps omit the
// content type or get it wrong, so a body that begins like a JSON object is parsed as one.
func parseParams(query, contentType string, body []byte) (params, error) {
	all := params{}
	if err := parseForm(all, query); err != nil {
		return nil, err
	}
	trimmed := bytes.TrimSpace(body)
	if len(trimmed) == 0 || string(trimmed) == "null" {
		return all, nil
	}
	var err error
	inBody := params{}
	switch kind, options, _ := mime.ParseMediaType(contentType); {
	case kind == "multipart/form-data":
		err = parseMultipart(inBody, multipart.NewReader(bytes.NewReader(body), options["boundary"]), nil)
	case kind == "application/json" || trimmed[0] == '{':
		err = parseJSON(inBody, trimmed)
	default:
		err = parseForm(inBody, string(body))
	}
	maps.Copy(all, inBody)
	return all, err
}

func malformed(detail string) error { return gateway.NewError(gateway.BadRequest, "", detail) }

func parseJSON(into params, body []byte) error {
	d := json.NewDecoder(bytes.NewReader(body))
	d.UseNumber()
	if !utf8.Valid(body) || body[0] != '{' || !json.Valid(body) {
		return malformed("the body must be one JSON object in UTF-8, or a form")
	}
	if object, ok := readJSON(d).(*nested); ok {
		maps.Copy(into, object.members)
	}
	return nil
}

// readJSON reads the next value of a valid document.
func readJSON(d *json.Decoder) any {
	token, _ := d.Token()
	switch token {
	case json.Delim('{'):
		object := &nested{members: params{}}
		for d.More() {
			key, _ := readJSON(d).(string)
			object.set(key, readJSON(d))
		}
		_, _ = d.Token()
		return object
	case json.Delim('['):
		list := []any{}
		for d.More() {
			list = append(list, readJSON(d))
		}
		_, _ = d.Token()
		return list
	}
	return token
}

// parseForm does not use url.ParseQuery, which loses the order that a[][b] depends on.
func parseForm(into params, form string) error {
	if strings.Count(form, "&") >= maxParams {
		return malformed("there are too many parameters")
	}
	for pair := range strings.SplitSeq(form, "&") {
		name, value, _ := strings.Cut(pair, "=")
		name, badName := url.QueryUnescape(name)
		value, badValue := url.QueryUnescape(value)
		if badName != nil || badValue != nil {
			return malformed("a parameter has an invalid escape; write % as %25")
		}
		if err := addParam(into, name, value); err != nil {
			return err
		}
	}
	return nil
}

// parseMultipart reads a form. It offers each part to take, which may be nil, and adds those that
// were not taken to the parameters.
func parseMultipart(into params, form *multipart.Reader, take func(*multipart.Part) (bool, error)) error {
	left := int64(maxBody)
	for range maxParams {
		part, err := form.NextPart()
		if err == io.EOF { //nolint:errorlint // a wrapped EOF means that the form is cut short
			return nil
		}
		if err != nil {
			return malformed("the form cannot be read: " + err.Error())
		}
		if take != nil {
			taken, err := take(part)
			if errors.Is(err, io.ErrUnexpectedEOF) {
				return malformed("the file is truncated; send the whole form, including its final boundary")
			} else if err != nil {
				return err
			} else if taken {
				continue
			}
		}
		value, err := io.ReadAll(io.LimitReader(part, left+1))
		if left -= int64(len(value)); err != nil || left < 0 {
			return malformed("the fields of the form are too long or incomplete")
		}
		if err := addParam(into, part.FormName(), string(value)); err != nil {
			return err
		}
	}
	return malformed("there are too many parameters")
}

// addParam adds a value under a name such as a, a[], a[b][0][c] or a[][b].
func addParam(into params, name, value string) error {
	if name == "" {
		return nil
	}
	keys := strings.Split(strings.ReplaceAll(name, "]", ""), "[")
	if len(keys) > maxNesting {
		return malformed("a parameter is nested too deeply")
	}
	if !utf8.ValidString(value) {
		return social.InvalidField(name, "must be valid UTF-8")
	}
	into[keys[0]] = insert(into[keys[0]], keys[1:], value)
	return nil
}

// insert returns a tree with a value added below keys. A repeated name makes a list. As in Rails,
// a[][b] starts a new object if the last one already has the member b.
func insert(tree any, keys []string, value string) any {
	if len(keys) == 0 && tree == nil {
		return value
	}
	if len(keys) > 0 && keys[0] != "" {
		object, ok := tree.(*nested)
		if !ok {
			object = &nested{members: params{}}
		}
		object.set(keys[0], insert(object.members[keys[0]], keys[1:], value))
		return object
	}
	list, ok := tree.([]any)
	if !ok && tree != nil {
		list = []any{tree}
	}
	if len(keys) <= 1 {
		return append(list, value)
	}
	if n := len(list); n > 0 {
		if last, ok := list[n-1].(*nested); ok && last.members[keys[1]] == nil {
			insert(last, keys[1:], value)
			return list
		}
	}
	return append(list, insert(nil, keys[1:], value))
}
