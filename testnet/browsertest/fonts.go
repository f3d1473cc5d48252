//go:build full

package browsertest

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"
)

// Fonts are all the fonts that a browser has, so that a layout does not depend on what else is installed.
type Fonts struct {
	family string   // what every font-family resolves to, except monospace
	files  []string // below fontDir
}

// fontDir is where .ci/test-programs installs them.
const fontDir = "/usr/share/fonts/truetype"

var (
	// WideFonts have Latin letters as wide as Verdana's. They are the default.
	WideFonts = Fonts{"DejaVu Sans", []string{"dejavu/DejaVuSans.ttf", "dejavu/DejaVuSans-Bold.ttf"}}
	// BoldFonts are an eighth wider still, as on a phone that is set to bold text.
	BoldFonts = Fonts{"DejaVu Sans", []string{"dejavu/DejaVuSans-Bold.ttf"}}
	// TallFonts have Arabic letters that reach far beyond their line.
	TallFonts = Fonts{"Noto Sans", []string{
		"noto/NotoSans-Regular.ttf", "noto/NotoSans-Bold.ttf",
		"noto/NotoSansArabic-Regular.ttf", "noto/NotoSansArabic-Bold.ttf",
	}}
)

const fontConfig = `<fontconfig>
  <dir prefix="relative">fonts</dir>
  <cachedir>%s</cachedir>
  <alias><family>monospace</family><prefer><family>DejaVu Sans Mono</family></prefer></alias>
  <match><edit name="family" mode="append_last"><string>%s</string></edit></match>
</fontconfig>`

// option makes a browser see only these fonts. It skips the test if one is missing.
func (f Fonts) option(t testing.TB) chromedp.ExecAllocatorOption {
	t.Helper()
	dir := t.TempDir()
	check := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	check(os.Mkdir(filepath.Join(dir, "fonts"), 0o700))
	for _, name := range append([]string{"dejavu/DejaVuSansMono.ttf"}, f.files...) {
		file := filepath.Join(fontDir, name)
		if _, err := os.Stat(file); err != nil {
			t.Skipf("%s is not installed; see .ci/test-programs", file)
		}
		check(os.Symlink(file, filepath.Join(dir, "fonts", filepath.Base(name))))
	}
	config := filepath.Join(dir, "fonts.conf")
	check(os.WriteFile(config, fmt.Appendf(nil, fontConfig, filepath.Join(dir, "cache"), f.family), 0o600))
	return chromedp.Env("FONTCONFIG_FILE=" + config)
}
