package rendition_test

import (
	"testing"

	"grapevine/services/content/media/rendition"
	"grapevine/services/social"
)

func TestOnlyFilesWithinMastodonsLimitsFit(t *testing.T) {
	const jpeg, png, gif, mp4 = "image/jpeg", "image/png", "image/gif", "video/mp4"
	for _, c := range []struct {
		use            rendition.Use
		within, beyond social.Media
	}{
		{rendition.Attachment, social.Media{Type: jpeg, Width: 4096, Height: 4096}, social.Media{Type: jpeg, Width: 4096, Height: 4097}},
		{rendition.Attachment, social.Media{Type: png, Size: 10<<20 - 1}, social.Media{Type: png, Size: 10 << 20}},
		{rendition.Attachment, social.Media{Type: gif, Width: 720, Height: 1280}, social.Media{Type: gif, Width: 1000, Height: 1000}},
		{rendition.Attachment, social.Media{Type: mp4, Width: 3840, Height: 2160}, social.Media{Type: mp4, Width: 4096, Height: 2160}},
		{rendition.Attachment, social.Media{Type: mp4, FrameRate: 120.5}, social.Media{Type: mp4, FrameRate: 240}},
		{rendition.Attachment, social.Media{Type: "audio/wav", Size: 99<<20 - 1}, social.Media{Type: "audio/wav", Size: 99 << 20}},
		{rendition.Profile, social.Media{Type: png, Size: 8<<20 - 1}, social.Media{Type: png, Size: 8 << 20}},
		{rendition.Emoji, social.Media{Type: gif, Size: 256<<10 - 1}, social.Media{Type: gif, Size: 256 << 10}},
		{rendition.Emoji, social.Media{Type: png}, social.Media{Type: jpeg}},
	} {
		if !rendition.Fits(c.within, c.use) || rendition.Fits(c.beyond, c.use) {
			t.Errorf("the limit is not between %+v and %+v", c.within, c.beyond)
		}
	}
}

func TestARenditionKeepsTheShapeAndNeverGrows(t *testing.T) {
	for _, c := range [][4]int{{8064, 6048, 3325, 2494}, {2000, 3000, 2000, 3000}, {100_000, 400, 16_000, 64}} {
		if _, width, height := rendition.Of(social.Media{Width: c[0], Height: c[1]}, rendition.Attachment); width != c[2] || height != c[3] {
			t.Errorf("%v: got %d × %d", c, width, height)
		}
	}
}
