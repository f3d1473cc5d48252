package federation_test

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/fediverse"
)

// twinStory is what happens between ada, who is in one cluster, and bob and cy in the other. A second story
// runs in the other direction, with the same names.
type twinStory struct {
	t            *testing.T
	ctx          context.Context
	ada, bob, cy *twinMember
	neighbour    *twinMember // the cy of ada's cluster, whom bob does not follow
}

func TestTwoClustersFederateInBothDirectionsWhileEachLosesANode(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var network fediverse.Network
		withTwinCluster(t, &network, "vine.example", func(vine *twinCluster) {
			withTwinCluster(t, &network, "oak.example", func(oak *twinCluster) {
				vineCy, oakCy := vine.member("cy"), oak.member("cy")
				stories := []twinStory{
					{t, t.Context(), vine.member("ada"), oak.member("bob"), oakCy, vineCy},
					{t, t.Context(), oak.member("ada"), vine.member("bob"), vineCy, oakCy},
				}
				tell := func(chapters ...func(twinStory)) {
					for _, chapter := range chapters {
						for _, story := range stories {
							chapter(story)
						}
					}
				}
				tell(twinStory.followBringsRecentPosts, twinStory.lookUps, twinStory.mentionOfAStranger, twinStory.visibilities, twinStory.content, twinStory.edits)
				twinNodesDie(stories)
				tell(twinStory.likesAndReposts, twinStory.pins, twinStory.threads, twinStory.polls, twinStory.quotes, twinStory.deletions,
					twinStory.profiles, twinStory.followRequests, twinStory.blocks, twinStory.reports, twinStory.moves, twinStory.accountDeletion)
				tell(twinStory.exportMoves)
				stories[0].moderation()
				vine.Converge()
				oak.Converge()
			})
		})
	})
}

func (s twinStory) followBringsRecentPosts() {
	pinned := s.ada.posts(client.NewPost{Text: "pinned long ago"})
	s.ok(s.ada.Pin(s.ctx, pinned.ID))
	s.ada.posts(client.NewPost{Text: "for earlier followers", Visibility: social.Followers})
	s.ada.posts(client.NewPost{Text: "stays here", LocalOnly: true})
	s.ada.posts(client.NewPost{Text: "before the lookup"})
	s.ada.cluster.Converge()
	s.is("the account at ada's address", s.bob.lookUp("@"+s.ada.address), s.ada.abroad)
	s.becomes("ada's posts", "before the lookup | pinned long ago", func() any { return twinTexts(s.bob.UserPosts(s.ctx, s.ada.abroad, twinPage)) })
	s.becomes("ada's pins", "pinned long ago", func() any { return twinTexts(s.bob.Pins(s.ctx, s.ada.abroad)) })
	s.ada.posts(client.NewPost{Text: "before the follow"})
	s.ok(s.bob.Follow(s.ctx, s.bob.id, s.ada.abroad))
	s.becomes("ada's followers", s.bob.address, func() any { return twinNames(s.ada.Followers(s.ctx, s.ada.id, twinPage)) })
	s.follows(s.bob, true, false)
	s.becomes("who notified ada of a follow", s.bob.address, func() any { return s.ada.notified(social.NotifyFollow, "") })
	s.becomes("bob's home", "before the follow | before the lookup | pinned long ago", func() any { return twinTexts(s.bob.Home(s.ctx, twinPage)) })
}

func (s twinStory) lookUps() {
	site := "https://" + s.cy.cluster.host
	s.is("the account at cy's page", s.ada.lookUp(site+"/@cy"), s.cy.abroad)
	s.is("the account at cy's URI", s.ada.lookUp(s.cy.uri()), s.cy.abroad)
	s.is("cy's username", s.ada.addressOf(s.cy.abroad), s.cy.address)
	s.is("the account at an unused address", s.ada.lookUp("@nobody@"+s.cy.cluster.host), "")
	s.cy.cluster.Converge()
	p := s.cy.posts(client.NewPost{Text: "nobody follows me"})
	private := s.cy.posts(client.NewPost{Text: "nor reads this", Visibility: social.Followers})
	local := s.cy.posts(client.NewPost{Text: "nor this", LocalOnly: true})
	s.cy.cluster.Converge()
	found := s.ada.lookUp(site + "/@cy/" + p.ID)
	s.readsTheSame(found, p.ID)
	s.is("the post at its URI", s.ada.lookUp(s.cy.uriOf(p)), found)
	s.is("the post for followers at its URI", s.ada.lookUp(s.cy.uriOf(private)), "")
	s.is("the local post at its URI", s.ada.lookUp(s.cy.uriOf(local)), "")
}

