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

// ErrUnclear is returned for a film that has such tracks, but does not say in tables where they lie.
var ErrUnclear = errors.New("recordings: a track cannot be found")

// DataTracks returns where a film has tracks that are neither pictures nor sound. Cameras and drones
// record their way in such tracks, as data or as subtitles. They are known only when the whole file
// is there, since most cameras write at its end where everything lies.
func DataTracks(kind string, r io.ReadSeeker) ([]Span, error) {
	if !isMP4(kind) {
		return nil, nil
	}
	f := film{source: open(r)}
	if err := f.read(box{to: f.size}, nil); f.err != nil || err != nil {
		return nil, cmp.Or(f.err, err)
	}
	if f.others && f.fragments {
		return nil, ErrUnclear
	}
	slices.SortFunc(f.dataTracks, func(a, b Span) int { return cmp.Compare(a.From, b.From) })
	return f.dataTracks, nil
}

// Blank returns what r has, with zeros in some spans, which are in order.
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

// within has the boxes that lead to the tracks, and the box that each is in.
var within = map[string]string{
	"moof": "", "moov": "", "trak": "moov", "mdia": "trak", "hdlr": "mdia", "minf": "mdia", "stbl": "minf",
	"stsz": "stbl", "stsc": "stbl", "stco": "stbl", "co64": "stbl",
}

// film finds tracks.
type film struct {
	*source
	fragments  bool
	others     bool // there are tracks besides pictures and sound
	dataTracks []Span
}

// read reads the boxes in another one. Track has those of the present track, by their names. What
// cannot be read has no tracks, neither here nor in a browser.
func (f *film) read(in box, track map[string]box) error {
	for b := range f.boxes(in) {
		if parent, ok := within[b.name]; !ok || parent != in.name {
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

// maxTable bounds the bytes of a table: a sample a millisecond for an hour.
const maxTable = 16 << 20

// table returns the numbers of a table, behind its version.
func (f *film) table(b box) ([]uint32, error) {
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

// locate adds where a track lies, unless it is pictures or sound: chunks of samples, whose numbers
// and sizes have tables of their own.
func (f *film) locate(track map[string]box) error {
	handler, err := f.table(track["hdlr"])
	if err != nil || len(handler) < 2 {
		return err
	}
	switch string(binary.BigEndian.AppendUint32(nil, handler[1])) {
	case "vide", "soun", "auxv":
		return nil
	}
	f.others = true
	places, wide := track["stco"], 1
	if _, ok := track["co64"]; ok {
		places, wide = track["co64"], 2
	}
	var tables [3][]uint32
	for i, b := range []box{places, track["stsc"], track["stsz"]} {
		if tables[i], err = f.table(b); err != nil {
			return err
		}
	}
	chunks, runs, sizes := tables[0][1:], tables[1][1:], tables[2]
	if len(sizes) < 2 {
		return ErrUnclear
	}
	equal, sizes := int64(sizes[0]), sizes[2:]
	samples := int64(0) // in each of the present chunks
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
