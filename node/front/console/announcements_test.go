package console_test

import "testing"

// announcing has a cluster of its own, since announcements appear on everyone's home page.
func announcing(t *testing.T, s *fixture) {
	s = &fixture{s.browser, newTestCluster(t, 1)}
	mia := s.page(s.admin(t, "mia"), "#/moderation/announcements")
	mia.send("#announce", "text", "Tea at <five>")
	mia.shows(".item .pill", "Published")
	mia.press("Edit")
	mia.send("dialog", "text", "Tea at <six>")
	mia.shows(".item .text", "Tea at <six>")

	ada := s.page(s.join(t, "ada"), "#/home")
	ada.shows(".announcement", "Tea at <six>")
	ada.press("👍")
	ada.shows(".announcement [aria-pressed=true]", "👍 1")
	ada.checkAccessible("an announcement")
	ada.press("Dismiss")
	ada.until(`!document.querySelector('.announcement')`)
	ada.goTo("#/about")
	ada.shows(".announcement", "Tea at <six>")
}
