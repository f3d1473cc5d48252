package recordings

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"
)

// sampleEntry stands for the name of a box in stsd, which is that of a codec.
const sampleEntry = "sample entry"

// neededBoxes lists the boxes that playback needs, by their parent.
var neededBoxes = map[string][]string{
	"":     strings.Fields("ftyp styp moov moof mdat sidx mfra"),
	"moov": strings.Fields("mvhd trak mvex"),
	"trak": strings.Fields("tkhd edts mdia"),
	"edts": {"elst"},
	"mdia": strings.Fields("mdhd hdlr minf"),
	"minf": strings.Fields("vmhd smhd hdlr dinf stbl"),
	"dinf": {"dref"},
	"dref": {"url ", "alis"},
	"stbl": strings.Fields("stsd stts ctts cslg stss stps sdtp stsc stsz stz2 stco co64 sgpd sbgp"),
	"mvex": strings.Fields("mehd trex"),
	"moof": strings.Fields("mfhd traf"),
	"traf": strings.Fields("tfhd tfdt trun sdtp sgpd sbgp"),
	"mfra": strings.Fields("tfra mfro"),
	sampleEntry: strings.Fields(`
		avcC hvcC lhvC vvcC av1C vpcC dvcC dvvC dvwC esds d263 glbl btrt
		colr gama chrm mdcv clli SmDm CoLL amve pasp clap fiel st3d sv3d vexu hfov
		dOps dfLa dac3 dec3 dac4 ddts damr dapa mhaC alac pcmC srat enda wave chan chnl SA3D`),
	// QuickTime's configuration of a sound, with two kinds of ADPCM, and the box that ends it.
	"wave": {"frma", "mp4a", "esds", "alac", "enda", "chan", "ms\x00\x02", "ms\x00\x11", "\x00\x00\x00\x00"},
}

// mp4Cleaner cleans MP4 and QuickTime. It keeps the needed boxes and the samples of video and audio, each at its
// offset. Other boxes become free space, and those at the end are left out.
type mp4Cleaner struct {
	*cleaner
	moov    box
	tracks  map[int64]*track // of video and audio, by ID
	samples []span           // that are not written yet, in order
	isSound bool             // of the track that is being written
	// hasFailed is set if the samples cannot all be located.
	hasFailed bool
}

func (c *cleaner) mp4() (plays bool) {
	file := box{to: c.size}
	m := &mp4Cleaner{cleaner: c, moov: c.child(file, "moov"), tracks: map[int64]*track{}}
	if m.locateSamples(); m.hasFailed || len(m.samples) == 0 {
		return false
	}
	end := m.samples[len(m.samples)-1].to
	for b := range c.boxes(file) {
		if m.needs(file, b) {
			end = max(end, b.to)
		}
	}
	next := int64(0)
	for b := range c.boxes(file) {
		if b.start >= end {
			break
		}
		m.writeBox(file, b)
		next = b.to
	}
	if next < end && c.has(next+4, "mdat") { // the recording was cut off
		m.writeHeader(next, append(make([]byte, 4), "mdat"...)) // a size of 0 means up to the end
	}
	m.fill(end)
	return true
}

func (c *mp4Cleaner) needs(in, b box) bool {
	if !slices.Contains(neededBoxes[in.name], b.name) {
		return false
	}
	switch b.name {
	case "moov":
		return b == c.moov
	case "trak":
		return c.isPlayed(b)
	case "traf":
		return c.tracks[c.big(c.child(b, "tfhd").from+4, 4)] != nil
	case "trex", "tfra", "sidx":
		return c.tracks[c.big(b.from+4, 4)] != nil
	}
	return true
}

// fill writes the samples that begin before an offset, and zeros around them.
func (c *mp4Cleaner) fill(to int64) {
	for ; len(c.samples) > 0 && c.samples[0].from < to; c.samples = c.samples[1:] {
		c.zero(c.samples[0].from)
		c.edit(c.samples[0].to, c.samples[0].clean)
	}
	c.zero(to)
}

// keepRange copies a part of a box.
func (c *mp4Cleaner) keepRange(b box, from, to int64) {
	c.fill(min(from, b.to))
	c.keep(min(to, b.to))
}

// writeHeader writes a new header, unless a sample is in its place because the size of mdat is wrong.
func (c *mp4Cleaner) writeHeader(at int64, header []byte) {
	if c.fill(at); c.at == at && (len(c.samples) == 0 || c.samples[0].from >= at+int64(len(header))) {
		c.put(header)
	}
}

