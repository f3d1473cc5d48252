package recordings

import (
	"bytes"
	"iter"
	"slices"
)

// The elements of WebM that matter here.
const (
	ebmlFile, ebmlHeader, ebmlSegment, ebmlVoid, ebmlChecksum = 0, 0x1a45dfa3, 0x18538067, 0xec, 0xbf

	ebmlInfo, ebmlMuxer, ebmlWriter = 0x1549a966, 0x4d80, 0x5741

	ebmlTracks, ebmlTrack, ebmlTrackNumber, ebmlTrackType = 0x1654ae6b, 0xae, 0xd7, 0x83
	ebmlCodec, ebmlCodecConfig, ebmlEncodings             = 0x86, 0x63a2, 0x6d80

	ebmlCluster, ebmlClusterTime, ebmlSimpleBlock = 0x1f43b675, 0xe7, 0xa3
	ebmlBlockGroup, ebmlBlock                     = 0xa0, 0xa1
	ebmlAddition, ebmlAdditionType                = 0xa6, 0xee

	ebmlCues, ebmlCue, ebmlCuePosition, ebmlCueTrack = 0x1c53bb6b, 0xbb, 0xb7, 0xf7
)

// neededElements lists the elements that playback needs, by their parent. RFC 9559 has their names.
var neededElements = map[uint64][]uint64{
	ebmlFile:    {ebmlHeader, ebmlSegment},
	ebmlHeader:  {0x4286, 0x42f7, 0x42f2, 0x42f3, 0x4282, 0x4287, 0x4285},
	ebmlSegment: {0x114d9b74, ebmlInfo, ebmlTracks, ebmlCluster, ebmlCues},
	0x114d9b74:  {0x4dbb},         // SeekHead
	0x4dbb:      {0x53ab, 0x53ac}, // Seek
	ebmlInfo:    {0x2ad7b1, 0x4489, ebmlMuxer, ebmlWriter},

	ebmlTracks: {ebmlTrack},
	ebmlTrack: {
		ebmlTrackNumber, 0x73c5, ebmlTrackType, 0xb9, 0x88, 0x55aa, 0x9c, 0x23e383, 0x23314f, 0x55ee, 0x41e4,
		0x22b59c, 0x22b59d, ebmlCodec, ebmlCodecConfig, 0x56aa, 0x56bb, 0xe0, 0xe1, ebmlEncodings,
	},
	0x41e4: {0x41f0, 0x41e7, 0x41ed}, // BlockAdditionMapping
	0xe0: { // Video
		0x9a, 0x9d, 0x53b8, 0x53c0, 0xb0, 0xba, 0x54aa, 0x54bb, 0x54cc, 0x54dd, 0x54b0, 0x54ba, 0x54b2, 0x54b3,
		0x55b0, 0x7670,
	},
	0x55b0: { // Colour
		0x55b1, 0x55b2, 0x55b3, 0x55b4, 0x55b5, 0x55b6, 0x55b7, 0x55b8, 0x55b9, 0x55ba, 0x55bb, 0x55bc, 0x55bd, 0x55d0,
	},
	0x55d0: {0x55d1, 0x55d2, 0x55d3, 0x55d4, 0x55d5, 0x55d6, 0x55d7, 0x55d8, 0x55d9, 0x55da}, // MasteringMetadata

	0x7670:        {0x7671, 0x7672, 0x7673, 0x7674, 0x7675}, // Projection
	0xe1:          {0xb5, 0x78b5, 0x9f, 0x6264},             // Audio
	ebmlEncodings: {0x6240},
	0x6240:        {0x5031, 0x5032, 0x5033, 0x5034}, // ContentEncoding
	0x5034:        {0x4254, 0x4255},                 // ContentCompression

	ebmlCluster:    {ebmlClusterTime, ebmlSimpleBlock, ebmlBlockGroup},
	ebmlBlockGroup: {ebmlBlock, 0x9b, 0xfb, 0x75a2, 0x75a1},
	0x75a1:         {ebmlAddition}, // BlockAdditions
	ebmlAddition:   {ebmlAdditionType, 0xa5},

	ebmlCues:        {ebmlCue},
	ebmlCue:         {0xb3, ebmlCuePosition},
	ebmlCuePosition: {ebmlCueTrack, 0xf1, 0xf0, 0xb2, 0x5378},
}

