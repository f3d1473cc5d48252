package apitypes

import (
	"strconv"
	"strings"
	"time"

	"grapevine/services/social"
)

// Problem is an error reply: RFC 9457 with the offending field as an extension.
type Problem struct {
	Type     string         `json:"type" doc:"A machine-readable URI for the kind of problem." example:"urn:grapevine:problem:invalid"`
	Title    string         `json:"title" doc:"A human-readable name for the kind of problem." example:"Invalid input"`
	Status   int            `json:"status" doc:"The HTTP status." example:"422"`
	Detail   string         `json:"detail,omitempty" doc:"What went wrong in this case, and how to fix it."`
	Instance string         `json:"instance,omitempty" doc:"Identifies this occurrence in the node's log."`
	Field    string         `json:"field,omitempty" doc:"The JSON field, parameter or header that is invalid." example:"username"`
	Errors   []ProblemError `json:"errors,omitempty" nullable:"false" doc:"All errors found in the request."`

	Code   social.Code        `json:"code" doc:"Tells errors apart, and never changes. Later releases add codes: treat one that you do not know by its status."`
	Params social.ErrorParams `json:"params,omitzero" required:"false" doc:"Values from the detail, for wording the error yourself. The meaning of the code says which there are."`

	// RetryAfter is how long to wait before a retry, from the reply's header; 0 if it has
	// none.
	RetryAfter time.Duration `json:"-"`
}

// ProblemError is one error in a request.
type ProblemError struct {
	Location string `json:"location,omitempty" doc:"Where the error is: body.FIELD, query.NAME, path.NAME or header.NAME." example:"body.username"`
	Message  string `json:"message" doc:"What is wrong there."`
}

//go:generate go test -run TestTheCopiesOfTheErrorCodesAreCurrent -update .

// CodeGroup documents related error codes.
type CodeGroup struct {
	Name, About string
	Codes       []CodeMeaning
}

// CodeMeaning documents an error code.
type CodeMeaning struct {
	Code    social.Code
	Meaning string
}

// ProblemPrefix is the prefix of every problem's Type.
const ProblemPrefix = "urn:grapevine:problem:"

// Kind is the last part of Type: "invalid", "not-found", "unavailable"…
func (p *Problem) Kind() string { return strings.TrimPrefix(p.Type, ProblemPrefix) }

func (p *Problem) Error() string {
	var b strings.Builder
	b.WriteString(strconv.Itoa(p.Status) + " " + p.Title)
	if p.Field != "" {
		b.WriteString(": " + p.Field)
	}
	if p.Detail != "" {
		b.WriteString(": " + p.Detail)
	}
	return b.String()
}
