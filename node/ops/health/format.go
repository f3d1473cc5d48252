package health

import (
	"fmt"
	"strings"

	"grapevine/node/apitypes"
)

// Count formats a number of things: "1 copy", "2 copies".
func Count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	if stem, ok := strings.CutSuffix(noun, "y"); ok && strings.TrimRight(stem, "aeo") == stem {
		return fmt.Sprintf("%d %sies", n, stem)
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// Size formats a number of bytes.
func Size(bytes int64) string {
	value, unit := float64(bytes), "B"
	for _, next := range []string{"KiB", "MiB", "GiB", "TiB"} {
		if value < 1024 {
			break
		}
		value, unit = value/1024, next
	}
	if unit == "B" {
		return fmt.Sprintf("%d B", bytes)
	}
	return fmt.Sprintf("%.1f %s", value, unit)
}

// Numbers formats the format numbers of a build.
func Numbers(f apitypes.Formats) string {
	if f == (apitypes.Formats{}) {
		return "none numbered"
	}
	return fmt.Sprintf("data %d, wire %d, rules %d", f.Data, f.Wire, f.Rules)
}
