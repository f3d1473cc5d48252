package recordings

import (
	"bufio"
	"encoding/binary"
	"math"
)

func isMP4(kind string) bool {
	return kind == "video/mp4" || kind == "video/quicktime" || kind == "audio/mp4"
}

// mp4 reads the boxes of MP4 and QuickTime. Those that describe the film become free space of the
// same length, since other boxes say where in the file the pictures and the sound lie.
func mp4(r *bufio.Reader) (part, error) {
	b, err := peek(r, 40)
	if err != nil {
		return part{}, err
	}
	if len(b) < 8 {
		return rest, nil
	}
	size, header := int64(binary.BigEndian.Uint32(b)), 8
	switch {
	case size == 0: // up to the end
		size = math.MaxInt64
	case size == 1 && len(b) >= 16:
		size, header = int64(binary.BigEndian.Uint64(b[8:])), 16
	}
	if size < int64(header) {
		return rest, nil
	}
	head := append([]byte(nil), b[:header]...)
	switch string(b[4:8]) {
	case "moov", "trak", "mdia": // what they contain comes next
		return part{head: head}, nil
	case "udta", "meta", "uuid":
		copy(head[4:], "free")
		return part{head: head, blank: size - int64(header)}, nil
	case "mvhd", "tkhd", "mdhd": // a version and flags, then when the film was made and changed
		times := 8
		if len(b) > header && b[header] == 1 {
			times = 16
		}
		if size < int64(header+4+times) || len(b) < header+4+times {
			return rest, nil
		}
		head = append(append(head, b[header:header+4]...), make([]byte, times)...)
		return part{head: head, keep: size - int64(len(head))}, nil
	}
	return part{keep: size}, nil
}