func (s twinStory) mentionOfAStranger() {
	dan := s.bob.cluster.member("dan")
	s.bob.cluster.Converge()
	p := s.neighbour.posts(client.NewPost{Text: "hello @" + dan.address})
	s.is("the post that dan gets", dan.reads(s.arrives(s.neighbour, p, dan.Mentions)), s.neighbour.reads(p.ID))
}

func (s twinStory) visibilities() {
	local := s.ada.posts(client.NewPost{Text: "local, @" + s.bob.address, LocalOnly: true})
	_, public := s.shares(client.NewPost{Text: "public"})
	_, unlisted := s.shares(client.NewPost{Text: "unlisted", Visibility: social.Unlisted})
	_, followers := s.shares(client.NewPost{Text: "followers", Visibility: social.Followers})
	secret := s.ada.posts(client.NewPost{Text: "@" + s.cy.address + " a secret", Visibility: social.Direct})
	direct := s.arrives(s.ada, secret, s.cy.Mentions)
	s.is("the direct post", s.cy.reads(direct), s.ada.reads(secret.ID))

	visitor := &twinMember{Client: s.bob.cluster.client(""), cluster: s.bob.cluster}
	for id, want := range map[string]string{public: "bob cy visitor", unlisted: "bob cy visitor", followers: "bob", direct: "cy"} {
		var readers []string
		for name, m := range map[string]*twinMember{"bob": s.bob, "cy": s.cy, "visitor": visitor} {
			if m.reads(id) != "status 404" {
				readers = append(readers, name)
			}
		}
		s.is("the readers of "+id, strings.Join(slices.Sorted(slices.Values(readers)), " "), want)
	}
	timeline := mustValue(s.cy.Public(s.ctx, social.PageRequest{Limit: 1}, social.PostFilter{Author: s.ada.abroad}))
	s.is("ada's latest post on the public timeline", twinTexts(timeline.Page, nil), "public")
	s.is("the local post at its URI", s.bob.lookUp(s.ada.uriOf(local)), "")
	s.is("bob's mentions", twinTexts(s.bob.Mentions(s.ctx, twinPage)), "")

	answer := s.cy.posts(client.NewPost{Text: "@" + s.ada.address + " safe with me", Visibility: social.Direct, ReplyTo: direct})
	s.is("the direct reply", s.ada.reads(s.arrives(s.cy, answer, s.ada.Mentions)), s.cy.reads(answer.ID))
}

