package mastodon_test

import (
	"strings"
	"testing"
	"time"

	"grapevine/node/front/mastodon"
	"grapevine/services/content/media"
	"grapevine/services/feeds/push"
	keys "grapevine/services/platform/secrets"
	"grapevine/services/social"
)

func TestEveryPushPayloadFitsAfterEscaping(t *testing.T) {
	t.Parallel()
	const origin = "https://social.example"
	escaped := func(n int) string { return strings.Repeat("&", n) }
	for name, c := range map[string]struct{ text, avatar, origin, icon string }{
		"white space around the text": {"hi" + strings.Repeat("\n", 4000), "https://a.example/b.png", origin, "https://a.example/b.png"},
		"a long avatar":               {escaped(5000), "https://a.example/?" + escaped(480), origin, origin + "/avatars/original/missing.png"},
		"a long origin":               {escaped(5000), "", origin + escaped(4000), ""},
	} {
		payload := mastodon.PushPayload(push.Message{Token: strings.Repeat("t", 2048), Origin: c.origin, Notification: &social.Notification[*social.Post]{
			ID: strings.Repeat("0", 26), Kind: social.NotifyMention, Post: &social.Post{Text: c.text},
			Actors: []social.User{{DisplayName: escaped(social.MaxDisplayName), Avatar: c.avatar}},
		}}, nil)
		if icon := payload.(map[string]any)["icon"]; !push.Fits(payload) || icon != c.icon {
			t.Errorf("%s: %d bytes, with the icon %.80q", name, len(must(social.JSON(payload))), icon)
		}
	}
}

func TestThePushIconOfAMembersOnlyCommunityIsSigned(t *testing.T) {
	t.Parallel()
	signer := &media.Signer{Secrets: keys.NewKeyring(keys.Secret{1}), Now: time.Now, Required: func() bool { return true }}
	avatar := social.MediaURL(social.NewID(1, time.Now()), false)
	payload := mastodon.PushPayload(push.Message{Origin: "https://social.example", Notification: &social.Notification[*social.Post]{
		ID: strings.Repeat("0", 26), Kind: social.NotifyFollow, Actors: []social.User{{Avatar: avatar}},
	}}, signer)
	if icon := payload.(map[string]any)["icon"].(string); !strings.HasPrefix(icon, "https://social.example"+avatar+"?signature=") {
		t.Errorf("the icon is %s", icon)
	}
}
