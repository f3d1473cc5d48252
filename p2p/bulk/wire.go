package bulk

import (
	"encoding/binary"
	"errors"

	"grapevine/p2p"
)

// A paced protocol travels as two others, whose names have these suffixes.
const (
	callSuffix = "/call/7" // the envelope of a request -> the envelope of its reply
	partSuffix = "/part/7" // a part of a request or reply -> nothing, at once
)

// codeBroken is the code of a call whose request or reply has not arrived whole.
const codeBroken = "bulk-broken"

func broken(err error) error { return &p2p.RemoteError{Code: codeBroken, Message: err.Error()} }

var errMalformed = errors.New("bulk: malformed message")

// transferID identifies a request, or with replyBit its reply. The caller draws it at random.
type transferID uint64

const replyBit transferID = 1

// envelope is a request or reply, or says that it comes in parts.
type envelope struct {
	id        transferID
	isInParts bool
	payload   []byte
}

// envelopeHeader: the ID (8 bytes), and 1 if the payload comes in parts (1 byte).
const envelopeHeader = 9

func encodeEnvelope(id transferID, payload []byte) []byte {
	b := binary.BigEndian.AppendUint64(nil, uint64(id))
	if len(payload) > maxInline {
		return append(b, 1)
	}
	return append(append(b, 0), payload...)
}

func decodeEnvelope(b []byte) (envelope, error) {
	if len(b) < envelopeHeader || b[8] > 1 {
		return envelope{}, errMalformed
	}
	return envelope{transferID(binary.BigEndian.Uint64(b)), b[8] == 1, b[envelopeHeader:]}, nil
}

// part is some bytes of a request or reply.
type part struct {
	id            transferID
	total, offset int // the size of the whole, and where data begins in it
	data          []byte
}

// partHeader: the ID (8 bytes), the total (4) and the offset (4).
const partHeader = 16

func (p part) encode() []byte {
	b := make([]byte, 0, partHeader+len(p.data))
	b = binary.BigEndian.AppendUint64(b, uint64(p.id))
	b = binary.BigEndian.AppendUint32(b, uint32(p.total))
	b = binary.BigEndian.AppendUint32(b, uint32(p.offset))
	return append(b, p.data...)
}

func decodePart(b []byte) (part, error) {
	if len(b) <= partHeader {
		return part{}, errMalformed
	}
	total, offset, data := binary.BigEndian.Uint32(b[8:]), binary.BigEndian.Uint32(b[12:]), b[partHeader:]
	if total > p2p.MaxMessage || offset > total || len(data) > int(total-offset) {
		return part{}, errMalformed
	}
	return part{transferID(binary.BigEndian.Uint64(b)), int(total), int(offset), data}, nil
}
