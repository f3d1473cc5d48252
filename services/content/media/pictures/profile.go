package pictures

import (
	"bytes"
	"slices"
	"strings"
)

// colourTags are the tags of an ICC profile that define its colours, and the two that it must have: its name and its
// copyright. Others say which device it was made for, and when.
var colourTags = strings.Fields(`desc cprt wtpt bkpt chad chrm cicp lumi rXYZ gXYZ bXYZ rTRC gTRC bTRC kTRC
	A2B0 A2B1 A2B2 B2A0 B2A1 B2A2 D2B0 D2B1 D2B2 D2B3 B2D0 B2D1 B2D2 B2D3 gamt`)

// cleanProfile returns an ICC profile with only its colourTags, each at its offset. It returns nil for a damaged one,
// which browsers ignore.
func cleanProfile(profile []byte) []byte {
	const signature, id, idSize, count, table, entry = 36, 84, 16, 128, 132, 12
	if len(profile) < table || len(profile) > maxProfile || string(profile[signature:signature+4]) != "acsp" {
		return nil
	}
	tags := int(be.Uint32(profile[count:]))
	if tags > (len(profile)-table)/entry {
		return nil
	}
	cleaned, end := make([]byte, len(profile)), table
	var kept []string
	for e := range slices.Chunk(profile[table:table+tags*entry], entry) {
		name, from, size := string(e[:4]), int(be.Uint32(e[4:])), int(be.Uint32(e[8:]))
		if !slices.Contains(colourTags, name) || slices.Contains(kept, name) {
			continue
		}
		if from < table+tags*entry || size > len(profile)-from {
			return nil
		}
		copy(cleaned[table+len(kept)*entry:], e)
		copy(cleaned[from:], profile[from:from+size])
		kept, end = append(kept, name), max(end, from+size)
	}
	cleaned = cleaned[:min((end+3)&^3, len(cleaned))]
	copy(cleaned, profile[:id+idSize])
	be.PutUint32(cleaned, uint32(len(cleaned)))
	be.PutUint32(cleaned[count:], uint32(len(kept)))
	if !bytes.Equal(cleaned, profile) {
		clear(cleaned[id : id+idSize]) // a checksum, which may be missing
	}
	return cleaned
}