func (s twinStory) content() {
	for _, text := range twinWordings {
		s.shares(client.NewPost{Text: text})
	}
	tag := "Harvest_" + strings.TrimSuffix(s.ada.cluster.host, ".example")
	mustValue(s.ada.cluster.operator.PutEmoji(s.ctx, "grape", twinPicture(12, 12)))
	s.becomes("the number of emoji", 1, func() any { return len(mustValue(s.ada.Emoji(s.ctx)).Items) })
	picture := mustValue(s.ada.Upload(s.ctx, twinPicture(30, 20), `A "grey" <vine> & sky`))
	mustValue(s.ada.UpdateMedia(s.ctx, picture.ID, social.MediaChange{Focus: &social.Focus{X: 0.5, Y: -0.25}}))
	hers, his := s.shares(client.NewPost{
		Text:           fmt.Sprintf("Hallo @%s und @bob, #%s :grape:", s.bob.address, tag),
		ContentWarning: `Wine & <cheese>, "AT&T"`, Language: "de-CH", Media: []string{picture.ID},
	})
	p := mustValue(s.bob.GetPost(s.ctx, his))
	s.is("the post's page", p.Origin.URL, "https://"+s.ada.cluster.host+"/@ada/"+hers)
	s.is("the picture", s.bob.loads(p.Media[0].URL), "30x20")
	s.is("its preview", s.bob.loads(p.Media[0].PreviewURL), "30x20")
	if len(p.Origin.Emoji) != 1 {
		s.t.Fatalf("the post has the emoji %v", p.Origin.Emoji)
	}
	s.is("the emoji", p.Origin.Emoji[0].Shortcode+" "+s.bob.loads(p.Origin.Emoji[0].URL), "grape 12x12")
	s.becomes("who mentioned bob", s.ada.address, func() any { return s.bob.notified(social.NotifyMention, his) })
	s.becomes("the hashtag's posts", p.Text, func() any { return twinTexts(s.cy.Tagged(s.ctx, tag, twinPage)) })
	s.shares(client.NewPost{Media: []string{mustValue(s.ada.Upload(s.ctx, twinPicture(8, 8), "")).ID}, Sensitive: true})
}

// twinWordings are texts that HTML could change on the way.
var twinWordings = []string{
	"<b>1 < 2</b> &amp; \"quoted\" 'text' 🍇 \u200d שלום",
	"one line\nanother\n\na paragraph",
	"see https://example.org/a_(b)?c=1&d=%C3%A9#e, https://example.org/é and https://example.org.",
	"#Élan #two_words #日本語, no#tag, @nobody, mail@example.org and @nobody@nowhere.example",
	"if ripe:\n    pick()  # now\n\n the end",
}

func (s twinStory) edits() {
	first := mustValue(s.ada.Upload(s.ctx, twinPicture(4, 4), "the first"))
	hers, his := s.shares(client.NewPost{Text: "a tpyo #old", ContentWarning: "careful", Language: "en", Media: []string{first.ID}})
	second := mustValue(s.ada.Upload(s.ctx, twinPicture(6, 6), "the second"))
	mustValue(s.ada.EditPost(s.ctx, hers, client.PostPatch{
		Text: "a typo #new @" + s.cy.address, ContentWarning: new(""), Language: new("fr"), Media: &[]string{second.ID},
	}))
	s.readsTheSame(hers, his)
	s.is("the new picture", s.bob.loads(mustValue(s.bob.GetPost(s.ctx, his)).Media[0].URL), "6x6")
	s.becomes("who mentioned cy", s.ada.address, func() any { return s.cy.notified(social.NotifyMention, his) })
	s.becomes("the number of versions", 2, func() any { return len(mustValue(s.bob.PostHistory(s.ctx, his, twinPage)).Items) })
	s.ok(s.ada.SetQuotePolicy(s.ctx, hers, social.QuoteNobody))
	s.readsTheSame(hers, his)
}

// twinNodesDie kills a node of each cluster while posts are under way in both directions.
func twinNodesDie(stories []twinStory) {
	var want []string
	for i := range 8 {
		want = slices.Insert(want, 0, fmt.Sprint("under way ", i))
		for _, s := range stories {
			s.ada.posts(client.NewPost{Text: want[0]})
		}
		if i == 2 || i == 3 {
			stories[i%2].ada.cluster.kill(i)
		}
	}
	for _, s := range stories {
		s.becomes("bob's home", strings.Join(want, " | "), func() any { return twinTexts(s.bob.Home(s.ctx, social.PageRequest{Limit: len(want)})) })
	}
}

