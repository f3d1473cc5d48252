package console_test

import (
	"testing"

	"github.com/chromedp/chromedp"
)

func customEmoji(t *testing.T, s *fixture) {
	ada := s.admin(t, "potter")
	ada.call("PATCH", "/v1/users/me", map[string]string{"display_name": "Ada :teapot:"})
	ada.post("at 10:30:00, :teapot: or :nothing:")
	p := s.page(ada, "#/moderation/emoji")
	p.visible("#emoji")
	p.do(chromedp.SetUploadFiles("#emoji [name=file]", mediaTestFiles(t, "media/pictures/testdata/moving.gif")))
	p.send("#emoji", "shortcode", "teapot")
	p.press("Edit")
	p.send("dialog", "category", "Tea")
	p.shows("main .pill", "Tea")

	reader := s.page(ada, "#/user/@potter")
	reader.until(`['h1', '.post .person', '.post .text'].every(place => document.querySelector(place + ' img[alt=":teapot:"]')?.naturalWidth > 0)`)
	reader.shows(".post .text", "or :nothing:")

	reader.click("#nav .new")
	reader.fill("#new-text", "tea")
	reader.click("button[aria-label=Emoji]")
	reader.click(".picker [aria-label=Tea] [title=teapot]:has(img)")
	reader.has("#new-text", "tea :teapot: ")
}
