package testenv

import "encoding/binary"

// Sound returns a WAV file with any bytes as its samples. Nodes store it unchanged.
func Sound(samples []byte) []byte {
	const format = "WAVEfmt \x10\x00\x00\x00\x01\x00\x01\x00\x40\x1f\x00\x00\x40\x1f\x00\x00\x01\x00\x08\x00"
	file := binary.LittleEndian.AppendUint32([]byte("RIFF"), uint32(len(format)+8+len(samples)))
	file = binary.LittleEndian.AppendUint32(append(file, format+"data"...), uint32(len(samples)))
	return append(file, samples...)
}