func (s twinStory) likesAndReposts() {
	hers, his := s.shares(client.NewPost{Text: "like me"})
	reactions := func() any {
		return fmt.Sprintf("liked by [%s], reposted by [%s]", twinNames(s.ada.Likes(s.ctx, hers, twinPage)), twinNames(s.ada.Reposts(s.ctx, hers, twinPage)))
	}
	for range 2 { // what was undone can be done again
		s.ok(s.bob.Like(s.ctx, his))
		s.ok(s.cy.Repost(s.ctx, his, ""))
		s.becomes("ada's post", fmt.Sprintf("liked by [%s], reposted by [%s]", s.bob.address, s.cy.address), reactions)
		s.becomes("who notified ada", s.bob.address+" "+s.cy.address, func() any {
			return s.ada.notified(social.NotifyLike, hers) + " " + s.ada.notified(social.NotifyRepost, hers)
		})
		s.ok(s.bob.Unlike(s.ctx, his))
		s.ok(s.cy.Unrepost(s.ctx, his))
		s.becomes("ada's post", "liked by [], reposted by []", reactions)
	}

	unknown := s.neighbour.posts(client.NewPost{Text: "news to the other cluster"})
	latest := func() any { return twinTexts(s.bob.Home(s.ctx, social.PageRequest{Limit: 1})) }
	s.ok(s.ada.Repost(s.ctx, unknown.ID, ""))
	s.becomes("bob's latest post at home", "reposted: "+unknown.Text, latest)
	s.ok(s.ada.Unrepost(s.ctx, unknown.ID))
	s.becomes("bob's latest post at home", "like me", latest)
}

func (s twinStory) pins() {
	hers, _ := s.shares(client.NewPost{Text: "pinned now"})
	pins := func() any { return twinTexts(s.cy.Pins(s.ctx, s.ada.abroad)) }
	s.ok(s.ada.Pin(s.ctx, hers))
	s.becomes("ada's pins", "pinned now | pinned long ago", pins)
	s.ok(s.ada.Unpin(s.ctx, hers))
	s.becomes("ada's pins", "pinned long ago", pins)
}

func (s twinStory) threads() {
	thread := func(m *twinMember, id string) func() any {
		return func() any {
			found, err := m.Thread(s.ctx, id, twinPage)
			return twinTexts(social.Page[social.Post]{Items: slices.Concat(found.Ancestors, []social.Post{found.Post}, found.Descendants)}, err)
		}
	}
	root := s.neighbour.posts(client.NewPost{Text: "root"})
	parent := s.neighbour.posts(client.NewPost{Text: "parent", ReplyTo: root.ID})
	hers, his := s.shares(client.NewPost{Text: "ada joins", ReplyTo: parent.ID})
	below := s.neighbour.posts(client.NewPost{Text: "below", ReplyTo: hers})
	s.neighbour.posts(client.NewPost{Text: "further below", ReplyTo: below.ID})
	s.neighbour.posts(client.NewPost{Text: "private", ReplyTo: hers, Visibility: social.Followers})
	s.ada.cluster.Converge()
	const whole = "root | parent | ada joins | below | further below"
	s.becomes("the thread for bob", whole, thread(s.bob, his))

	reply := s.bob.posts(client.NewPost{Text: "bob answers", ReplyTo: his})
	s.becomes("the thread for ada", whole+" | bob answers", thread(s.ada, hers))
	copied := mustValue(s.ada.Thread(s.ctx, hers, twinPage)).Descendants[2]
	s.is("the reply's URI", s.ada.uriOf(copied), s.bob.uriOf(reply))
	s.becomes("who replied to ada", s.bob.address, func() any { return s.ada.notified(social.NotifyReply, copied.ID) })
	s.is("who also mentioned her", s.ada.notified(social.NotifyMention, copied.ID), "")
	s.ok(s.bob.DeletePost(s.ctx, reply.ID))
	s.becomes("the thread for ada", whole, thread(s.ada, hers))
}