// binaryElements may have any size. The others without children are numbers or names, of at most maxValue bytes.
var binaryElements = []uint64{ebmlCodecConfig, ebmlSimpleBlock, ebmlBlock, 0xa5, 0x41ed, 0x7672, 0x4255}

const maxValue = 32

// configCleaners has the codecs whose configuration can hold metadata.
var configCleaners = map[string]func(config []byte){
	"V_MPEG4/ISO/AVC": cleanAVCConfig, "V_MPEGH/ISO/HEVC": cleanHEVCConfig,
	"A_VORBIS": cleanVorbisHeaders, "A_FLAC": cleanFLACHeader,
}

// element is an element of WebM. Its content is the range between two file offsets.
type element struct {
	id        uint64
	from, to  int64
	isUnsized bool // browsers write no size, so it ends where one begins that cannot be its child
}

// element returns the child that begins at an offset, unless that is damaged.
func (s *source) element(in element, at int64) (e element, ok bool) {
	b := s.bytes(at, 16)
	id, idBytes := number(b)
	size, sizeBytes := number(b[idBytes:])
	if idBytes == 0 || idBytes > 4 || sizeBytes == 0 {
		return e, false
	}
	size &^= 1 << (7 * sizeBytes) // clear the length marker
	e = element{id: id, from: at + int64(idBytes+sizeBytes), isUnsized: size == 1<<(7*sizeBytes)-1}
	if e.to = e.from + int64(size); !e.isUnsized && e.to <= in.to {
		return e, true
	}
	e.to = in.to // which is also right if the recording was cut off
	return e, e.from <= in.to && (id == ebmlSegment || id == ebmlCluster)
}

// elements returns the children with an ID, up to the first damaged one.
func (s *source) elements(in element, id uint64) iter.Seq[element] {
	return func(yield func(element) bool) {
		for at := in.from; at < in.to; {
			e, ok := s.element(in, at)
			if !ok || e.id == id && !yield(e) {
				return
			}
			at = e.to
		}
	}
}

// first returns the first child with an ID, or the zero value.
func (s *source) first(in element, id uint64) element {
	for e := range s.elements(in, id) {
		return e
	}
	return element{}
}

// value returns the first bytes of the first child with an ID.
func (s *source) value(in element, id uint64) []byte {
	if e := s.first(in, id); e.id == id {
		return s.bytes(e.from, min(e.to-e.from, maxValue))
	}
	return nil
}

// webmCleaner cleans WebM and Matroska. It keeps the needed elements, each at its offset. Others become void
// elements, and what follows the last segment is left out.
type webmCleaner struct {
	*cleaner
	tracks map[int64]*track // of video and audio, by number
	codec  string           // of the track that is being written
	plays  bool
}

func (c *cleaner) webm() (plays bool) {
	w := &webmCleaner{cleaner: c, tracks: map[int64]*track{}}
	w.writeChildren(element{id: ebmlFile, to: c.size})
	return w.plays
}

func (c *webmCleaner) writeChildren(in element) {
	for c.at < in.to {
		e, ok := c.element(in, c.at)
		switch isNeeded := ok && c.needs(in, e); {
		case isNeeded:
			c.write(e)
		case in.id == ebmlFile && (!ok || e.id != ebmlVoid), ok && in.isUnsized && ends(in, e):
			return
		case !ok:
			c.void(c.nextCluster(in.to))
		case in.id == ebmlCluster && e.id == ebmlChecksum:
			c.dropChecksum(in, e)
		default:
			c.void(e.to)
		}
	}
}

// ends reports whether an element ends a segment or cluster of unknown size.
func ends(in, e element) bool {
	return e.id == ebmlHeader || in.id == ebmlCluster && slices.Contains(neededElements[ebmlSegment], e.id)
}

