package schema_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

func TestEveryKindOfRowIsDeclaredInFull(t *testing.T) {
	t.Parallel()
	names := map[string]store.Family{}
	for f, k := range schema.Kinds() {
		if other, taken := names[k.Name]; taken {
			t.Errorf("families %d and %d are both called %q", other, f, k.Name)
		}
		names[k.Name] = f
		required := []string{"Number", "Key", "Origin", "Lifetime", "Handler"}
		if k.IsSource() {
			required = append(required, "Export", "Restore", "Feed", "Access")
		}
		for _, name := range required {
			if reflect.ValueOf(*k).FieldByName(name).IsZero() {
				t.Errorf("family %d, %s: %s is left open", f, k.Name, name)
			}
		}
	}
	if len(names) < 40 {
		t.Errorf("only %d families are declared", len(names))
	}
}

// TestChildRowsAreDeletedWithTheirParent compares the declarations with the keys, which are used to
// find rows when an account, post, list or webhook is deleted.
func TestChildRowsAreDeletedWithTheirParent(t *testing.T) {
	t.Parallel()
	for _, parent := range []store.Family{schema.FamilyUser, schema.FamilyPost, schema.FamilyList, schema.FamilyWebhook, schema.FamilyFile} {
		under := schema.Under(parent)
		if len(under) < 1 {
			t.Errorf("nothing lies under a %s", schema.KindOf(parent).Name)
		}
		for _, f := range under {
			isKept := f == schema.FamilyFormerName // like the claims to the names; fan-out skips these rows
			if k := schema.KindOf(f); k.DeletedWith(parent) == isKept {
				t.Errorf("family %d, %s, does not end with the %s that its key begins with", f, k.Name, schema.KindOf(parent).Name)
			}
		}
	}
}

func TestFamiliesThatDecideAccessDeclareSync(t *testing.T) {
	t.Parallel()
	exempt := []store.Family{
		// Frequent actions make the same mutations, so those that end access choose for themselves.
		schema.FamilyFollowing, schema.FamilyRevoked, schema.FamilyLogIn, schema.FamilyRecoveryCode,
		// Moderators change them in one write with the audit log.
		schema.FamilyFilter, schema.FamilyInvite, schema.FamilyBlocklist, schema.FamilyRemovedTrend,
		// They may take a moment to reach the last owner.
		schema.FamilyAgreed, schema.FamilyEnded, schema.FamilyWebhook, schema.FamilyJob, schema.FamilyObject, schema.FamilyInviteUse,
		schema.FamilyForeign, schema.FamilyApp, schema.FamilyPush, schema.FamilyNotificationPolicy, schema.FamilyAcceptedSender,
	}
	for f, k := range schema.Kinds() {
		decides := k.Access == schema.Grants || k.Access == schema.Restricts
		if decides && !k.Sync.Put && !k.Sync.Update && !k.Sync.Remove && !slices.Contains(exempt, f) {
			t.Errorf("family %d, %s, decides access: declare its Sync, or say here why it needs none", f, k.Name)
		}
	}
}

func TestRowIsFoundByItsParent(t *testing.T) {
	t.Parallel()
	user, other, post := social.NewID(7, at), social.NewID(9, at), social.NewID(7, at)
	for k, want := range map[store.Key]store.Key{
		schema.Like(post, other):                    schema.Post(post),
		schema.ListMember(user, "list", other):      schema.UserList(user, "list"),
		schema.WebhookChannel(user, "hook", "news"): schema.Webhook(user, "hook"),
		schema.Piece(user, 0, "block"):              schema.File(user),
		schema.Following(user, other):               {},
		schema.Liked(user, post):                    {},
		schema.Tagged("tag", post):                  {},
		schema.UserList(user, "list"):               {},
		schema.Departed(user):                       {},
	} {
		if got, ok := schema.Parent(k); got != want || ok != (want != store.Key{}) {
			t.Errorf("%v lies under %v, %v, want %v", k, got, ok, want)
		}
		if r := schema.Below(want, k.Family, "", 1); want.Sort != "" && (r.Slot != k.Slot || !strings.HasPrefix(k.Sort, r.Prefix)) {
			t.Errorf("%+v does not select %v", r, k)
		}
	}
}

