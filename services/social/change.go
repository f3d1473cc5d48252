package social

import (
	"encoding/json"
	"time"
)

// Change is a line of the change feed: an action, expressed as the resulting state.
type Change struct {
	Cursor string          `json:"cursor" doc:"Send it as after, to any node, to resume after this line. Some lines can be repeated, but none are skipped."`
	Op     ChangeOp        `json:"op" enum:"put,delete,reset,mark" doc:"put: the object was created or changed. delete: it was deleted. reset: discard your copy of a Span; its current contents follow. mark: no change, only a newer cursor."`
	Type   string          `json:"type" doc:"The type of the object, empty for reset and mark."`
	ID     string          `json:"id" doc:"The object's ID. For a relationship, the IDs of both sides, such as FOLLOWER/FOLLOWED."`
	Object json.RawMessage `json:"object,omitempty" doc:"The object as it is now, the Span of a reset, or the Mark of a mark."`
}

// ChangeOp is the operation of a line of the change feed.
type ChangeOp string

// The operations of a Change.
const (
	OpPut    ChangeOp = "put"
	OpDelete ChangeOp = "delete"
	OpReset  ChangeOp = "reset"
	OpMark   ChangeOp = "mark"
)

// The types of the objects in the change feed.
const (
	TypeUser       = "user"        // a User
	TypeFollow     = "follow"      // a Tie
	TypeFriend     = "friend"      // a Tie, one for each of the two accounts
	TypeBlock      = "block"       // a Tie
	TypeMute       = "mute"        // a Tie
	TypePost       = "post"        // a Post, without counts
	TypeLike       = "like"        // a Reaction
	TypeRepost     = "repost"      // a Reaction
	TypeList       = "list"        // an OwnedList
	TypeListMember = "list_member" // a Listing
)

// Span is the subset of objects whose ids have characters 11 to 14 in the range From to To. These
// characters are the same in the ids of an account and of everything that it created.
type Span struct {
	From string `json:"from"`
	To   string `json:"to"`
}

// Mark reports the progress of a change feed reader.
type Mark struct {
	Behind int `json:"behind" doc:"How many changes and snapshot parts remain; 0 when the consumer has caught up."`
}

// Tie is a relation from one account to another. Its id is USER/OTHER.
type Tie struct {
	User      string    `json:"user" doc:"The account that did it."`
	Other     string    `json:"other"`
	CreatedAt time.Time `json:"created_at"`
}

// Reaction is a like or a repost. Its id is USER/POST.
type Reaction struct {
	User      string    `json:"user"`
	Post      string    `json:"post" doc:"The post that was liked or reposted."`
	Repost    string    `json:"repost,omitempty" doc:"For a repost, the ID shown in timelines."`
	CreatedAt time.Time `json:"created_at"`
}

// OwnedList is a list of accounts, with its owner.
type OwnedList struct {
	List
	User string `json:"user" doc:"The account that owns the list."`
}

// Listing is an account's membership in a list. Its id is LIST/MEMBER.
type Listing struct {
	List      string    `json:"list"`
	Member    string    `json:"member"`
	CreatedAt time.Time `json:"created_at"`
}
