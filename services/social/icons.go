package social

import "cmp"

// IconForm is a way of drawing a community's icon or logo, for one kind of place.
type IconForm string

// The forms of an icon. Each is a still PNG.
const (
	// IconHeading keeps the image's proportions. Like IconTab, it is transparent unless a light or a dark page would
	// hide the image.
	IconHeading IconForm = "heading"
	// IconTab is a square for browser tabs.
	IconTab IconForm = "tab"
	// IconSmall and IconLarge are opaque squares, for home screens, notifications and link previews.
	IconSmall IconForm = "small"
	IconLarge IconForm = "large"
	// IconMaskable is an opaque square with the image inside the circle that every mask of a home screen keeps.
	IconMaskable IconForm = "maskable"
)

// IconParam is the query parameter that asks for an IconForm of a community's image.
const IconParam = "icon"

// Side returns the width and height of a form in pixels, at most, or 0 if there is no such form.
func (f IconForm) Side() int {
	switch f {
	case IconTab:
		return 96
	case IconSmall:
		return 192
	case IconHeading:
		return 384
	case IconLarge, IconMaskable:
		return IconSide
	}
	return 0
}

// IconURL returns the path of a form of the community's icon, or of its logo for IconHeading. Each stands in for
// the other. It returns "" if the community has neither.
func (c Community) IconURL(form IconForm) string {
	image := cmp.Or(c.Icon, c.Logo)
	if form == IconHeading {
		image = cmp.Or(c.Logo, c.Icon)
	}
	if image == nil {
		return ""
	}
	return MediaURL(image.ID, false) + "?" + IconParam + "=" + string(form)
}
