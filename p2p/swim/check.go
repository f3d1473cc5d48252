package swim

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/hashicorp/go-msgpack/v2/codec"
)

// The kinds of memberlist's messages, from its net.go, that are passed on to it.
// Compression is off, and compressed messages are refused, because a small one could
// expand without limit.
const (
	kindPing         = 0
	kindIndirectPing = 1
	kindAck          = 2
	kindSuspect      = 3
	kindAlive        = 4
	kindDead         = 5
	kindPushPull     = 6
	kindCompound     = 7
	kindNack         = 11
	kindCRC          = 12
	kindError        = 13
	// kindIdentity is Grapevine's own identity query; see duplicate.go.
	kindIdentity = 200
	// kindAddress asks for the caller's address; see nat.go.
	kindAddress = 210
)

// minNodeState is less than the encoded size of any member in memberlist's state,
// including field names.
const minNodeState = 32

// maxNesting is the depth of a packet: a checksum, a compound, and its parts.
const maxNesting = 3

var errBadMessage = errors.New("swim: malformed message")

// checkPacket refuses packets that memberlist never sends. memberlist itself does not
// defend against malformed messages from holders of the key.
func checkPacket(b []byte) error { return checkNested(b, maxNesting) }

func checkNested(b []byte, depth int) error {
	if len(b) == 0 || depth == 0 {
		return errBadMessage
	}
	switch kind, rest := b[0], b[1:]; kind {
	case kindPing, kindIndirectPing, kindAck, kindNack, kindSuspect, kindAlive, kindDead:
		return nil
	case kindCRC:
		if len(rest) < 4 {
			return errBadMessage
		}
		return checkNested(rest[4:], depth-1)
	case kindCompound:
		return checkCompound(rest, depth-1)
	default:
		return fmt.Errorf("%w: kind %d in a packet", errBadMessage, kind)
	}
}

// checkCompound checks a compound message: a count, as many two-byte lengths, and the
// parts.
func checkCompound(b []byte, depth int) error {
	if len(b) < 1 || len(b) < 1+2*int(b[0]) {
		return errBadMessage
	}
	lengths, parts := b[1:1+2*int(b[0])], b[1+2*int(b[0]):]
	for ; len(lengths) > 0; lengths = lengths[2:] {
		n := int(binary.BigEndian.Uint16(lengths))
		if n > len(parts) {
			return errBadMessage
		}
		if err := checkNested(parts[:n], depth); err != nil {
			return err
		}
		parts = parts[n:]
	}
	return nil
}

// checkStream refuses stream messages that memberlist never sends.
func checkStream(b []byte) error {
	if len(b) == 0 {
		return errBadMessage
	}
	switch b[0] {
	case kindPing, kindAck, kindError:
		return nil
	case kindPushPull:
		return checkPushPull(b[1:])
	default:
		return fmt.Errorf("%w: kind %d in a stream", errBadMessage, b[0])
	}
}

// checkPushPull refuses a state that announces more members than it has bytes for,
// because memberlist allocates memory for the announced number.
func checkPushPull(b []byte) error {
	var header struct {
		Nodes        int
		UserStateLen int
		Join         bool
	}
	if err := codec.NewDecoderBytes(b, &codec.MsgpackHandle{}).Decode(&header); err != nil {
		return fmt.Errorf("%w: %w", errBadMessage, err)
	}
	if header.Nodes < 0 || header.Nodes > len(b)/minNodeState || header.UserStateLen != 0 {
		return fmt.Errorf("%w: %d members and %d bytes more in %d bytes", errBadMessage, header.Nodes, header.UserStateLen, len(b))
	}
	return nil
}
