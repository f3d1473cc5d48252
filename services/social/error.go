package social

import (
	"errors"
	"fmt"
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

// KindOf returns the kind of an error, Internal when it is not an Error.
func KindOf(err error) Kind {
	var e *Error
	if errors.As(err, &e) {
		return e.Kind
	}
	return Internal
}

// ErrUpgrading refuses what nodes of the previous release would not respect.
var ErrUpgrading = Errorf(Unavailable, "this is available only after all nodes are upgraded and the upgrade is finalized")

// ErrMembersOnly refuses a visitor without an account in a members-only community.
var ErrMembersOnly = Errorf(Unauthenticated, "this community is for members only; log in first")
