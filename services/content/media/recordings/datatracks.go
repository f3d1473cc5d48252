package recordings

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
)

// Span is a range of a file.
type Span struct{ From, Size int64 }

// ErrUnclear is returned for a video that has data tracks, but no tables that locate them.
var ErrUnclear = errors.New("recordings: a track cannot be found")

// DataTracks returns the byte ranges of a video's tracks that are neither video nor audio. Cameras
// and drones record their route in such tracks, as data or as subtitles. It needs the whole file,
// since most cameras write the index at the end.
func DataTracks(kind string, r io.ReadSeeker) ([]Span, error) {
	if !isMP4(kind) {
		return nil, nil
	}
	f := trackFinder{source: open(r)}
	if err := f.read(box{to: f.size}, nil); f.err != nil || err != nil {
		return nil, cmp.Or(f.err, err)
	}
	if f.others && f.fragments {
		return nil, ErrUnclear
	}
	slices.SortFunc(f.dataTracks, func(a, b Span) int { return cmp.Compare(a.From, b.From) })
	return f.dataTracks, nil
}

// Blank returns the content of r with the given spans zeroed. The spans must be in order.
func Blank(r io.Reader, spans []Span) io.Reader {
	at := int64(0)
	return &cleaner{r: bufio.NewReaderSize(r, peekBytes), next: func(r *bufio.Reader) (part, error) {
		if _, err := r.Peek(1); err != nil {
			return part{}, err
		}
		for len(spans) > 0 && spans[0].From+spans[0].Size <= at {
			spans = spans[1:]
		}
		if len(spans) == 0 {
			return rest, nil
		}
		p := part{keep: max(0, spans[0].From-at)}
		p.blank = spans[0].From + spans[0].Size - at - p.keep
		at += p.keep + p.blank
		return p, nil
	}}
}

// parentBox maps each box on the path to the tracks to its parent.
var parentBox = map[string]string{
	"moof": "", "moov": "", "trak": "moov", "mdia": "trak", "hdlr": "mdia", "minf": "mdia", "stbl": "minf",
	"stsz": "stbl", "stsc": "stbl", "stco": "stbl", "co64": "stbl",
}

// trackFinder locates data tracks.
type trackFinder struct {
	*source
	fragments  bool
	others     bool // there are tracks other than video and audio
	dataTracks []Span
}

// read reads the children of a box. track holds the boxes of the current track, by name. An
// unreadable box has no tracks, here as in a browser.
func (f *trackFinder) read(in box, track map[string]box) error {
	for b := range f.boxes(in) {
		if parent, ok := parentBox[b.name]; !ok || parent != in.name {
			continue
		}
		var err error
		switch b.name {
		case "moof":
			f.fragments = true
		case "trak":
			track = map[string]box{}
			if err = f.read(b, track); err == nil {
				err = f.locate(track)
			}
		case "moov", "mdia", "minf", "stbl":
			err = f.read(b, track)
		default:
			track[b.name] = b
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// maxTable is the maximum size of a table in bytes: one sample per millisecond for an hour.
const maxTable = 16 << 20

// table returns the numbers in a table, after its version.
func (f *trackFinder) table(b box) ([]uint32, error) {
	if b.to-b.from > maxTable {
		return nil, fmt.Errorf("%w: its table %s has %d MiB", ErrUnclear, b.name, (b.to-b.from)>>20)
	}
	data := f.bytes(b.from, b.to-b.from)
	if len(data) < 8 {
		return nil, ErrUnclear
	}
	numbers := make([]uint32, len(data)/4-1)
	for i := range numbers {
		numbers[i] = binary.BigEndian.Uint32(data[4*i+4:])
	}
	return numbers, nil
}

// locate adds the spans of a track, unless it is video or audio. The spans are chunks of samples;
// separate tables give the number and sizes of the samples.
func (f *trackFinder) locate(track map[string]box) error {
	handler, err := f.table(track["hdlr"])
	if err != nil || len(handler) < 2 {
		return err
	}
	switch string(binary.BigEndian.AppendUint32(nil, handler[1])) {
	case "vide", "soun", "auxv":
		return nil
	}
	f.others = true
	offsets, wide := track["stco"], 1
	if _, ok := track["co64"]; ok {
		offsets, wide = track["co64"], 2
	}
	var tables [3][]uint32
	for i, b := range []box{offsets, track["stsc"], track["stsz"]} {
		if tables[i], err = f.table(b); err != nil {
			return err
		}
	}
	chunks, runs, sizes := tables[0][1:], tables[1][1:], tables[2]
	if len(sizes) < 2 {
		return ErrUnclear
	}
	equal, sizes := int64(sizes[0]), sizes[2:]
	samples := int64(0) // per chunk in the current run
	for n := 1; len(chunks) >= wide; n++ {
		from := int64(chunks[0])
		if wide == 2 {
			from = from<<32 | int64(chunks[1])
		}
		chunks = chunks[wide:]
		if len(runs) >= 3 && int64(runs[0]) <= int64(n) {
			samples, runs = int64(runs[1]), runs[3:]
		}
		size := equal * min(samples, math.MaxInt32)
		if equal == 0 {
			some := sizes[:min(samples, int64(len(sizes)))]
			sizes = sizes[len(some):]
			for _, s := range some {
				size += int64(s)
			}
		}
		if from >= 0 && from <= math.MaxInt64-size {
			f.dataTracks = append(f.dataTracks, Span{from, size})
		}
	}
	return nil
}