func (s twinStory) polls() {
	options := []string{"red & <dry>", "white", "rosé"}
	hers, his := s.shares(client.NewPost{Text: "one?", Poll: &social.NewPoll{Options: options, EndsAt: time.Now().Add(time.Hour)}})
	hersMany, hisMany := s.shares(client.NewPost{Text: "several?", Poll: &social.NewPoll{Options: options, EndsAt: time.Now().Add(12 * time.Second), Multiple: true}})
	s.ok(s.bob.Vote(s.ctx, his, 0))
	s.ok(s.neighbour.Vote(s.ctx, hers, 1))
	s.ok(s.bob.Vote(s.ctx, hisMany, 0, 2))
	s.ok(s.cy.Vote(s.ctx, hisMany, 2))
	tally := func(m *twinMember, id string) func() any {
		return func() any {
			poll := mustValue(m.GetPost(s.ctx, id)).Poll
			return fmt.Sprint(poll.Voters, " voters: ", poll.Options[0].Votes, poll.Options[1].Votes, poll.Options[2].Votes)
		}
	}
	s.becomes("ada's tally", "2 voters: 1 1 0", tally(s.ada, hers))
	s.becomes("ada's tally of several choices", "2 voters: 1 0 2", tally(s.ada, hersMany))
	s.becomes("bob's tally", "2 voters: 1 1 0", tally(s.bob, his))
	s.readsTheSame(hers, his)
	s.becomes("who told bob that a poll has ended", s.ada.address, func() any { return s.bob.notified(social.NotifyPoll, hisMany) })
	s.readsTheSame(hersMany, hisMany)
	s.is("bob's choices", fmt.Sprint(mustValue(s.bob.GetPost(s.ctx, hisMany)).Poll.Choices), "[0 2]")
	s.is("the replies to a poll", len(mustValue(s.ada.Thread(s.ctx, hers, twinPage)).Descendants), 0)
}

func (s twinStory) quotes() {
	hers, his := s.shares(client.NewPost{Text: "quote me"})
	quote := s.bob.posts(client.NewPost{Text: "well said", Quote: his})
	copied := s.arrives(s.bob, quote, func(ctx context.Context, page social.PageRequest, _ ...social.PostFilter) (social.Page[social.Post], error) {
		return s.ada.Quotes(ctx, hers, page)
	})
	s.readsTheSame(copied, quote.ID)
	s.becomes("who quoted ada", s.bob.address, func() any { return s.ada.notified(social.NotifyQuote, copied) })
	s.becomes("the approval that others are shown", "https://"+s.ada.cluster.host+"/ap/posts/"+hers+"/quotes/"+copied, func() any {
		var note struct{ QuoteAuthorization string }
		s.bob.cluster.Expect(http.StatusOK, 0, nil, "GET", "/ap/posts/"+quote.ID, nil, &note)
		return note.QuoteAuthorization
	})
	s.ok(s.ada.RevokeQuote(s.ctx, hers, copied))
	s.becomes("what bob's post quotes", "", func() any { return mustValue(s.bob.GetPost(s.ctx, quote.ID)).Quote })
	s.becomes("the copy, which keeps the link that it came with", "well said\n\nRE: https://"+s.ada.cluster.host+"/@ada/"+hers, func() any {
		return mustValue(s.ada.GetPost(s.ctx, copied)).Text
	})

	original := s.neighbour.posts(client.NewPost{Text: "a neighbour's words"})
	s.shares(client.NewPost{Text: "look", Quote: original.ID})
	s.shares(client.NewPost{Text: "as I said", Quote: hers})

	_, restricted := s.shares(client.NewPost{Text: "only followers may quote", QuotePolicy: social.QuoteFollowers})
	_, err := s.cy.Post(s.ctx, client.NewPost{Text: "may I?", Quote: restricted})
	s.is("the status of a stranger's quote", client.StatusOf(err), http.StatusUnprocessableEntity)
}

func (s twinStory) deletions() {
	for _, v := range []social.Visibility{social.Public, social.Followers, social.Direct} {
		p := s.ada.posts(client.NewPost{Text: "@" + s.bob.address + " soon gone", Visibility: v, ToMentions: v == social.Followers})
		his := s.arrives(s.ada, p, s.bob.Mentions)
		s.ok(s.ada.DeletePost(s.ctx, p.ID))
		s.isGone(s.bob, his)
		s.is("the deleted post at its URI", s.bob.lookUp(s.ada.uriOf(p)), "")
	}
}

