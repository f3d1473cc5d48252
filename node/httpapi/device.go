package httpapi

import (
	"context"
	"strings"
	"unicode"

	"github.com/mileusna/useragent"

	"grapevine/services/social"
)

// maxAgent is the maximum number of bytes of a User-Agent that are examined.
const maxAgent = 512

// deviceOf returns the name of the device that a request comes from: the given one, or else a
// readable name derived from the User-Agent.
func deviceOf(ctx context.Context, given string) string {
	if given != "" {
		return given
	}
	agent := exchangeOf(ctx).r.UserAgent()
	return deviceName(agent[:min(len(agent), maxAgent)])
}

// deviceName shortens a User-Agent to the program and its platform, such as "Safari on iPhone" or
// "curl".
func deviceName(agent string) string {
	a := useragent.Parse(agent)
	name, where := a.Name, a.OS
	if a.IsIOS() && a.Device != "" {
		where = a.Device
	}
	if where != "" {
		name += " on " + where
	}
	name = strings.Map(func(r rune) rune {
		if r == unicode.ReplacementChar || unicode.IsControl(r) {
			return -1
		}
		return r
	}, name)
	short := []rune(strings.TrimSpace(name))
	return string(short[:min(len(short), social.MaxDevice)])
}
