package recordings

import (
	"cmp"
	"slices"
)

const (
	// maxTable is the maximum size of a table in bytes: one sample per millisecond for an hour.
	maxTable = 16 << 20
	// maxSpans is enough for five hours of video with sound.
	maxSpans = 1 << 21
)

// track is a track of video or audio in an MP4 file.
type track struct {
	clean      func(frame []byte) // nil if its frames stay as they are
	sampleSize int64              // the default in fragments
}

// span is a range of a file with samples. It has only one if that needs cleaning.
type span struct {
	from, to int64
	clean    func(frame []byte)
}

func (s *source) handler(trak box) string {
	return string(s.bytes(s.child(trak, "mdia", "hdlr").from+8, 4))
}

// isPlayed reports whether a track is video or audio. Cameras and drones record their route in the others, as data or
// as subtitles.
func (s *source) isPlayed(trak box) bool {
	handler := s.handler(trak)
	return handler == "vide" || handler == "soun"
}

// locateSamples finds the tracks and the samples that are played.
func (c *mp4Cleaner) locateSamples() {
	for trak := range c.boxes(c.moov) {
		if trak.name == "trak" && c.isPlayed(trak) && !c.hasFailed {
			c.locateTrack(trak)
			c.hasFailed = c.hasFailed || len(c.tracks) > maxTracks
		}
	}
	for trex := range c.boxes(c.child(c.moov, "mvex")) {
		if t := c.tracks[c.big(trex.from+4, 4)]; trex.name == "trex" && t != nil {
			t.sampleSize = c.big(trex.from+16, 4)
		}
	}
	for moof := range c.boxes(box{to: c.size}) {
		if moof.name == "moof" {
			c.locateFragment(moof)
		}
	}
	slices.SortFunc(c.samples, func(a, b span) int { return cmp.Compare(a.from, b.from) })
}

// add adds a sample, and returns the offset after it.
func (c *mp4Cleaner) add(t *track, at, size int64) int64 {
	if at < 0 || at >= c.size {
		return c.size
	}
	to, last := min(at+size, c.size), len(c.samples)-1
	switch {
	case size == 0:
	case t.clean == nil && last >= 0 && c.samples[last].clean == nil && c.samples[last].to == at:
		c.samples[last].to = to
	case int64(len(c.samples)) >= min(maxSpans, c.size/4):
		c.hasFailed = true
	default:
		c.samples = append(c.samples, span{at, to, t.clean})
	}
	return to
}

// addEqual is add for consecutive samples of one size.
func (c *mp4Cleaner) addEqual(t *track, at, count, size int64) int64 {
	if size == 0 {
		return at
	}
	if t.clean == nil {
		return c.add(t, at, min(count, c.size/size+1)*size)
	}
	for ; count > 0 && at < c.size && !c.hasFailed; count-- {
		at = c.add(t, at, size)
	}
	return at
}

// table returns the entries of a table whose content begins with their number.
func (c *mp4Cleaner) table(b box, width int64) []byte {
	size := min(c.big(b.from, 4), max(b.to-b.from-4, 0)/width) * width
	if size > maxTable {
		c.hasFailed = true
		return nil
	}
	return c.bytes(b.from+4, size)
}

// locateTrack adds the samples that a track has outside of fragments. They lie in chunks. One table gives the offsets
// of those, one the number of samples in each run of chunks, and one the sizes of the samples.
func (c *mp4Cleaner) locateTrack(trak box) {
	const runWidth = 12
	stbl := c.child(trak, "mdia", "minf", "stbl")
	id, _ := c.afterTimes(c.child(trak, "tkhd"))
	t := new(track)
	c.tracks[c.big(id, 4)] = t
	offsets, offsetWidth := c.child(stbl, "stco"), int64(4)
	if offsets.name == "" {
		offsets, offsetWidth = c.child(stbl, "co64"), 8
	}
	stsz, sizeWidth := c.child(stbl, "stsz"), int64(4)
	perPacket, equalSize := int64(1), c.big(stsz.from+4, 4)
	if stsz.name == "" {
		stsz = c.child(stbl, "stz2")
		sizeWidth = min(max(c.big(stsz.from+7, 1)/8, 1), 2)
	}
	if c.handler(trak) == "vide" {
		t.clean = c.frameCleaner(c.firstEntry(stbl))
	} else if equalSize > 0 {
		perPacket, equalSize = c.soundPackets(stbl, equalSize)
	}
	chunks, runs := c.table(offsets.after(4), offsetWidth), c.table(c.child(stbl, "stsc").after(4), runWidth)
	sizes, perChunk := c.table(stsz.after(8), sizeWidth), int64(0)
	for n := int64(1); len(chunks) > 0; n, chunks = n+1, chunks[offsetWidth:] {
		for ; len(runs) > 0 && bigEndian(runs[:4]) <= n; runs = runs[runWidth:] {
			perChunk = bigEndian(runs[4:8])
		}
		at := bigEndian(chunks[:offsetWidth])
		if equalSize > 0 {
			c.addEqual(t, at, perChunk/perPacket, equalSize)
			continue
		}
		for left := perChunk; left > 0 && len(sizes) > 0; left, sizes = left-1, sizes[sizeWidth:] {
			at = c.add(t, at, bigEndian(sizes[:sizeWidth]))
		}
	}
}

