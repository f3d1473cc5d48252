package policy_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/moderation/policy"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/servicetest"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

const day = 24 * time.Hour

// community is the policy on a node that owns the rules.
type community struct {
	*policy.Service
	t      *testing.T
	rows   *servicetest.Store
	author string
}

func inCommunity(t *testing.T, test func(*community)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		rows := servicetest.New(nil)
		c := &community{&policy.Service{Rows: rows, Current: rows.Current, Now: time.Now}, t, rows, social.NewID(7, time.Now())}
		c.Secrets = secrets.NewKeyring(secrets.Secret{1})
		rows.OnChange(c.Invalidate)
		test(c)
	})
}

// nonOwner returns the policy on a node that does not own the rules.
func (c *community) nonOwner() *community {
	other := *c
	other.Service = &policy.Service{Rows: c.rows, Current: func(context.Context, store.Slot) bool { return false }, Now: time.Now}
	other.Secrets = c.Secrets
	return &other
}

func (c *community) write(ms ...store.Mutation) {
	c.t.Helper()
	if _, err := c.rows.Write(c.t.Context(), store.Write{Mutations: ms}); err != nil {
		c.t.Fatal(err)
	}
}

func (c *community) set(patch social.SettingsPatch) {
	ms, err := c.PatchMutations(c.t.Context(), patch)
	if err != nil {
		c.t.Fatal(err)
	}
	c.write(ms...)
}

func (c *community) filter(action, phrase string) {
	f := social.Filter{ID: social.NewID(0, time.Now()), NewFilter: social.NewFilter{Phrase: phrase, Action: action}}
	c.write(store.Mutation{Key: schema.Filter(f.ID), Op: store.Put, Value: schema.Document(f)})
}

func (c *community) invite(uses int) string {
	i := social.Invite{Code: social.NewID(3, time.Now()), MaxUses: uses, ExpiresAt: time.Now().Add(day)}
	c.write(store.Mutation{Key: schema.Invite(i.Code), Op: store.Put, Value: schema.Document(i)})
	return i.Code
}

// publish records a post of the author.
func (c *community) publish() {
	time.Sleep(time.Second)
	c.write(store.Mutation{Key: schema.AuthorPost(c.author, social.NewID(7, time.Now())), Op: store.Put})
	time.Sleep(time.Second)
}

// outcome describes an error from the client's point of view.
func outcome(err error) string {
	switch {
	case err == nil:
		return "allowed"
	case errors.Is(err, social.ErrReview):
		return "held"
	case social.KindOf(err) == social.Invalid:
		return "refused"
	case social.KindOf(err) == social.Forbidden:
		return "forbidden"
	}
	return err.Error()
}

func TestARestartedNodeAppliesSavedRulesButAdmitsNobodyByThem(t *testing.T) {
	inCommunity(t, func(c *community) {
		ctx, restarted := c.t.Context(), c.nonOwner()
		var saves [][]byte
		c.Save = func(rules []byte) { saves = append(saves, rules) }
		c.filter("block", "spam")
		c.filter("hold", "offer")
		c.set(social.SettingsPatch{NewcomerDays: new(3)})
		c.write(store.Mutation{
			Key: schema.Setting("federation_domain"), Op: store.Put,
			Value: []byte(`{"domain":"town.example"}`),
		}, store.Mutation{
			Key: schema.TakeoverSetting(), Op: store.Put, Value: schema.Document(schema.Takeover{Run: 1}),
		})
		servicetest.Host{}.Run(c.t, c.Tasks()...)
		time.Sleep(time.Hour)
		synctest.Wait()
		if len(saves) != 1 {
			c.t.Fatalf("unchanged rules were saved %d times", len(saves))
		}

		c.rows.Fail(func(keys []store.Key, _ bool) error {
			if keys[0].Family == schema.FamilyAuthorPost {
				return nil
			}
			return store.ErrUnavailable
		})
		if err := restarted.Recall(saves[0]); err != nil {
			c.t.Fatal(err)
		}
		restarted.wantVet("refused", social.Post{Text: "spam"})
		restarted.wantVet("held", social.Post{Text: "an offer"})
		restarted.wantVet("held", social.Post{Text: "a newcomer's https://example.org/link"})
		restarted.wantVet("allowed", social.Post{Text: "hello"})
		if !restarted.HasFederated(ctx) || !restarted.Takeover(ctx).Exists() {
			c.t.Error("the node takes the community for one that has neither federated nor taken a server over")
		}
		if _, err := restarted.Admit(ctx, social.NewUser{}); !errors.Is(err, store.ErrUnavailable) {
			c.t.Errorf("the node answers a sign-up with %v", err)
		}
		if _, err := restarted.Federation(ctx); social.KindOf(err) != social.Unavailable {
			c.t.Errorf("the node federates without the rules for domains: %v", err)
		}
	})
}

