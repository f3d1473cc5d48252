package console

import (
	"fmt"
	"strings"

	"github.com/lucasb-eyer/go-colorful"
)

// tinted has the colours of web/src/styles/theme.css that take the hue of an accent, for the light and the dark theme.
// Each keeps its luminance, and so its contrast with every other.
var tinted = [][3]string{
	{"ground", "#f7f3ef", "#141119"}, {"card", "#ffffff", "#1e1a26"}, {"soft", "#f4eff7", "#2a2535"}, {"hover", "#fcfafc", "#221e2c"},
	{"line", "#e9e2ea", "#332d41"}, {"edge", "#8d8498", "#7d7490"}, {"ink", "#221a2b", "#eee9f4"}, {"dim", "#675d74", "#aaa1ba"},
	{"main-soft", "#eee2fb", "#372853"}, {"main-strong", "#ddc7f7", "#4b3573"}, {"on-main", "#ffffff", "#1d1029"}, {"glow-1", "#e6d3fa", "#2f1a4d"},
}

// The luminance within which text has a contrast of 4.5 on all backgrounds of the light theme, and of the dark one.
const lightest, darkest = 0.13, 0.36

// usualChroma is that of the default accent.
const usualChroma = 0.19

// AccentSheet returns the style sheet for an accent such as #1e7f8c, and "" for any other text.
func AccentSheet(accent string) string {
	chosen, err := colorful.Hex(accent)
	if err != nil {
		return ""
	}
	_, chroma, hue := chosen.OkLch()
	tint := func(hex string) string {
		usual, _ := colorful.Hex(hex) // it is valid
		_, c, _ := usual.OkLch()
		return shade(luminance(usual), c*min(1, chroma/usualChroma), hue)
	}
	var sheet strings.Builder
	fmt.Fprintf(&sheet, "html:root{--accent:%s;--link:var(--main);--main:light-dark(%s,%s)", chosen.Hex(),
		shade(min(luminance(chosen), lightest), chroma, hue), shade(max(luminance(chosen), darkest), chroma, hue))
	for _, t := range tinted {
		fmt.Fprintf(&sheet, ";--%s:light-dark(%s,%s)", t[0], tint(t[1]), tint(t[2]))
	}
	return sheet.String() + "}"
}

func luminance(c colorful.Color) float64 {
	_, y, _ := c.Xyz()
	return y
}

// shade finds the colour with a luminance by bisection.
func shade(wanted, chroma, hue float64) string {
	var c colorful.Color
	for low, high := 0.0, 1.1; high-low > 1e-5; {
		middle := (low + high) / 2
		if c = colorful.OkLch(middle, chroma, hue).Clamped(); luminance(c) < wanted {
			low = middle
		} else {
			high = middle
		}
	}
	return c.Hex()
}
