package host

import (
	"slices"
	"time"

	"grapevine/testnet/internal/simulation"
)

// brokenPromises has schedules in which one of the promises in docs/guarantees.md fails without its rule. Each is named
// after the deliberate fault that switches that rule off.
var brokenPromises = map[string]simulation.Schedule{
	"skip-pacing: posts beside an upload":     postsBesideAnUpload(),
	"confirm-one-copy: writes on a lone node": writesOnALoneNode(),
	"add-wins: a removed follower":            removedFollower(),
	"add-wins: an unfollow":                   undoneAfterACrash("follow", "unfollow"),
	"add-wins: a removed like":                undoneAfterACrash("like", "unlike"),
	"trust-unchecked: an old token":           oldTokenOnALoneNode(),
	"keep-attempts: a retried post":           retriedPost(),
	"keep-attempts: a retried, deleted post":  retriedPost(act{Kind: "delete-last", Session: 1}),
	"keep-attempts: a post on both sides":     postOnBothSides(),
	"skip-majority: an object on both sides":  objectOnBothSides(),
	"pass-holes: polls on a lone node":        pollsOnALoneNode(),
}

type act = simulation.Action

// onEachNode repeats some actions for each node, with the next one as the other, since it is random which nodes own an
// account.
func onEachNode(nodes int, first []act, actions func(node, other int) []act) simulation.Schedule {
	for node := 1; node <= nodes; node++ {
		first = slices.Concat(first, []act{{Kind: "check", After: time.Second}, {Kind: "quiet", N: 5}},
			actions(node, node%nodes+1))
	}
	return onNodes(nodes, first...)
}

func cutOff(node int) act { return act{Kind: "partition", N: 1 << (node - 1)} }

// withOneCopy lets a node that is alone write.
func withOneCopy(s simulation.Schedule) simulation.Schedule {
	s.MinCopies = 1
	return s
}

// postsBesideAnUpload has a member upload 12 MB through a node with an uplink of 2 Mbit/s, while another posts there.
func postsBesideAnUpload() simulation.Schedule {
	return onNodes(3, slices.Concat(
		[]act{
			{Kind: "sign-up", Node: 1, Session: 1}, {Kind: "check"},
			{Kind: "slow-uplink", Node: 1, N: 2000}, {Kind: "upload-large", Node: 1, Session: 1, Row: 1, N: 12_000},
		},
		slices.Repeat([]act{{Kind: "post", Node: 1, Session: 1, After: time.Second}}, 13),
		[]act{{Kind: "probe"}, {Kind: "quiet", N: 120}},
	)...)
}

// writesOnALoneNode has a member post on a node just after it was cut off, and again once it knows.
func writesOnALoneNode() simulation.Schedule {
	return onEachNode(3, signUpAll(), func(node, _ int) []act {
		return []act{cutOff(node), {Kind: "post", Node: node, Session: 1}, {Kind: "probe"}}
	})
}

// removedFollower has a node crash while a member approves a follower. The member approves again, removes the follower
// and posts to followers, and then the node restarts.
func removedFollower() simulation.Schedule {
	return onEachNode(3, append(signUpAll(), act{Kind: "lock", Node: 1, Session: 1}), func(node, other int) []act {
		return []act{
			{Kind: "follow", Node: node, Session: 2, Row: 1},
			{Kind: "crash-writing", Node: node, After: 5 * time.Second}, {Kind: "approve", Node: node, Session: 1, Row: 2},
			{Kind: "approve", Node: other, Session: 1, Row: 2, After: 3 * time.Second},
			{Kind: "remove-follower", Node: other, Session: 1, Row: 2, After: 5 * time.Second},
			{Kind: "post", Node: other, Session: 1}, {Kind: "restart", Node: node, After: 5 * time.Second},
		}
	})
}

// undoneAfterACrash is the same for a follow and a like.
func undoneAfterACrash(do, undo string) simulation.Schedule {
	return onEachNode(3, append(signUpAll(), act{Kind: "post", Node: 1, Session: 1}), func(node, other int) []act {
		return []act{
			{Kind: "crash-writing", Node: node}, {Kind: do, Node: node, Session: 2, Row: 1},
			{Kind: do, Node: other, Session: 2, Row: 1, After: 3 * time.Second},
			{Kind: undo, Node: other, Session: 2, Row: 1, After: 5 * time.Second},
			{Kind: "restart", Node: node, After: 5 * time.Second},
		}
	})
}

// oldTokenOnALoneNode uses the token from before a change of the password, on a node that is cut off.
func oldTokenOnALoneNode() simulation.Schedule {
	return withOneCopy(onEachNode(4, []act{{Kind: "change-password", Node: 1}}, func(node, _ int) []act {
		use := act{Kind: "use-old-token", Node: node}
		return []act{use, {Kind: "quiet", N: 1}, cutOff(node), {Kind: "quiet", N: 5}, use, {Kind: "quiet", N: 20}}
	}))
}

// retriedPost has a node crash before it answers a post, and restart after the app's retry and a further action.
func retriedPost(further ...act) simulation.Schedule {
	return onEachNode(3, signUpAll(), func(node, other int) []act {
		acts := []act{
			{Kind: "crash-writing", Node: node}, {Kind: "post", Node: node, Session: 1},
			{Kind: "retry-post", Node: other, Session: 1, After: 3 * time.Second},
		}
		for _, a := range further {
			a.Node, a.After = other, 3*time.Second
			acts = append(acts, a)
		}
		return append(acts, act{Kind: "restart", Node: node, After: 5 * time.Second})
	})
}

// postOnBothSides has both sides of a split answer one post, and each get a like and a reply for it.
func postOnBothSides() simulation.Schedule {
	return withOneCopy(onEachNode(3, signUpAll(), func(node, other int) []act {
		return []act{
			cutOff(node), {Kind: "post", Node: node, Session: 1, After: 5 * time.Second},
			{Kind: "like", Node: node, Session: 2, Row: 1, After: time.Second},
			{Kind: "reply", Node: node, Session: 2, Row: 1},
			{Kind: "retry-post", Node: other, Session: 1, After: time.Second},
			{Kind: "like", Node: other, Session: 3, Row: 1, After: time.Second},
			{Kind: "reply", Node: other, Session: 3, Row: 1},
			{Kind: "quiet", N: 3},
		}
	}))
}

// objectOnBothSides sends a put with If-None-Match to each side of a split, and reads a replaced object on each.
func objectOnBothSides() simulation.Schedule {
	return withOneCopy(onEachNode(3, []act{{Kind: "put-object", Node: 1, Row: 2}}, func(node, other int) []act {
		return []act{
			{Kind: "delete-object", Node: node, Row: 1}, {Kind: "quiet", N: 1}, cutOff(node),
			{Kind: "create-object", Node: other, Row: 1, After: 5 * time.Second}, {Kind: "create-object", Node: node, Row: 1},
			{Kind: "put-object", Node: other, Row: 2}, {Kind: "get-object", Node: node, Row: 2}, {Kind: "quiet", N: 20},
		}
	}))
}

// pollsOnALoneNode has apps poll for new posts while the owners of some authors are unreachable.
func pollsOnALoneNode() simulation.Schedule {
	return onEachNode(5, []act{{Kind: "chat", N: 1}}, func(node, _ int) []act {
		return []act{
			{Kind: "chat-unread", N: 4}, {Kind: "quiet", N: 6}, cutOff(node),
			{Kind: "poll", Node: node, After: 5 * time.Second}, {Kind: "quiet", N: 30},
		}
	})
}
