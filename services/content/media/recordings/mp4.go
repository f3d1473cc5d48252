package recordings

import (
	"iter"
	"math/bits"
	"slices"
)

func isMP4(kind string) bool {
	return kind == "video/mp4" || kind == "video/quicktime" || kind == "audio/mp4"
}

// box is an MP4 box. Its content is the range between two file offsets.
type box struct {
	name     string
	start    int64 // of its header
	from, to int64
}

// after returns the box without the first bytes of its content.
func (b box) after(n int64) box {
	b.from = min(b.from+n, b.to)
	return b
}

// boxes returns the children of a box, up to the first unreadable one.
func (s *source) boxes(in box) iter.Seq[box] {
	return func(yield func(box) bool) {
		for at := in.from; at+8 <= in.to; {
			size, header := s.big(at, 4), int64(8)
			switch size {
			case 0:
				size = in.to - at
			case 1:
				size, header = s.big(at+8, 8), 16
			}
			b := box{name: string(s.bytes(at+4, 4)), start: at, from: at + header, to: at + size}
			if size < header || size > in.to-at || !yield(b) {
				return
			}
			at += size
		}
	}
}

// child returns the first box on a path of names. If there is none it returns an empty one at the end
// of the file.
func (s *source) child(in box, path ...string) box {
	if len(path) == 0 {
		return in
	}
	for b := range s.boxes(in) {
		if b.name == path[0] {
			return s.child(b, path[1:]...)
		}
	}
	return box{from: s.size, to: s.size}
}

// afterTimes returns the offset after a header's creation and modification times, and the size of
// its time fields.
func (s *source) afterTimes(header box) (at, size int64) {
	size = 4 + 4*(s.big(header.from, 1)&1) // depends on the version
	return header.from + 4 + 2*size, size
}

// runEntries returns the offset of the first sample's entry in a trun box with some flags, and the size of each.
func runEntries(run box, flags int64) (at, stride int64) {
	return run.from + 8 + 4*(flags&1) + flags&4, 4 * int64(bits.OnesCount64(uint64(flags&0xf00)))
}

// mp4Track holds the timing of a track.
type mp4Track struct {
	perSecond, ticks, samples float64
	sampleTicks               int64 // default duration of a sample in a fragment
}

func (s *source) probeMP4() (info Info) {
	file := box{to: s.size}
	moov := s.child(file, "moov")
	tracks, video := map[int64]*mp4Track{}, new(mp4Track)
	defer func() { info.FrameRate = frameRate(video.samples, duration(video.ticks, video.perSecond)) }()
	for trak := range s.boxes(moov) {
		if trak.name != "trak" || len(tracks) == maxTracks {
			continue
		}
		id, size := s.afterTimes(s.child(trak, "tkhd"))
		t := new(mp4Track)
		switch handler := s.handler(trak); {
		case handler == "soun":
			info.Audio = true
		case handler == "vide" && !info.Video:
			video = t
			info.RareCodec = slices.Contains(rareCodecs, s.firstEntry(s.child(trak, "mdia", "minf", "stbl")).name)
			matrix := id + 8 + size + 16
			info.Video, info.Width, info.Height = true, int(s.big(matrix+36, 2)), int(s.big(matrix+40, 2))
			if s.big(matrix, 4) == 0 && s.big(matrix+4, 4) != 0 { // a quarter turn
				info.Width, info.Height = info.Height, info.Width
			}
		default:
			continue
		}
		at, size := s.afterTimes(s.child(trak, "mdia", "mdhd"))
		tracks[s.big(id, 4)], t.perSecond = t, float64(s.big(at, 4))
		if tables := s.child(trak, "mdia", "minf", "stbl"); s.big(s.child(tables, "stts").from+4, 4) > 0 { // it has samples outside of fragments
			t.ticks, t.samples = float64(s.big(at+4, size)), float64(s.big(s.child(tables, "stsz").from+8, 4))
		}
	}
	mvex := s.child(moov, "mvex")
	if mvex.name == "" {
		at, size := s.afterTimes(s.child(moov, "mvhd"))
		info.Duration = duration(float64(s.big(at+4, size)), float64(s.big(at, 4)))
		return info
	}
	// Browsers record in fragments, and write the header before they know the duration.
	for b := range s.boxes(mvex) {
		if t := tracks[s.big(b.from+4, 4)]; b.name == "trex" && t != nil {
			t.sampleTicks = s.big(b.from+12, 4)
		}
	}
	for moof := range s.boxes(file) {
		if moof.name == "moof" {
			for traf := range s.boxes(moof) {
				s.addFragment(traf, tracks)
			}
		}
	}
	for _, t := range tracks {
		info.Duration = max(info.Duration, duration(t.ticks, t.perSecond))
	}
	return info
}

// addFragment adds the duration of a fragment to its track. A box's flags determine which fields it
// has.
func (s *source) addFragment(traf box, tracks map[int64]*mp4Track) {
	tfhd := s.child(traf, "tfhd").from
	t := tracks[s.big(tfhd+4, 4)]
	if traf.name != "traf" || t == nil {
		return
	}
	each := t.sampleTicks
	if flags := s.big(tfhd, 4); flags&8 != 0 {
		each = s.big(tfhd+8+8*(flags&1)+2*(flags&2), 4)
	}
	for run := range s.boxes(traf) {
		if run.name != "trun" {
			continue
		}
		flags, samples := s.big(run.from, 4), s.big(run.from+4, 4)
		switch t.samples += float64(samples); {
		case flags&0x100 == 0:
			t.ticks += float64(samples) * float64(each)
		default: // each sample has a duration, and up to three more fields
			for at, stride := runEntries(run, flags); at < run.to; at += stride {
				t.ticks += float64(s.big(at, 4))
			}
		}
	}
}