func (c *webmCleaner) needs(in, e element) bool {
	const video, audio, transparency, hdr = 1, 2, 1, 4
	if !slices.Contains(neededElements[in.id], e.id) {
		return false
	}
	switch e.id {
	case ebmlMuxer, ebmlWriter:
		return true
	case ebmlTrack:
		kind := bigEndian(c.value(e, ebmlTrackType))
		return (kind == video || kind == audio) && len(c.tracks) < maxTracks
	case ebmlSimpleBlock, ebmlBlock:
		t, _ := c.trackOf(e)
		return t != nil
	case ebmlBlockGroup:
		block := c.first(e, ebmlBlock)
		return c.needs(e, block)
	case ebmlAddition:
		kind := bigEndian(c.value(e, ebmlAdditionType))
		return kind <= transparency || kind == hdr
	case ebmlCuePosition:
		return c.tracks[bigEndian(c.value(e, ebmlCueTrack))] != nil || len(c.tracks) == 0 // cues may come first
	case ebmlCue:
		for position := range c.elements(e, ebmlCuePosition) {
			if c.needs(e, position) {
				return true
			}
		}
		return false
	}
	return neededElements[e.id] != nil || slices.Contains(binaryElements, e.id) || e.to-e.from <= maxValue
}

// trackOf returns the track of a block, or nil, and the offset after the block's time and flags.
func (c *webmCleaner) trackOf(block element) (t *track, frames int64) {
	coded, length := number(c.bytes(block.from, 8))
	if frames = block.from + int64(length) + 3; length == 0 || frames > block.to {
		return nil, 0
	}
	return c.tracks[int64(coded&^(1<<(7*length)))], frames
}

func (c *webmCleaner) write(e element) {
	c.keep(e.from)
	switch e.id {
	case ebmlMuxer, ebmlWriter: // they are mandatory
		c.zero(e.to)
	case ebmlTrack:
		c.addTrack(e)
		c.writeChildren(e)
	case ebmlCodecConfig:
		c.edit(e.to, configCleaners[c.codec])
	case ebmlSimpleBlock, ebmlBlock:
		const hasSeveralFrames = 6
		t, frames := c.trackOf(e)
		if c.keep(frames); c.big(frames-1, 1)&hasSeveralFrames == 0 {
			c.edit(e.to, t.clean)
		}
		c.keep(e.to)
		c.plays = true
	default:
		if neededElements[e.id] != nil {
			c.writeChildren(e)
		} else {
			c.keep(e.to)
		}
	}
}

func (c *webmCleaner) addTrack(e element) {
	t := new(track)
	c.codec = string(bytes.TrimRight(c.value(e, ebmlCodec), "\x00"))
	codec, hasUnits := map[string]nalCodec{"V_MPEG4/ISO/AVC": h264, "V_MPEGH/ISO/HEVC": hevc}[c.codec]
	if isCompressed := c.first(e, ebmlEncodings).id != 0; hasUnits && !isCompressed {
		t.clean = codec.cleaner(c.value(e, ebmlCodecConfig))
	}
	c.tracks[bigEndian(c.value(e, ebmlTrackNumber))] = t
}

// nextCluster returns the offset at which players go on after damage.
func (c *webmCleaner) nextCluster(end int64) int64 {
	at := c.at + 1
	for at < end && c.big(at, 4) != ebmlCluster {
		at++
	}
	return at
}

// void writes a void element in place of the bytes up to an offset.
func (c *webmCleaner) void(to int64) {
	if sizeBytes := min(8, to-c.at-1); sizeBytes > 0 {
		c.putHeader(ebmlVoid, sizeBytes, to-c.at-1-sizeBytes)
	}
	c.zero(to)
}

// dropChecksum removes the checksum of a cluster, whose content may change. Firefox takes no void element before the
// cluster's time, so the header of that grows instead.
func (c *webmCleaner) dropChecksum(cluster, checksum element) {
	time, ok := c.element(cluster, checksum.to)
	if sizeBytes := time.from - c.at - 1; ok && time.id == ebmlClusterTime && sizeBytes <= 8 && c.needs(cluster, time) {
		c.putHeader(ebmlClusterTime, sizeBytes, time.to-time.from)
		c.keep(time.to)
		return
	}
	c.void(checksum.to)
}

func (c *webmCleaner) putHeader(id byte, sizeBytes, size int64) {
	header := make([]byte, 1+sizeBytes)
	for i := sizeBytes; i > 0; i, size = i-1, size>>8 {
		header[i] = byte(size)
	}
	header[0], header[1] = id, header[1]|0x80>>(sizeBytes-1)
	c.put(header)
}
