package console_test

import (
	"fmt"
	"os"
	"regexp"
	"testing"

	"grapevine/services/social"
)

func TestAppHasWordingForEveryNotificationKind(t *testing.T) {
	t.Parallel()
	for file, pattern := range map[string]string{
		"web/src/notifications/wording.ts":   `(?m)^  %s: \{`,
		"web/src/settings/notifications.tsx": `\b%s(:|',) tc?\(`,
	} {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, kind := range social.NotificationKinds() {
			if !regexp.MustCompile(fmt.Sprintf(pattern, kind)).Match(source) {
				t.Errorf("%s has no wording for %s", file, kind)
			}
		}
	}
}