func (s twinStory) profiles() {
	profile := func(m *twinMember, id string) string {
		u := mustValue(m.Account(s.ctx, id))
		pictures := slices.DeleteFunc([]string{u.Avatar, u.Header}, func(url string) bool { return url == "" })
		for i, url := range pictures {
			pictures[i] = m.loads(url)
		}
		return fmt.Sprintf("%q %q %q, pictures %v, bot %v, undiscoverable %v", u.DisplayName, u.Bio, u.Fields, pictures, u.Bot, u.Undiscoverable)
	}
	isShown := func() {
		s.t.Helper()
		s.becomes("ada's profile", profile(s.ada, s.ada.id), func() any { return profile(s.bob, s.ada.abroad) })
	}
	mustValue(s.ada.UpdateUser(s.ctx, s.ada.id, client.UserPatch{
		DisplayName: new("Ada <L> & :grape:"), Bio: new("I grow #grapes.\n\nSee https://example.org/ada"), Bot: new(true), Undiscoverable: new(true),
		Fields: &[]social.ProfileField{{Name: "Site & more", Value: "https://example.org/?a=1&b=2"}, {Name: "Likes", Value: "<wine>"}},
	}))
	mustValue(s.ada.SetAvatar(s.ctx, s.ada.id, twinPicture(16, 16)))
	mustValue(s.ada.SetHeader(s.ctx, s.ada.id, twinPicture(48, 16)))
	isShown()
	s.ok(s.ada.RemoveAvatar(s.ctx, s.ada.id))
	mustValue(s.ada.UpdateUser(s.ctx, s.ada.id, client.UserPatch{Username: new("lovelace"), Bio: new(""), Bot: new(false)}))
	isShown()
	s.ada.address = "lovelace@" + s.ada.cluster.host
	s.becomes("ada's new address", s.ada.address, func() any { return s.bob.addressOf(s.ada.abroad) })
	s.is("the account at her new address", s.cy.lookUp("@"+s.ada.address), s.ada.abroad)
}

func (s twinStory) followRequests() {
	asks := func() {
		s.t.Helper()
		s.ok(s.cy.Follow(s.ctx, s.cy.id, s.ada.abroad))
		s.follows(s.cy, false, true)
	}
	mustValue(s.ada.UpdateUser(s.ctx, s.ada.id, client.UserPatch{Locked: new(true)}))
	s.becomes("ada is locked", true, func() any { return mustValue(s.cy.Account(s.ctx, s.ada.abroad)).Locked })
	asks()
	s.becomes("who asked ada", s.cy.address, func() any { return s.ada.notified(social.NotifyFollowRequest, "") })
	s.ok(s.ada.DeclineFollower(s.ctx, s.cy.abroad))
	s.follows(s.cy, false, false)

	asks()
	s.ok(s.cy.Unfollow(s.ctx, s.cy.id, s.ada.abroad))
	s.follows(s.cy, false, false)

	asks()
	s.ok(s.ada.ApproveFollower(s.ctx, s.cy.abroad))
	s.follows(s.cy, true, false)
	private := s.arrives(s.ada, s.ada.posts(client.NewPost{Text: "welcome", Visibility: social.Followers}), s.cy.Home)
	s.ok(s.ada.RemoveFollower(s.ctx, s.cy.abroad))
	s.follows(s.cy, false, false)
	s.isGone(s.cy, private)

	mustValue(s.ada.UpdateUser(s.ctx, s.ada.id, client.UserPatch{Locked: new(false)}))
	s.ok(s.bob.Unfollow(s.ctx, s.bob.id, s.ada.abroad))
	s.follows(s.bob, false, false)
	s.ok(s.bob.Follow(s.ctx, s.bob.id, s.ada.abroad))
	s.follows(s.bob, true, false)
}

func (s twinStory) blocks() {
	hers, his := s.shares(client.NewPost{Text: "before the block"})
	s.ok(s.ada.BlockUser(s.ctx, s.ada.id, s.bob.abroad))
	s.follows(s.bob, false, false)
	s.isGone(s.bob, his)
	s.is("the status of a blocked account's follow", client.StatusOf(s.bob.Follow(s.ctx, s.bob.id, s.ada.abroad)), http.StatusForbidden)
	s.is("what cy sees", s.cy.reads(his), s.ada.reads(hers))
	s.ok(s.ada.UnblockUser(s.ctx, s.ada.id, s.bob.abroad))
	s.becomes("what bob sees", s.ada.reads(hers), func() any { return s.bob.reads(his) })
	s.ok(s.bob.Follow(s.ctx, s.bob.id, s.ada.abroad))
	s.follows(s.bob, true, false)
}

