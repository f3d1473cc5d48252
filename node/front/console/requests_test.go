package console_test

import "testing"

func notificationRequests(t *testing.T, s *fixture) {
	a, b := s.join(t, "guarded"), s.join(t, "unknown")
	p := s.page(a, "#/notifications/requests")
	p.visible("#policy")
	p.run(`(n => { n.value = 'filter'; n.dispatchEvent(new Event('change', { bubbles: true })) })(document.querySelector('[name=for_not_following]'))`)
	p.shows("#say", "Changes saved")
	b.post("may I, @guarded?")
	p.until(`(r => (r.open('GET', '/v1/notifications/requests', false), r.setRequestHeader('Authorization', 'Bearer ' + localStorage.token), r.send(), r.response.includes('may I')))(new XMLHttpRequest())`)
	p.goTo("#/notifications")
	p.shows("main .title a", "Filtered (1)")
	p.click("main .title a")
	p.shows("#requests li", "may I")
	p.checkAccessible("a notification request")
	p.press("Accept")
	p.shows("#requests", "No requests")
	p.goTo("#/notifications")
	p.shows("#notifications li", "UNKNOWN mentioned you")
}
