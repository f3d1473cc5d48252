package archive

import (
	"slices"
	"strings"
)

// bech32 encodes data in upper case as BIP 173 says. age accepts a private key only in this form, and does not export
// its encoder.
func bech32(prefix string, data []byte) string {
	const alphabet = "QPZRY9X8GF2TVDW0S3JN54KHCE6MUA7L"
	groups := make([]byte, (8*len(data)+4)/5) // of five bits
	for bit := range 8 * len(data) {
		isSet := data[bit/8] >> (7 - bit%8) & 1
		groups[bit/5] |= isSet << (4 - bit%5)
	}
	text := []byte(prefix + "1")
	for _, group := range slices.Concat(groups, bech32Checksum(strings.ToLower(prefix), groups)) {
		text = append(text, alphabet[group])
	}
	return string(text)
}

// bech32Checksum returns the six groups that follow those of the data.
func bech32Checksum(prefix string, groups []byte) []byte {
	sum := uint32(1)
	add := func(values ...byte) {
		for _, value := range values {
			top := sum >> 25
			sum = (sum&0x1ffffff)<<5 ^ uint32(value)
			for i, generator := range [...]uint32{0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3} {
				sum ^= generator * (top >> i & 1)
			}
		}
	}
	for _, c := range []byte(prefix) {
		add(c >> 5)
	}
	add(0)
	for _, c := range []byte(prefix) {
		add(c & 31)
	}
	checksum := make([]byte, 6)
	add(groups...)
	add(checksum...)
	for i := range checksum {
		checksum[i] = byte((sum ^ 1) >> (25 - 5*i) & 31)
	}
	return checksum
}
