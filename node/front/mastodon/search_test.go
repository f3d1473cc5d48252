package mastodon_test

import (
	"net/url"
	"strings"
	"testing"
)

func TestSearchFindsAccountsStatusesAndHashtags(t *testing.T) {
	t.Parallel()
	ada, bob, cy := signUp(t, "seeker"), signUp(t, "sought"), signUp(t, "sought")
	const search = "/api/v2/search?q="
	word := "w" + strings.ReplaceAll(bob.name, "_", "") + "w"
	older, newer := bob.publish(word+" #"+word), cy.publish(word+" #"+word)
	ada.await(search+word, "statuses.*.id", newer+" "+older)
	ada.await(search+word+"&type=hashtags", "hashtags.*.name", word).has("statuses.#", 0)
	for _, narrower := range []string{"&offset=1", "&max_id=" + newer, "&account_id=" + bob.id} {
		ada.await(search+word+"&type=statuses"+narrower, "statuses.*.id", older)
	}
	ada.get(search+"@"+bob.name+"@127.0.0.1&resolve=true").has("accounts.0.id", bob.id)
	ada.get(search+url.QueryEscape(`"(`)).has("statuses.#", 0, "accounts.#", 0)
	address := ada.get(statuses + "/" + older).at("url")
	base, _, _ := strings.Cut(address, "/@")
	ada.get(base+search+url.QueryEscape(address)).has("statuses.*.id", older)

	ada.post(accounts+bob.id+"/follow", nil)
	bob.post(accounts+cy.id+"/follow", nil)
	ada.await(accounts+"search?q=sough&following=true", "*.id", bob.id)
	ada.await("/api/v2/suggestions", "0.account.id", cy.id)
	ada.await("/api/v1/directory?limit=2&offset=1", "#", 2)
	visitor(t).get("/api/v1/trends/tags")
}
