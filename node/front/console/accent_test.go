package console_test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/lucasb-eyer/go-colorful"

	"grapevine/node/front/console"
	"grapevine/testnet/testenv"
)

func TestTextKeepsItsContrastWithAnyAccent(t *testing.T) {
	variable, theme := regexp.MustCompile(`--([\w-]+): ?light-dark\((#\w{6}), ?(#\w{6})\)`), string(testenv.Must(os.ReadFile("web/src/styles/theme.css")))
	backgrounds := map[string]string{"on-main": "main", "bad": "ground card soft", "good": "ground card soft", "like": "ground card soft"}
	for _, text := range []string{"ink", "dim", "main"} {
		backgrounds[text] = "ground card soft hover main-soft"
	}
	for n := range 6 * 6 * 6 {
		accent := fmt.Sprintf("#%02x%02x%02x", n/36*51, n/6%6*51, n%6*51)
		for scheme := range 2 {
			luminance := map[string]float64{}
			for _, m := range variable.FindAllStringSubmatch(theme+console.AccentSheet(accent), -1) {
				_, luminance[m[1]], _ = testenv.Must(colorful.Hex(m[2+scheme])).Xyz()
			}
			for text, all := range backgrounds {
				for background := range strings.FieldsSeq(all) {
					if ratio := (luminance[text] + 0.05) / (luminance[background] + 0.05); max(ratio, 1/ratio) < 4.5 {
						t.Fatalf("with %s, %s on %s has a contrast of %.2f", accent, text, background, max(ratio, 1/ratio))
					}
				}
			}
		}
	}
}
