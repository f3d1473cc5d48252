package recordings

import "encoding/binary"

// wavChunks returns the format of a WAV file, the length of its compressed sound, and its samples. Each is empty if
// it is missing.
func (s *source) wavChunks() (format, fact, data span) {
	for at := int64(12); at+8 <= s.size; {
		size := s.little(at+4, 4)
		content := span{from: at + 8, to: min(at+8+size, s.size)}
		switch name := string(s.bytes(at, 4)); {
		case name == "fmt " && format.to == 0:
			const fields = 18 // the last is the length of the rest
			format = span{from: content.from, to: min(content.to, content.from+fields+s.little(content.from+16, 2))}
		case name == "fact" && size >= 4:
			fact = span{from: content.from, to: min(content.to, content.from+4)}
		case name == "data" && data.to == 0:
			if data = content; size == 0 { // written to a pipe
				data.to = s.size
				return format, fact, data
			}
		}
		at += 8 + size + size&1
	}
	return format, fact, data
}

func (s *source) probeWAV() Info {
	format, _, data := s.wavChunks()
	if data.to == 0 {
		return Info{}
	}
	bytesPerSecond := s.little(format.from+8, 4)
	return Info{Audio: true, Duration: duration(float64(data.to-data.from), float64(bytesPerSecond))}
}

// wav writes a new file with the format and the samples.
func (c *cleaner) wav() (plays bool) {
	format, fact, data := c.wavChunks()
	if format.to-format.from < 14 || data.to == data.from {
		return false
	}
	le := binary.LittleEndian
	head := []byte("RIFF\x00\x00\x00\x00WAVE")
	add := func(name string, content span) {
		size := content.to - content.from
		head = append(le.AppendUint32(append(head, name...), uint32(size)), c.bytes(content.from, size)...)
		head = append(head, make([]byte, size&1)...)
	}
	if add("fmt ", format); fact.to-fact.from == 4 {
		add("fact", fact)
	}
	size := data.to - data.from
	padding := min(size&1, c.size-data.to)
	head = le.AppendUint32(append(head, "data"...), uint32(size))
	le.PutUint32(head[4:], uint32(int64(len(head))-8+size+padding))
	c.put(head)
	c.at = data.from
	c.keep(data.to)
	c.zero(data.to + padding)
	return true
}
