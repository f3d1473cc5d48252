// Package rendition knows which files other servers accept. The limits are those of Mastodon, which drops
// a file that exceeds them. In place of such a picture they get a smaller still image: its rendition.
package rendition

import (
	"math"

	"grapevine/services/social"
)

// Use is what other servers take a picture for.
type Use int

// The uses of a picture.
const (
	Attachment Use = iota
	Profile        // an avatar or a header
	Emoji
)

// Sizes in bytes must stay below their limits. The other limits may be reached. Those of attached pictures are
// the lower ones of Mastodon 4.1. Later versions accept more, but keep no more than a rendition has.
const (
	maxPixels, maxGIFPixels, maxVideoPixels         = 4096 * 4096, 1280 * 720, 3840 * 2160
	maxPictureBytes, maxProfileBytes, maxEmojiBytes = 10 << 20, 8 << 20, 256 << 10
	maxRecordingBytes                               = 99 << 20
	maxFrameRate                                    = 120
	maxConvertedFrames                              = 36_000
)

const (
	// pixels is what Mastodon keeps of a picture that it accepts.
	pixels = 3840 * 2160
	// maxSide is within the limits of JPEG and of browsers.
	maxSide = 16_000
	// emojiSide keeps even an uncompressed image within maxEmojiBytes.
	emojiSide = 200
)

// Param is the query parameter that asks for the rendition of an original.
const Param = "fit"

// URL returns the path of a picture's rendition.
func URL(id string) string { return social.MediaURL(id, false) + "?" + Param + "=true" }

// Fits reports whether other servers accept a file as it is.
func Fits(m social.Media, use Use) bool {
	area := int64(m.Width) * int64(m.Height)
	switch {
	case !m.IsPicture():
		return m.Size < maxRecordingBytes && area <= maxVideoPixels && math.Floor(m.FrameRate) <= maxFrameRate
	case area > maxPixels || m.Type == "image/gif" && area > maxGIFPixels:
		return false
	case use == Emoji:
		return m.Size < maxEmojiBytes && m.Type != "image/jpeg"
	case use == Profile:
		return m.Size < maxProfileBytes
	}
	return m.Size < maxPictureBytes
}

// MayBeCut reports whether a video has more frames than Mastodon keeps if it has to convert it.
func MayBeCut(m social.Media) bool {
	return m.Type != "video/mp4" && m.FrameRate*m.Duration > maxConvertedFrames
}

// Of returns the type and the dimensions of a picture's rendition.
func Of(m social.Media, use Use) (kind string, width, height int) {
	longer := float64(max(m.Width, m.Height, 1))
	kind, side := "image/jpeg", min(maxSide, math.Floor(longer*math.Sqrt(pixels/max(float64(m.Width)*float64(m.Height), 1))))
	if use == Emoji {
		kind, side = "image/png", emojiSide
	}
	fit := func(n int) int { return max(1, int(math.Round(float64(n)*min(side/longer, 1)))) }
	return kind, fit(m.Width), fit(m.Height)
}
