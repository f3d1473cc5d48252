package wire

import (
	"errors"
	"fmt"

	"grapevine/p2p"
	"grapevine/store"
)

var (
	// ErrMalformed is returned for a message or a stored entry that cannot be decoded.
	ErrMalformed = errors.New("replica: malformed message")
	// ErrNotServing is a node's answer to a request for a partition that it does not own or has
	// not caught up with.
	ErrNotServing = errors.New("replica: the node does not serve this partition now")
	// ErrUnconfirmed is a coordinator's answer to a request that has written nothing, and relies on a write that
	// has no second copy.
	ErrUnconfirmed = errors.New("replica: an earlier write of these rows is on only one disk")
	// ErrTooMuch is returned for a batch of reads that does not fit into one message. The caller
	// then reads one partition at a time.
	ErrTooMuch = fmt.Errorf("%w: too much for one message", store.ErrUnavailable)
)

// codes lists the errors that keep their identity across nodes.
var codes = map[string]error{
	"conflict":    store.ErrConflict,
	"not-found":   store.ErrNotFound,
	"exists":      store.ErrExists,
	"too-large":   store.ErrTooLarge,
	"unavailable": store.ErrUnavailable,
	"overloaded":  store.ErrOverloaded,
	"no-space":    store.ErrNoSpace,
	"behind":      store.ErrBehind,
	"not-serving": ErrNotServing,
	"unconfirmed": ErrUnconfirmed,
	"closed":      store.ErrEngineClosed,
}

// ToRemote attaches a code to an error, from which FromRemote restores it.
func ToRemote(err error) error {
	if err == nil {
		return nil
	}
	for code, known := range codes {
		if errors.Is(err, known) {
			return &p2p.RemoteError{Code: code, Message: err.Error()}
		}
	}
	return err
}

// FromRemote returns the error that a peer passed to ToRemote, or else err itself.
func FromRemote(err error) error {
	var remote *p2p.RemoteError
	if errors.As(err, &remote) && codes[remote.Code] != nil {
		return codes[remote.Code]
	}
	return err
}
