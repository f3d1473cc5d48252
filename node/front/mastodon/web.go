package mastodon

import (
	"bytes"
	"image"
	"image/color"
	"image/png"
	"net/url"
	"sync"
)

// The default images of accounts. Apps recognize them by these names.
const (
	defaultAvatar = "/avatars/original/missing.png"
	defaultHeader = "/headers/original/missing.png"
)

const healthPath = "/health"

// healthy reports that the process is running.
func healthy(c *call) (any, error) {
	c.Header().Set("Content-Type", "text/plain")
	_, err := c.Write([]byte("OK"))
	return nil, err
}

func (f *Front) webRoutes() {
	f.handle("GET "+healthPath, anyone, "", healthy).open().policy.Exempt = true
	f.handle("GET "+defaultAvatar, anyone, "", picture(400, 400, silhouette)).open()
	f.handle("GET "+defaultHeader, anyone, "", picture(600, 200, func(int, int) bool { return false })).open()
}

// profileURL and tagURL are served by node/front/pages. They have Mastodon's form, which apps recognize.

func (c *call) profileURL(username string) string { return c.base + "/@" + username }

func (c *call) tagURL(tag string) string { return c.base + "/tags/" + url.PathEscape(tag) }

// picture serves a PNG in two greys, which is drawn on first use.
func picture(width, height int, foreground func(x, y int) bool) handler {
	encode := sync.OnceValues(func() ([]byte, error) {
		m := image.NewPaletted(image.Rect(0, 0, width, height), color.Palette{color.Gray{Y: 0xd4}, color.Gray{Y: 0x94}})
		for i := range m.Pix {
			if foreground(i%width, i/width) {
				m.Pix[i] = 1
			}
		}
		var b bytes.Buffer
		err := png.Encode(&b, m)
		return b.Bytes(), err
	})
	return func(c *call) (any, error) {
		file, err := encode()
		if err != nil {
			return nil, err
		}
		c.Header().Set("Content-Type", "image/png")
		c.Header().Set("Cache-Control", "public, max-age=604800")
		if c.f.Signer.Signs() { // a members-only community leaves nothing in shared caches
			c.Header().Set("Cache-Control", "private, max-age=604800")
		}
		_, err = c.Write(file)
		return nil, err
	}
}

// silhouette is a head and shoulders in a square of 400 pixels.
func silhouette(x, y int) bool {
	within := func(cx, cy, r int) bool { return (x-cx)*(x-cx)+(y-cy)*(y-cy) < r*r }
	return within(200, 155, 75) || within(200, 410, 155)
}