// wantVet checks the outcome of vetting a new post.
func (c *community) wantVet(want string, p social.Post) {
	c.t.Helper()
	p.Author, p.Entities = c.author, text.Entities(p.Text)
	if got := outcome(c.Vet(c.t.Context(), p, true)); got != want {
		c.t.Errorf("%q is %s, want %s", p.Texts(), got, want)
	}
}

// wantAdmit checks the outcome of a sign-up, and that Precheck predicted it.
func (c *community) wantAdmit(want, invite string) {
	c.t.Helper()
	n := social.NewUser{Invite: invite}
	expected := c.Precheck(c.t.Context(), n)
	admitted, err := c.Admit(c.t.Context(), n)
	got := outcome(err)
	if err == nil && admitted.NeedsApproval {
		got = "pending"
	}
	if got != want || outcome(expected) != outcome(err) {
		c.t.Errorf("a sign-up with the invitation %q is %s, want %s; expected was %v", invite, got, want, expected)
	}
}

func TestANewCommunityLimitsNobody(t *testing.T) {
	inCommunity(t, func(c *community) {
		c.wantAdmit("allowed", "")
		c.wantVet("allowed", social.Post{Text: "https://example.org"})
	})
}

func TestFiltersMatchWholeWordsInAllPostTexts(t *testing.T) {
	inCommunity(t, func(c *community) {
		c.filter("block", "spam.example")
		c.filter(social.FilterHold, "free money")
		c.wantVet("allowed", social.Post{Text: "carefree moneylenders"})
		c.wantVet("held", social.Post{Text: "FRÉE Money!"})
		c.wantVet("held", social.Post{ContentWarning: "free money"})
		c.wantVet("held", social.Post{Media: []social.Media{{Description: "free money"}}})
		c.wantVet("held", social.Post{Poll: &social.Poll{Options: []social.PollOption{{Text: "free money"}}}})
		c.wantVet("refused", social.Post{Text: "free money at https://www.spam.example/x"})
	})
}

func TestTextThatCannotBeHeldIsRejectedByAnyFilter(t *testing.T) {
	inCommunity(t, func(c *community) {
		c.filter("block", "spam")
		c.filter(social.FilterHold, "lottery")
		for bio, want := range map[string]string{"spam": "refused", "a lottery": "refused", "hello": "allowed"} {
			if got := outcome(c.Screen(c.t.Context(), "bio", "Bob", bio)); got != want {
				c.t.Errorf("%q is %s, want %s", bio, got, want)
			}
		}
	})
}

func TestAnAccountIsNewUntilItsFirstPostIsOldEnough(t *testing.T) {
	inCommunity(t, func(c *community) {
		c.set(social.SettingsPatch{NewcomerDays: new(3), NewcomerPosts: new(2)})
		link, plain := social.Post{Text: "https://example.org"}, social.Post{Text: "hello"}
		time.Sleep(10 * day) // waiting without posting does not help
		c.wantVet("held", link)
		c.wantVet("held", social.Post{Mentions: make([]string, 6)})
		c.wantVet("allowed", social.Post{Mentions: make([]string, 5)})
		c.wantVet("forbidden", social.Post{ImportedAt: new(time.Now())})

		c.publish()
		c.publish()
		c.wantVet("forbidden", plain)
		if err := c.Vet(c.t.Context(), social.Post{Author: c.author}, false); err != nil {
			c.t.Errorf("an edit counts as a post: %v", err)
		}
		time.Sleep(day)
		c.wantVet("allowed", plain)
		c.wantVet("held", link)
		time.Sleep(2 * day)
		c.wantVet("allowed", link)
	})
}

