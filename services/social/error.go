package social

import (
	"cmp"
	"errors"
	"fmt"
	"time"
)

// Kind is the class of an error: what a caller can do about it.
type Kind uint8

const (
	Internal        Kind = iota // a bug or server fault; its text is only logged
	Invalid                     // the input is invalid; Field says where
	Unauthenticated             // no valid token
	Forbidden                   // the resource belongs to another account
	NotFound
	Conflict    // already taken, or conflicts with the current state
	TooLarge    // exceeds a size limit
	Overloaded  // try again later
	Unavailable // the owners of the data cannot be reached, or not in time
	NoSpace     // the node refuses writes because its disk is full
)

// Error is what services return for everything that a client can cause or correct. Any
// other error is Internal.
type Error struct {
	Kind   Kind
	Field  string // the JSON field or parameter at fault, if any
	Detail string // human-readable: what is wrong and how to fix it
	Err    error  // the cause, if any

	Code   Code // empty for the general code of Kind
	Params ErrorParams
}

// ErrorParams are the values in an error's text, for a program that words the error itself. The meaning of each Code
// says which it has.
type ErrorParams struct {
	Limit   int       `json:"limit,omitempty" doc:"The limit that the input breaks."`
	Reason  string    `json:"reason,omitempty" doc:"The reason that a moderator gave."`
	Until   time.Time `json:"until,omitzero" required:"false" doc:"When the moderator's action ends, if it does."`
	Email   string    `json:"email,omitempty" doc:"The address to which the account's email goes."`
	Passkey bool      `json:"passkey,omitempty" doc:"Whether the account has a passkey."`
}

func (e *Error) Error() string {
	if e.Field != "" {
		return e.Field + ": " + e.Detail
	}
	return e.Detail
}

func (e *Error) Unwrap() error { return e.Err }

// Errorf makes an Error of a kind without a field.
func Errorf(k Kind, format string, args ...any) *Error {
	return &Error{Kind: k, Detail: fmt.Sprintf(format, args...)}
}

// InvalidField makes an Invalid error about a field.
func InvalidField(field, format string, args ...any) *Error {
	return &Error{Kind: Invalid, Field: field, Detail: fmt.Sprintf(format, args...)}
}

// WithCode returns a copy of the error that has a specific code.
func (e *Error) WithCode(code Code) *Error {
	with := *e
	with.Code = code
	return &with
}

// With returns a copy of the error that has these params.
func (e *Error) With(params ErrorParams) *Error {
	with := *e
	with.Params = params
	return &with
}

// WithLimit is With for an error whose only param is a limit.
func (e *Error) WithLimit(limit int) *Error { return e.With(ErrorParams{Limit: limit}) }

var generalCodes = map[Kind]Code{
	Invalid: CodeInvalid, Unauthenticated: CodeUnauthenticated, Forbidden: CodeForbidden, NotFound: CodeNotFound,
	Conflict: CodeConflict, TooLarge: CodeTooLarge, Overloaded: CodeOverloaded, Unavailable: CodeUnavailable,
	NoSpace: CodeNoSpace,
}

// CodeOf returns the code of an error, or else the general one of its kind. It is CodeInternal for an Internal error.
func CodeOf(err error) Code {
	if e, ok := errors.AsType[*Error](err); ok && e.Kind != Internal {
		return cmp.Or(e.Code, generalCodes[e.Kind])
	}
	return CodeInternal
}

// KindOf returns the kind of an error, Internal when it is not an Error.
func KindOf(err error) Kind {
	var e *Error
	if errors.As(err, &e) {
		return e.Kind
	}
	return Internal
}

// ErrUpgrading refuses what nodes of the previous release would not respect.
var ErrUpgrading = Errorf(Unavailable,
	"this is available only after all nodes are upgraded and the upgrade is finalized").WithCode(CodeUpgradePending)

// ErrMembersOnly refuses a visitor without an account in a members-only community.
var ErrMembersOnly = Errorf(Unauthenticated, "this community is for members only; log in first").
	WithCode(CodeMembersOnly)