func (s twinStory) accountDeletion() {
	_, his := s.shares(client.NewPost{Text: "goodbye"})
	s.ok(s.ada.DeleteUser(s.ctx, s.ada.id, testPassword))
	s.becomes("the status of ada's profile", http.StatusNotFound, func() any {
		_, err := s.bob.Account(s.ctx, s.ada.abroad)
		return client.StatusOf(err)
	})
	s.isGone(s.bob, his)
	s.becomes("whom bob follows", "", func() any { return twinNames(s.bob.Following(s.ctx, s.bob.id, twinPage)) })
	s.is("the account at her address", s.bob.lookUp("@"+s.ada.address), "")
}

func (s twinStory) reports() {
	hers, his := s.shares(client.NewPost{Text: "rude"})
	mustValue(s.cy.Report(s.ctx, social.NewReport{User: s.ada.abroad, Reason: "spam", Comment: "stays at home"}))
	mustValue(s.bob.Report(s.ctx, social.NewReport{Post: his, Reason: "spam", Comment: "see for yourself", Forward: true}))
	s.becomes("the reports about ada", fmt.Sprintf("[%s by %s: see for yourself]", hers, s.bob.cluster.host), func() any {
		var about []string
		for _, r := range mustValue(s.ada.cluster.operator.Reports(s.ctx, "open", twinPage)).Items {
			if r.User == s.ada.id && r.Reporter != s.bob.abroad {
				about = append(about, r.Post+" by "+r.Server+": "+r.Comment)
			}
		}
		return fmt.Sprint(about)
	})
}

// moves has an account move from ada's cluster to bob's, with followers in both.
func (s twinStory) moves() {
	old, now := s.ada.cluster.member("eve_old"), s.bob.cluster.member("eve_new")
	s.ada.cluster.Converge()
	s.bob.cluster.Converge()
	s.ok(s.neighbour.Follow(s.ctx, s.neighbour.id, old.id))
	s.ok(s.cy.Follow(s.ctx, s.cy.id, s.cy.lookUp("@"+old.address)))
	s.ok(old.Follow(s.ctx, old.id, s.neighbour.id))
	followers := func(m *twinMember) func() any {
		return func() any { return twinNames(m.Followers(s.ctx, m.id, twinPage)) }
	}
	s.becomes("the old account's followers", "cy "+s.cy.address, followers(old))

	move := social.Move{To: "@" + now.address, Password: "a long password"}
	_, err := old.Move(s.ctx, "me", move)
	s.is("the status of a move without an alias", client.StatusOf(err), http.StatusUnprocessableEntity)
	mustValue(now.SetAliases(s.ctx, "me", "@"+old.address))
	s.bob.cluster.Converge()
	mustValue(old.Move(s.ctx, "me", move))
	s.becomes("the new account's followers", "cy "+s.neighbour.address, followers(now))
	s.becomes("the old account's followers", "", followers(old))

	var follows bytes.Buffer
	s.ok(old.Export(s.ctx, "me", "following", &follows))
	mustValue(now.Import(s.ctx, "me", "", &follows))
	s.becomes("whom the new account follows", s.neighbour.address, func() any { return twinNames(now.Following(s.ctx, now.id, twinPage)) })
}

