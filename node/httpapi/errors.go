package httpapi

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/validation"

	"grapevine/node/apitypes"
	"grapevine/node/front/gateway"
	"grapevine/services/social"
)

const problemJSON = "application/problem+json"

var errUnknownPath = social.Errorf(social.NotFound, "no such path; /openapi.json lists all paths").
	WithCode(social.CodeUnknownPath)

// problem is an error reply in the format of RFC 9457. Huma writes its status, headers and
// content type.
type problem struct {
	*apitypes.Problem
	*apitypes.Readiness // additional members for /readyz
	header              http.Header
}

var (
	_ huma.StatusError       = (*problem)(nil)
	_ huma.HeadersError      = (*problem)(nil)
	_ huma.ContentTypeFilter = (*problem)(nil)
)

func (p *problem) GetStatus() int            { return p.Status }
func (p *problem) GetHeaders() http.Header   { return p.header }
func (p *problem) ContentType(string) string { return problemJSON }

func newProblem(e *gateway.Error) *problem {
	return &problem{header: e.Header, Problem: &apitypes.Problem{
		Type: apitypes.ProblemPrefix + e.Name, Title: e.Title, Status: e.Status, Detail: e.Detail, Field: e.Field,
		Code: e.Code, Params: e.Params,
	}}
}

// asProblem returns the reply for any error.
func asProblem(x *gateway.Exchange, err error) *problem {
	if p, ok := errors.AsType[*problem](err); ok {
		return p
	}
	e := x.Classify(err)
	p := newProblem(e)
	if e.Class == gateway.Internal {
		p.Instance = "urn:grapevine:request:" + x.ID()
	}
	return p
}

// WriteError implements gateway.Front.
func (a *api) WriteError(x *gateway.Exchange, e *gateway.Error) {
	x.Header().Set("Content-Type", problemJSON)
	x.WriteHeader(e.Status)
	_ = encodeJSON(x, asProblem(x, e)) // fails only if the client went away
}

// transform converts huma's own errors into problems. It drops the invalid values, which
// huma echoes: they may contain a password.
func transform(_ huma.Context, _ string, v any) (any, error) {
	model, ok := v.(*huma.ErrorModel)
	if !ok {
		return v, nil
	}
	class := gateway.Internal
	for _, c := range []gateway.Class{gateway.BadRequest, gateway.BodyTimeout, gateway.TooLarge, gateway.NotJSON, gateway.Invalid} {
		if c.Status == model.Status {
			class = c
		}
	}
	p := newProblem(gateway.NewError(class, "", model.Detail))
	for _, e := range model.Errors {
		p.Errors = append(p.Errors, problemError(e))
	}
	if len(p.Errors) > 0 {
		p.Field = fieldOf(p.Errors[0].Location)
		p.Detail = p.Errors[0].Message
	}
	if class == gateway.Invalid {
		p.Code, p.Params.Limit = validationCode(p.Detail)
	}
	return p, nil
}

// validationCode returns the code for one of huma's messages, which are all that it says about a broken rule, and the
// limit of that rule, if the code has one.
func validationCode(message string) (_ social.Code, limit int) {
	matches := func(format string, value any) bool {
		_, err := fmt.Sscanf(message, format, value)
		return err == nil
	}
	switch {
	case matches(validation.MsgExpectedRequiredProperty, new(string)),
		matches("required %s parameter is missing", new(string)):
		return social.CodeRequired, 0
	case matches(validation.MsgExpectedMinLength, &limit):
		if limit == 1 {
			return social.CodeRequired, 0
		}
		return social.CodeTooShort, limit
	case matches(validation.MsgExpectedMaxLength, &limit):
		return social.CodeTooLong, limit
	case matches(validation.MsgExpectedMaxItems, &limit):
		return social.CodeTooManyItems, limit
	case message == validation.MsgUnexpectedProperty:
		return social.CodeUnknownField, 0
	}
	return social.CodeInvalid, 0
}

// The schema that lists the codes, and its member with their meanings, which client generators turn into comments.
const codeSchemaName, codeMeanings = "ErrorCode", "x-enum-descriptions"

func codeSchema() *huma.Schema {
	s := &huma.Schema{Type: huma.TypeString, Description: "The error codes of this release."}
	var meanings []string
	for _, group := range apitypes.CodeGroups() {
		for _, c := range group.Codes {
			s.Enum, meanings = append(s.Enum, string(c.Code)), append(meanings, c.Meaning)
		}
	}
	s.Extensions = map[string]any{codeMeanings: meanings}
	return s
}

// anyCode documents social.Code. It is not a closed list, or a generated client would fail on a later release's code.
type anyCode string

// Schema implements huma.SchemaProvider.
func (anyCode) Schema(huma.Registry) *huma.Schema {
	return &huma.Schema{AnyOf: []*huma.Schema{{Ref: schemaPrefix + codeSchemaName}, {Type: huma.TypeString}}}
}

// problemError converts one of huma's error details. It adds the name of a missing property to the
// location, since huma has it only in the message, and describes the time format without Go jargon.
func problemError(e *huma.ErrorDetail) apitypes.ProblemError {
	location := e.Location
	var missing string
	if n, _ := fmt.Sscanf(e.Message, validation.MsgExpectedRequiredProperty, &missing); n == 1 {
		location += "." + missing
	}
	message := e.Message
	if strings.HasPrefix(message, "invalid date/time") {
		message = "expected an RFC 3339 date and time, such as 2026-01-31T15:04:05Z"
	}
	return apitypes.ProblemError{Location: location, Message: message}
}

// fieldOf returns the name within a location: text for body.text.
func fieldOf(location string) string {
	_, field, _ := strings.Cut(location, ".")
	return field
}
