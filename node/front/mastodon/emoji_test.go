package mastodon_test

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"grapevine/node/client"
	"grapevine/node/config"
)

func TestCustomEmojiAppearWhereTheirShortcodesAre(t *testing.T) {
	t.Parallel()
	ada, ctx := signUp(t, "ada"), t.Context()
	operator := client.New(ada.cluster.url(), client.WithToken(config.Secret{1}.OperatorToken()))
	ada.do("PATCH", "/api/v1/accounts/update_credentials", object{"display_name": "Ada :pot:", "note": ":cup:", "fields_attributes": []object{{"name": "likes", "value": ":leaf:"}}})
	id := ada.post(statuses, object{"status": ":cup: :unknown: :cup:", "spoiler_text": ":pot:"}).at("id")
	ada.do("PUT", statuses+"/"+id, object{"status": ":leaf:", "spoiler_text": ":pot:"})
	poll := ada.post(statuses, object{"status": "which?", "poll": object{"options": []string{":cup:", "none"}, "expires_in": 3600}}).at("id")
	page := "/api/v1/accounts/" + ada.id + "/statuses"
	onEveryNode := func(path, want string) {
		t.Helper()
		for _, s := range ada.cluster.servers {
			visitor(t).await(s.URL+page, path, want)
		}
	}
	onEveryNode("*.emojis.#", "0 0") // which is now cached

	for _, shortcode := range []string{"cup", "leaf", "pot"} {
		must(operator.PutEmoji(ctx, shortcode, bytes.NewReader(must(os.ReadFile(movingGIF)))))
		defer operator.RemoveEmoji(ctx, shortcode) // the cluster is shared
	}
	must(operator.UpdateEmoji(ctx, "cup", client.EmojiPatch{Category: new("Tea")}))
	must(operator.UpdateEmoji(ctx, "leaf", client.EmojiPatch{Hidden: new(true)}))
	onEveryNode("1.emojis.*.visible_in_picker", "true false")
	ada.get(page).has("1.emojis.*.shortcode", "pot leaf", "1.account.emojis.*.shortcode", "pot cup leaf", "0.emojis.*.shortcode", "cup")
	ada.get("/api/v1/polls/"+poll).has("emojis.*.shortcode", "cup")
	ada.await(statuses+"/"+id+"/history", "*.emojis.*.shortcode", "pot cup pot leaf")
	listed := ada.get("/api/v1/custom_emojis").has("*.shortcode", "cup pot", "0.category", "Tea")
	if moving, still := visitor(t).get(listed.at("0.url")), visitor(t).get(listed.at("0.static_url")); !strings.HasPrefix(string(moving.body), "GIF") || strings.HasPrefix(string(still.body), "GIF") {
		t.Errorf("the image is %s, and the static one %s", moving.header.Get("Content-Type"), still.header.Get("Content-Type"))
	}

	if err := operator.RemoveEmoji(ctx, "pot"); err != nil {
		t.Fatal(err)
	}
	onEveryNode("1.emojis.*.shortcode", "leaf")
}
