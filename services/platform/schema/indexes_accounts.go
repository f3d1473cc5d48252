package schema

import (
	"strconv"
	"strings"

	"grapevine/crdt/hlc"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/index"
)

// Other orders and selections of an account's rows, and of accounts.
var (
	FamilyFriends = indexFamily(Index{
		Kind:  Kind{Number: 159, Name: "list of friends", Key: Parts{userID("user"), userID("other")}},
		From:  map[store.Family]rule{FamilyFollowing: indexFriend, FamilyAsked: indexFriend},
		Joins: []store.Family{FamilyFollowing, FamilyFollower, FamilyAgreed}})

	FamilySaved = indexFamily(Index{
		Kind: Kind{Number: 160, Name: "likes and bookmarks by time", Key: Parts{userID("user"), label("family"), label("position"), postID("post")}},
		From: map[store.Family]rule{FamilyLiked: indexSaved, FamilyBookmarked: indexSaved}, Computed: social.MaxCount})

	FamilyConversationPosts = indexFamily(Index{
		Kind: Kind{Number: 161, Name: "posts of the conversation", Key: Parts{userID("user"), label("conversation"), postID("post")}},
		From: map[store.Family]rule{FamilyDirect: indexDirect}, Computed: social.MaxDirect})

	// The accounts that moderators look for: see AccountList.
	FamilyAccountLists = indexFamily(Index{
		Kind: Kind{Number: 162, Name: "lists of accounts", Key: Parts{label("list"), userID("user")}, Indexed: true},
		From: map[store.Family]rule{FamilyUser: indexAccount}})

	// Users' reports: see ComplaintList.
	FamilyComplaintLists = indexFamily(Index{
		Kind: Kind{Number: 163, Name: "lists of reports", Key: Parts{label("state"), label("list"), label("report")}, Indexed: true},
		From: map[store.Family]rule{FamilyReport: indexComplaint}})
)

func indexFriend(into store.Family, e store.Entry, get index.Get, out *index.Changes) {
	if isFriendship(e.Key, get) {
		out.List(into, e.Key.Sort)
	}
}

// lastYear bounds imported times, since an id cannot hold much later ones.
const lastYear = 9999

// Position returns an id that sorts by the time at which a like, bookmark or pin was made. The clock's
// logical counter takes the place of the slot, and orders those of one millisecond.
func Position(e store.Entry) string {
	if imported := TimeOf(e.Row, FieldSince); imported.UnixMilli() > 0 && imported.Year() <= lastYear {
		return SavedPosition(e.Key, imported)
	}
	birth, _ := e.Row.First()
	return social.DerivedID(uint16(birth.Time-hlc.At(birth.Time.Time())), birth.Time.Time(), e.Key.Sort)
}

func indexSaved(into store.Family, e store.Entry, _ index.Get, out *index.Changes) {
	out.List(into, join(First(e.Key), strconv.Itoa(int(e.Key.Family)), Position(e), Other(e.Key)))
}

// Saved selects a user's rows of FamilyLiked or FamilyBookmarked after a Position, like Of.
func Saved(f store.Family, user, after string, reverse bool, limit int) store.Range {
	if after != "" && !reverse {
		after = join(after, MaxID)
	}
	return Sublist(FamilySaved, user, strconv.Itoa(int(f)), after, reverse, limit)
}

// SplitSaved reads a key of FamilySaved.
func SplitSaved(k store.Key) (position, post string) {
	post = Last(k)
	k.Sort = strings.TrimSuffix(k.Sort, separator+post)
	return Last(k), post
}

// allConversations names the list in FamilyConversationPosts that has one row for each conversation.
const allConversations = "*"

// Conversations selects a row for each conversation of a user, with its id as the last part.
func Conversations(user string, limit int) store.Range {
	return Sublist(FamilyConversationPosts, user, allConversations, "", false, limit)
}

func indexDirect(into store.Family, e store.Entry, _ index.Get, out *index.Changes) {
	if d, err := DecodeDirect(e.Row); err == nil {
		out.List(into, join(First(e.Key), d.Conversation, Other(e.Key)))
		out.Count(into, join(First(e.Key), allConversations, d.Conversation), 0)
	}
}

// StaffList is the name of the AccountList of moderators and admins.
const StaffList = "staff"

// AccountList returns the prefix of some members or remote accounts. The name is a standing, StaffList, or @ and a domain.
func AccountList(name string, remote bool) store.Key {
	return store.Key{Family: FamilyAccountLists, Sort: accountList(name, remote)}
}

func accountList(name string, remote bool) string { return originMark(remote) + name + separator }

func indexAccount(into store.Family, e store.Entry, _ index.Get, out *index.Changes) {
	u, err := DecodeUser(e.Key.Sort, e.Row)
	if err != nil {
		return
	}
	names := []string{string(u.Standing)}
	if IsSet(e.Row, FieldSilenced) {
		names = append(names, string(social.Silenced))
	}
	if IsSet(e.Row, FieldRole) {
		names = append(names, StaffList)
	}
	for _, domain := range u.Domains() {
		names = append(names, "@"+domain)
	}
	for _, name := range distinct(names) {
		if name != "" {
			out.List(into, accountList(name, social.IsRemote(u.ID))+u.ID)
		}
	}
}

// ComplaintList returns the prefix of the users' reports in a state that are by or about an account, or of all if that is "".
func ComplaintList(state, user string) store.Key {
	return store.Key{Family: FamilyComplaintLists, Sort: join(state, user, "")}
}

func indexComplaint(into store.Family, e store.Entry, _ index.Get, out *index.Changes) {
	if r, err := DecodeReport(e.Row); err == nil && r.Kind == social.ReportComplaint {
		for _, user := range distinct([]string{"", r.Reporter, r.User}) {
			out.List(into, join(First(e.Key), user, Last(e.Key)))
		}
	}
}