func TestTheModeAndAnInvitationDecideWhoSignsUp(t *testing.T) {
	inCommunity(t, func(c *community) {
		for mode, want := range map[social.SignUpMode][3]string{ // without an invitation, with one, and with a wrong one
			social.SignUpOpen:     {"allowed", "allowed", "allowed"},
			social.SignUpApproval: {"pending", "allowed", "forbidden"},
			social.SignUpInvite:   {"forbidden", "allowed", "forbidden"},
			social.SignUpClosed:   {"forbidden", "forbidden", "forbidden"},
		} {
			c.set(social.SettingsPatch{SignUp: &mode})
			for i, invite := range []string{"", c.invite(1), "a guess"} {
				c.wantAdmit(want[i], invite)
			}
		}
	})
}

func TestInvitationEndsWhenUsedUpOrExpired(t *testing.T) {
	inCommunity(t, func(c *community) {
		c.set(social.SettingsPatch{SignUp: new(social.SignUpInvite)})
		unused := c.invite(1)
		time.Sleep(time.Second)
		twice := c.invite(2)
		for _, want := range []string{"allowed", "allowed", "forbidden"} {
			c.wantAdmit(want, " "+twice+"\n")
		}
		page, _, err := c.Invites(c.t.Context(), social.PageRequest{})
		if err != nil || len(page.Items) != 2 || page.Items[0].Uses != 2 || page.Items[1].Uses != 0 {
			c.t.Errorf("the invitations are %+v, %v", page.Items, err)
		}
		time.Sleep(day)
		c.wantAdmit("forbidden", unused)
	})
}

func TestAChangeOfOneSettingLeavesTheOthers(t *testing.T) {
	inCommunity(t, func(c *community) {
		c.set(social.SettingsPatch{SignUp: new(social.SignUpClosed), NewcomerDays: new(3)})
		c.set(social.SettingsPatch{NewcomerDays: new(0)})
		if got, err := c.Settings(c.t.Context()); err != nil || got != (social.Settings{SignUp: social.SignUpClosed, NewcomerPosts: 20}) {
			c.t.Errorf("the settings are %v, %v", got, err)
		}
	})
}

func TestAnOwnerAppliesAChangeAtOnceAndOtherNodesWithinASecond(t *testing.T) {
	inCommunity(t, func(c *community) {
		other, spam := c.nonOwner(), social.Post{Text: "spam"}
		c.wantVet("allowed", spam)
		other.wantVet("allowed", spam)
		before, _ := c.rows.Counts()
		c.wantVet("allowed", spam)
		other.wantVet("allowed", spam)
		if after, _ := c.rows.Counts(); after != before {
			c.t.Errorf("known rules cost %d reads", after-before)
		}
		c.filter("block", "spam")
		c.wantVet("refused", spam)
		time.Sleep(time.Second + time.Millisecond)
		other.wantVet("refused", spam)
	})
}

func TestIsolatedNodeAppliesLastKnownRules(t *testing.T) {
	inCommunity(t, func(c *community) {
		c.filter("block", "spam")
		c.set(social.SettingsPatch{SignUp: new(social.SignUpClosed)})
		knew, never, spam := c.nonOwner(), c.nonOwner(), social.Post{Text: "spam"}
		servicetest.Host{}.Run(c.t, knew.Tasks()...)
		synctest.Wait()
		c.rows.Fail(func([]store.Key, bool) error { return store.ErrUnavailable })
		time.Sleep(time.Hour)

		knew.wantVet("refused", spam)
		knew.wantAdmit("forbidden", "")
		if err := never.Vet(c.t.Context(), spam, true); !errors.Is(err, store.ErrUnavailable) {
			c.t.Errorf("a node without rules answers a post with %v", err)
		}
		if _, err := never.Admit(c.t.Context(), social.NewUser{}); !errors.Is(err, store.ErrUnavailable) {
			c.t.Errorf("a node without rules answers a sign-up with %v", err)
		}
	})
}

func TestANodeThatCannotReadTheRulesAssumesRelaysIfTheCommunityHasFederated(t *testing.T) {
	inCommunity(t, func(c *community) {
		c.rows.Fail(func([]store.Key, bool) error { return store.ErrUnavailable })
		for saved, want := range map[string]bool{`{}`: false, `{"federation_domain":"example.org"}`: true} {
			restarted := c.nonOwner()
			if err := restarted.Recall([]byte(saved)); err != nil || restarted.HasRelays(c.t.Context()) != want {
				c.t.Errorf("with %s, it does not answer %t (error: %v)", saved, want, err)
			}
		}
	})
}