func TestPairMapsBetweenSourceAndReverseRow(t *testing.T) {
	sum := store.BlockIDOf(nil).String()
	t.Parallel()
	user, other := social.NewID(7, at), social.NewID(9, at)
	block := strings.Repeat("abcd", 16)
	report := social.Report{ID: "id", User: user, Reporter: "by"}
	reverses := map[store.Family]bool{}
	crossFollow := schema.CrossFollow(schema.Following(user, other), "far.example")
	server := crossFollow.Sort[strings.LastIndex(crossFollow.Sort, "/")+1:]
	for source, reverse := range map[store.Key]store.Key{
		schema.Following(user, other):                   schema.Follower(other, user),
		schema.Agreed(user, other):                      schema.Asked(other, user),
		schema.Block(user, other):                       schema.BlockedBy(other, user),
		schema.Mute(user, other):                        schema.MutedBy(other, user),
		schema.Subscribed(user, other):                  schema.Subscriber(other, user),
		schema.AccountNote(user, other):                 {Slot: 9, Family: schema.FamilyNotedBy, Sort: other + "/" + user},
		schema.DismissedSuggestion(user, other):         {Slot: 9, Family: schema.FamilyDismissedBy, Sort: other + "/" + user},
		schema.AcceptedSender(user, other):              {Slot: 9, Family: schema.FamilyAcceptedBy, Sort: other + "/" + user},
		schema.Liked(user, other):                       schema.Like(other, user),
		schema.Reposted(user, other):                    schema.Repost(other, user),
		schema.ListMember(user, "list", other):          schema.InList(other, user, "list"),
		schema.WebhookChannel(user, "hook", "news"):     schema.WebhookListener("news", user, "hook"),
		schema.Withheld(user, schema.Like(other, user)): {Slot: 9, Family: schema.FamilyDiscounted, Sort: other + "/" + user + "/21/" + user},
		schema.PrivatelyReposted(user, other):           {Slot: 9, Family: schema.FamilyPrivateRepost, Sort: other + "/" + user},
		{Slot: schema.User(user).Slot, Family: schema.FamilyPaused, Sort: user + "/" + other}: {Slot: 9, Family: schema.FamilyPausedFollower, Sort: other + "/" + user},
		schema.FileSum(user, sum): {
			Slot: schema.UnderHash(0, sum, 1).Slot, Family: schema.FamilySummedFile, Sort: sum + "/" + user,
		},
		schema.Applied(user, other):             schema.Applicant(other, user),
		schema.Vote(user, other):                {Slot: 9, Family: schema.FamilyVoted, Sort: other + "/" + user},
		schema.Bookmarked(user, other):          {Slot: 9, Family: schema.FamilyBookmark, Sort: other + "/" + user},
		schema.ChannelMember(user, "id", other): {Slot: 9, Family: schema.FamilyJoined, Sort: other + "/" + user + "/id"},
		schema.Address(user, "A@b"):             {Slot: store.Slot(social.NameSlot("a@b")), Family: schema.FamilyAddressee, Sort: schema.AddressID("a@b") + "/" + user},
		schema.Piece(user, 1<<20, block):        {Slot: 0xabcd, Family: schema.FamilyBlockUse, Sort: block + "/" + user + "/0000000000100000"},

		schema.Alias(user, "a@b.example"): {Slot: schema.AliasesOf("a@b.example", 1).Slot, Family: schema.FamilyAliasOf, Sort: schema.AliasesOf("a@b.example", 1).Prefix + user},
		crossFollow:                       {Slot: schema.Of(schema.FamilyServerFollow, server, "", false, 1).Slot, Family: schema.FamilyServerFollow, Sort: server + "/" + user + "/" + other},
		schema.UsedIP(user, "::/64"):      {Slot: store.Slot(social.NameSlot("::/64")), Family: schema.FamilyIPUser, Sort: schema.AddressID("::/64") + "/" + user},
		schema.FormerID(user, other):      {Slot: 9, Family: schema.FamilyMergedInto, Sort: other + "/" + user},
		schema.Role(user):                 {Family: schema.FamilyStaff, Sort: social.Operators + "/" + user},
		schema.Identity(user, other):      {Slot: 9, Family: schema.FamilyIdentified, Sort: other + "/" + user},
		schema.SignUpSent(user, other):    {Slot: 9, Family: schema.FamilySignUpReceived, Sort: other + "/" + user},
		schema.Reaction(user, "x", other): {Slot: 9, Family: schema.FamilyReacted, Sort: other + "/" + user + "/x"},
		schema.ReportSent(report, other):  {Slot: 9, Family: schema.FamilyReportReceived, Sort: other + "/" + user + "/id/by"},
	} {
		reverses[reverse.Family] = true
		for _, k := range []store.Key{source, reverse} {
			if s, m, ok := schema.Pair(k); !ok || s != source || m != reverse {
				t.Errorf("the pair of %v is %v and %v, %v", k, s, m, ok)
			}
		}
	}
	for f, k := range schema.Kinds() {
		if k.IsReverse() && !reverses[f] {
			t.Errorf("family %d, %s, is a reverse index row that this test does not know", f, k.Name)
		}
	}
	if _, _, ok := schema.Pair(schema.Post(user)); ok {
		t.Error("a post has a reverse index row")
	}
}

// Families of future builds have no declaration here.
func TestAnUnknownFamilyHasNoConsequences(t *testing.T) {
	t.Parallel()
	k := store.Key{Family: 255, Sort: "a/b"}
	_, _, paired := schema.Pair(k)
	_, under := schema.Parent(k)
	kind := schema.KindOf(k.Family)
	if paired || under || schema.Account(k) != "" || kind.HasConsequences() || kind.DeletedWith(schema.FamilyUser) || schema.Indexed(k.Family) {
		t.Error("something is known of it")
	}
}