func (c *mp4Cleaner) writeChildren(in box) {
	next := in.from
	for b := range c.boxes(in) {
		c.writeBox(in, b)
		next = b.to
	}
	if left := in.to - next; left >= 8 {
		c.writeHeader(next, append(binary.BigEndian.AppendUint32(nil, uint32(left)), "free"...))
	}
}

func (c *mp4Cleaner) writeBox(in, b box) {
	defer c.fill(b.to)
	if !c.needs(in, b) {
		header := bytes.Clone(c.bytes(b.start, b.from-b.start))
		copy(header[4:], "free")
		c.writeHeader(b.start, header)
		return
	}
	c.keepRange(b, b.start, b.from)
	switch b.name {
	case "trak":
		c.isSound = c.handler(b) == "soun"
		c.writeChildren(b)
	case "dref":
		c.keepRange(b, b.from, b.from+8)
		c.writeChildren(b.after(8))
	case "stsd":
		c.keepRange(b, b.from, b.from+8)
		for entry := range c.boxes(b.after(8)) {
			c.writeSampleEntry(b, entry)
		}
	case "mvhd", "tkhd", "mdhd":
		afterTimes, _ := c.afterTimes(b)
		c.keepRange(b, b.from, b.from+4)
		c.keepRange(b, afterTimes, b.from+c.neededBytes(b))
	case "avcC":
		c.edit(b.to, cleanAVCConfig)
	case "hvcC":
		c.edit(b.to, cleanHEVCConfig)
	case "dfLa":
		c.keepRange(b, b.from, b.from+4)
		c.edit(b.to, cleanFLACBlocks)
	default:
		if neededBoxes[b.name] != nil {
			c.writeChildren(b)
		} else {
			c.keepRange(b, b.from, b.from+c.neededBytes(b))
		}
	}
}

// fixedBytes has the results of neededBytes that depend only on the name.
var fixedBytes = map[string]int64{
	"mdat": 0, "\x00\x00\x00\x00": 0, "ftyp": 64, "styp": 64, "url ": 4, "alis": 4, "hdlr": 12, "smhd": 8, "vmhd": 12,
	"btrt": 12, "pasp": 8, "clap": 32, "fiel": 2, "gama": 4, "clli": 4, "mdcv": 24, "amve": 8, "mfhd": 8, "trex": 24,
}

// neededBytes returns the length of a box's content without names, and without the space after its fields.
func (c *mp4Cleaner) neededBytes(b box) int64 {
	if size, isFixed := fixedBytes[b.name]; isFixed {
		return size
	}
	version, entries := c.big(b.from, 1)&1, c.big(b.from+4, 4)
	switch b.name {
	case "mvhd":
		return 100 + 12*version
	case "tkhd":
		return 84 + 12*version
	case "mdhd":
		return 24 + 12*version
	case "stss", "stps", "stco":
		return 8 + 4*entries
	case "stts", "ctts", "co64":
		return 8 + 8*entries
	case "stsc":
		return 8 + 12*entries
	case "elst":
		return 8 + (12+8*version)*entries
	case "stsz":
		if equalSize := entries; equalSize > 0 {
			return 12
		}
		return 12 + 4*c.big(b.from+8, 4)
	}
	return b.to - b.from
}

// videoFields is the length of a video's sample entry before its children.
const videoFields = 78

// soundVersion returns the version of a sound's sample entry. Only QuickTime's versions have further fields.
func (s *source) soundVersion(stsd, entry box) int64 {
	if version := s.big(entry.from+8, 2); s.big(stsd.from, 1) == 0 && version <= 2 {
		return version
	}
	return 0
}

// writeSampleEntry writes the description of a codec, without the names of its vendor and its encoder.
func (c *mp4Cleaner) writeSampleEntry(stsd, entry box) {
	const vendor, afterVendor, encoder, afterEncoder = 12, 16, 42, 74
	fields := int64(videoFields)
	c.keepRange(entry, entry.start, entry.from+vendor)
	if c.isSound {
		fields = [...]int64{28, 44, 64}[c.soundVersion(stsd, entry)]
		c.keepRange(entry, entry.from+afterVendor, entry.from+fields)
	} else {
		c.keepRange(entry, entry.from+afterVendor, entry.from+encoder)
		c.keepRange(entry, entry.from+afterEncoder, entry.from+fields)
	}
	entry.name = sampleEntry
	c.writeChildren(entry.after(fields))
}