// firstEntry returns the sample entry that describes a track's codec.
func (s *source) firstEntry(stbl box) box {
	for entry := range s.boxes(s.child(stbl, "stsd").after(8)) {
		return entry
	}
	return box{from: s.size, to: s.size}
}

// frameCleaner returns the function that cleans the frames of a video's codec, or nil.
func (s *source) frameCleaner(entry box) func([]byte) {
	for name, codec := range map[string]nalCodec{"avcC": h264, "hvcC": hevc} {
		if config := s.child(entry.after(videoFields), name); config.name != "" {
			return codec.cleaner(s.bytes(config.from, min(config.to-config.from, configBytes)))
		}
	}
	if entry.name == "jpeg" {
		return cleanJPEG
	}
	return nil
}

// soundPackets returns the samples and the bytes in a packet of a sound whose samples are listed with one size. For
// sound with little or no compression, QuickTime counts single samples, and their size is in the sample entry.
func (s *source) soundPackets(stbl box, listed int64) (samples, size int64) {
	entry, stts := s.firstEntry(stbl), s.child(stbl, "stts").from
	countsSingly := listed == 1 || s.big(stts+4, 4) == 1 && s.big(stts+12, 4) == 1
	switch version := s.soundVersion(s.child(stbl, "stsd"), entry); {
	case !countsSingly:
	case version == 1:
		samples, size = s.big(entry.from+28, 4), s.big(entry.from+36, 4)
	case version == 2:
		samples, size = s.big(entry.from+60, 4), s.big(entry.from+56, 4)
	case entry.name == "ima4":
		samples, size = 64, 34*s.big(entry.from+16, 2)
	case listed == 1:
		fixed := map[string]int64{"ulaw": 1, "alaw": 1, "in24": 3, "in32": 4, "fl32": 4, "fl64": 8}
		samples, size = 1, s.big(entry.from+16, 2)*cmp.Or(fixed[entry.name], s.big(entry.from+18, 2)/8)
	}
	if samples == 0 || size == 0 {
		return 1, listed
	}
	return samples, size
}

// locateFragment adds the samples of a fragment. The flags of a box determine which fields it has.
func (c *mp4Cleaner) locateFragment(moof box) {
	const hasBase, hasSize, baseIsMoof = 1, 0x10, 0x20000
	next, followsRemoved := moof.start, false
	for traf := range c.boxes(moof) {
		if traf.name != "traf" {
			continue
		}
		tfhd := c.child(traf, "tfhd").from
		flags, t := c.big(tfhd, 4), c.tracks[c.big(tfhd+4, 4)]
		switch {
		case t == nil:
			followsRemoved = true
			continue
		case flags&hasBase != 0:
			next = c.big(tfhd+8, 8)
		case flags&baseIsMoof != 0:
			next = moof.start
		case followsRemoved: // players would look for its samples where those of the removed track were
			c.hasFailed = true
		}
		base, size := next, t.sampleSize
		if followsRemoved = false; flags&hasSize != 0 {
			size = c.big(tfhd+8+8*(flags&1)+2*(flags&2)+(flags&8)/2, 4)
		}
		for run := range c.boxes(traf) {
			if run.name == "trun" {
				next = c.locateRun(t, run, base, next, size)
			}
		}
	}
}

// locateRun adds a run of samples, which begins at next unless it has an offset from base. It returns its end.
func (c *mp4Cleaner) locateRun(t *track, run box, base, next, defaultSize int64) int64 {
	const hasOffset, hasDurations, hasSizes = 1, 0x100, 0x200
	flags, count := c.big(run.from, 4), c.big(run.from+4, 4)
	if flags&hasOffset != 0 {
		next = base + int64(int32(c.big(run.from+8, 4)))
	}
	if flags&hasSizes == 0 {
		return c.addEqual(t, next, count, defaultSize)
	}
	at, stride := runEntries(run, flags)
	if flags&hasDurations != 0 {
		at += 4
	}
	for ; count > 0 && at+4 <= run.to; count, at = count-1, at+stride {
		next = c.add(t, next, c.big(at, 4))
	}
	return next
}
