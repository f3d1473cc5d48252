package console_test

import (
	"testing"

	"github.com/chromedp/chromedp"
)

// membersOnly has a cluster of its own, since it closes the community.
func membersOnly(t *testing.T, s *fixture) {
	s = &fixture{s.browser, newTestCluster(t, 1)}
	mia := s.admin(t, "mia")
	mia.call("PATCH", "/v1/community", map[string]string{"name": "Tea Club", "description": "All about tea.", "contact_user": "@mia"})
	post := mia.post("a secret blend")
	admin := s.page(mia, "#/moderation/joining")
	choose := func(name, value string) {
		admin.visible("#rules")
		admin.run(`(s => { s.value = '` + value + `'; s.dispatchEvent(new Event('change', { bubbles: true })) })(document.querySelector('#rules [name=` + name + `]'))`)
	}
	choose("sign_up", "invite")
	admin.shows("#rules", "Anyone can still read")
	choose("members_only", "true")
	choose("sign_up", "open")
	admin.shows("#rules", "Anyone can still sign up")
	admin.send("#rules")
	admin.shows("#say", "Changes saved")
	admin.screenshot("members-only-settings", 1280, 900)
	admin.goTo("#/settings")
	admin.visible("#bio")
	admin.do(chromedp.SetUploadFiles("#avatar-file", mediaTestFiles(t, "media/pictures/testdata/turned6.jpg")))
	admin.until(`document.querySelector('.sample.avatar img')?.naturalWidth === 32`)

	p := open(s.browser, t, mia.url+"/#/public")
	for _, hash := range []string{"#/search", "#/user/" + mia.id, "#/post/" + post} {
		p.goTo(hash)
		p.shows("main", "Only members can read this community")
	}
	p.shows("main", "All about tea.")
	p.visible("#signup")
	p.checkAccessible("members-only")
	p.screenshot("members-only-visitor", 1280, 900)
	p.screenshot("members-only-phone", 390, 800)
	p.until(`!document.querySelector('#nav [href="#/public"], #nav [href="#/search"]') && performance.getEntriesByType('resource').every(r => r.responseStatus < 400)`)
	p.send("#login", "username", "mia", "password", "a long password")
	p.shows(".post .text", "a secret blend")
	p.until(`document.querySelector('.post .face img')?.naturalWidth === 32 && document.querySelector('#account img')?.naturalWidth === 32`)
	p.screenshot("members-only-member", 1280, 900)
	p.checkNoErrors()
}
