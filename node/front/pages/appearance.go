package pages

import (
	"cmp"
	"io"
	"strings"

	"grapevine/node/front/console"
	"grapevine/services/social"
)

const accentPrefix = staticPrefix + "accent/"

// accentSheet depends only on its path, so browsers keep it, also for use offline.
func accentSheet(v *visit) error {
	sheet := console.AccentSheet("#" + v.values["colour"])
	if sheet == "" {
		return errNotFound
	}
	v.Header().Set("Content-Type", "text/css; charset=utf-8")
	v.Header().Set("Cache-Control", "public, max-age=2592000")
	_, _ = io.WriteString(v, sheet) // the client went away
	return nil
}

// redirectToIcon serves the paths at which browsers look for an icon by themselves.
func redirectToIcon(form social.IconForm) func(*visit) error {
	return func(v *visit) error { return v.redirect(cmp.Or(v.community(communityWait).IconURL(form), iconPath)) }
}

const defaultLogo = "/console/icon.svg"

// appearance has the URLs that make a page the community's own. Sheet may be empty.
type appearance struct{ Logo, TabIcon, AppIcon, Sheet string }

// Appearance is for the templates.
func (p page) Appearance() appearance {
	c := p.Community
	a := appearance{
		Logo:    cmp.Or(c.IconURL(social.IconHeading), defaultLogo),
		TabIcon: cmp.Or(c.IconURL(social.IconTab), defaultLogo),
		AppIcon: cmp.Or(c.IconURL(social.IconSmall), iconPath),
	}
	if colour, ok := strings.CutPrefix(c.Accent, "#"); ok {
		a.Sheet = accentPrefix + colour + ".css"
	}
	return a
}
