package social_test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"grapevine/services/social"
)

func TestEveryNotificationKindIsFullyDescribed(t *testing.T) {
	t.Parallel()
	kinds := social.NotificationKinds()
	for _, kind := range kinds {
		info := social.NotificationInfo(kind)
		if info.Code == 0 || social.NotificationKindOf(info.Code) != kind {
			t.Errorf("%s needs a code of its own, has %d", kind, info.Code)
		}
		if info.Subject == 0 {
			t.Errorf("%s needs a subject", kind)
		}
		if info.MastodonType != "" && strings.Count(info.PushTitle, "%s") != 1 {
			t.Errorf("%s needs a push title with one name, has %q", kind, info.PushTitle)
		}
		var p social.NotificationPreferences
		if p.Of(kind) == nil {
			t.Fatalf("%s needs a preference", kind)
		}
		*p.Of(kind) = social.NotifyOff
		if got, err := social.JSON(p); err != nil || strings.TrimSpace(string(got)) != fmt.Sprintf(`{%q:"off"}`, kind) {
			t.Errorf("the preference for %s is encoded as %s: %v", kind, got, err)
		}
	}
	if n := reflect.TypeFor[social.NotificationPreferences]().NumField(); n != len(kinds) {
		t.Errorf("there are %d preferences for %d kinds", n, len(kinds))
	}
}

func TestStoredNotificationCodesNeverChange(t *testing.T) {
	t.Parallel()
	for i, want := range strings.Fields("mention reply like repost follow friend_request friend_accept follow_request quote poll edit new_post") {
		if got := social.NotificationKindOf(uint8(i + 1)); string(got) != want {
			t.Errorf("code %d is %q, want %q", i+1, got, want)
		}
	}
}