// exportMoves takes an account's export from ada's cluster to bob's. Both have a member called cy.
func (s twinStory) exportMoves() {
	old, now := s.ada.cluster.member("fay_old"), s.bob.cluster.member("fay_new")
	s.ada.cluster.Converge()
	s.bob.cluster.Converge()
	s.ok(old.Follow(s.ctx, old.id, s.neighbour.id))
	// Each cluster stores both polls, under different IDs.
	poll := &social.NewPoll{Options: []string{"yes", "no"}, EndsAt: time.Now().Add(time.Hour)}
	theirs := s.neighbour.posts(client.NewPost{Text: "from the old community", Poll: poll})
	ours := s.cy.posts(client.NewPost{Text: "from the new one", Poll: poll})
	s.ada.cluster.Converge()
	s.bob.cluster.Converge()
	now.lookUp(s.neighbour.uriOf(theirs))
	for _, id := range []string{theirs.ID, old.lookUp(s.cy.uriOf(ours))} {
		s.ok(old.Like(s.ctx, id))
		s.ok(old.Bookmark(s.ctx, id))
		s.ok(old.Vote(s.ctx, id, 0))
	}
	s.ok(old.BlockUser(s.ctx, old.id, old.lookUp("@"+s.bob.address)))
	s.ada.cluster.Converge()
	s.bob.cluster.Converge()

	var export bytes.Buffer
	s.becomes("the exported likes and votes, which fan-out lists", 4, func() any {
		export.Reset()
		s.ok(old.Export(s.ctx, "me", "", &export))
		return strings.Count(export.String(), `"type":"like"`) + strings.Count(export.String(), `"type":"vote"`)
	})
	done := mustValue(now.Import(s.ctx, "me", "", &export))
	counts := fmt.Sprint(done.Likes, done.Bookmarks, done.Votes, done.Skipped)
	s.is("the likes, bookmarks, votes and skipped lines", counts, "2 2 2 []")
	following := func() any { return twinNames(now.Following(s.ctx, now.id, twinPage)) }
	s.becomes("whom the new account follows", s.neighbour.address, following)
	s.is("whom it blocks", twinNames(now.Blocks(s.ctx, now.id, twinPage)), "bob")
	s.ok(now.Unfollow(s.ctx, now.id, s.neighbour.abroad))
}

// moderation has bob's cluster require signed fetches, and limit and suspend the other.
func (s twinStory) moderation() {
	admin, host := s.cy.cluster.operator, s.neighbour.cluster.host
	mustValue(admin.ChangeSettings(s.ctx, social.SettingsPatch{SignedFetches: new(true)}))
	s.ok(s.cy.Follow(s.ctx, s.cy.id, s.neighbour.abroad))
	theirs := s.cy.posts(client.NewPost{Text: "for those who sign"})
	s.becomes("the status of an unsigned fetch", http.StatusUnauthorized, func() any { return s.cy.cluster.Do(0, nil, "GET", "/ap/posts/"+theirs.ID, nil, nil) })
	s.becomes("a signed fetch finds the post", true, func() any { return s.neighbour.lookUp(s.cy.uriOf(theirs)) != "" })
	s.becomes("cy follows", true, func() any { return mustValue(s.cy.Relation(s.ctx, s.cy.id, s.neighbour.abroad)).Following })

	copied := s.arrives(s.neighbour, s.neighbour.posts(client.NewPost{Text: "loud"}), s.cy.Home)
	public := func() any {
		return twinTexts(mustValue(s.bob.Public(s.ctx, social.PageRequest{Limit: 1}, social.PostFilter{Author: s.neighbour.abroad})).Page, nil)
	}
	s.becomes("the public timeline", "loud", public)
	mustValue(admin.SetDomainRule(s.ctx, host, social.NewDomainRule{Action: social.DomainLimit}))
	s.becomes("the public timeline", "", public)
	s.is("a follower's home", twinTexts(s.cy.Home(s.ctx, social.PageRequest{Limit: 1})), "loud")

	if impact := mustValue(admin.DomainImpact(s.ctx, host)); impact.Servers != 1 || impact.Following == 0 || impact.Followers == 0 {
		s.t.Errorf("the impact is %+v", impact)
	}
	mustValue(admin.SetDomainRule(s.ctx, host, social.NewDomainRule{Action: social.DomainSuspend}))
	s.isGone(s.cy, copied)
	later := s.cy.posts(client.NewPost{Text: "not for the suspended"})
	s.cy.cluster.Converge()
	s.is("the post at its URI", s.neighbour.lookUp(s.cy.uriOf(later)), "")
}
