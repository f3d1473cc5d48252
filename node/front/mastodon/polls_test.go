package mastodon_test

import "testing"

func TestAPollHidesItsTotalsAndTakesOneVote(t *testing.T) {
	t.Parallel()
	ada, bob := signUp(t, "ada"), signUp(t, "bob")
	id := ada.publish("which?", "poll", object{"options": []string{"a", "b"}, "expires_in": 600, "multiple": true, "hide_totals": true})
	poll := "/api/v1/polls/" + id
	bob.get(poll).has("voted", false)
	bob.post(poll+"/votes", object{"choices": []int{0, 1}}).has("votes_count", 2, "voters_count", 1, "options.*.votes_count", "<nil> <nil>")
	bob.try("POST", poll+"/votes", object{"choices": []int{0}}).is(422)
	ada.await(poll, "votes_count", 2).has("voted", true, "options.0.votes_count", nil)
}

func TestAnEditReplacesThePollAndTheHistoryKeepsEachVersion(t *testing.T) {
	t.Parallel()
	ada, bob := signUp(t, "ada"), signUp(t, "bob")
	id := ada.publish("one", "spoiler_text", "food")
	one, poll := statuses+"/"+id, "/api/v1/polls/"+id
	ask := func(text string, options ...string) reply {
		return ada.do("PUT", one, object{"status": text, "poll": object{"options": options, "expires_in": 600}})
	}
	ask("two", "a", "b")
	bob.await(poll, "voted", false)
	bob.post(poll+"/votes", object{"choices": []int{1}})
	ask("three", "a", "b")
	ada.await(poll, "options.*.votes_count", "0 1")
	ask("four", "b", "a").has("poll.options.*.votes_count", "0 0", "poll.voters_count", 0)
	bob.await(poll, "voted", false)
	bob.post(poll+"/votes", object{"choices": []int{0}}).has("options.*.votes_count", "1 0")
	ada.do("PUT", one, object{"status": "five"}).has("poll", nil)
	ada.get(one+"/history").has("0.spoiler_text", "food", "0.poll", nil, "1.spoiler_text", "", "2.poll.options.*.title", "a b", "3.poll.options.*.title", "b a", "4.poll", nil)
}
