package live

import (
	"slices"
	"time"

	"grapevine/services/social"
)

// maxActions is the maximum number of actions that a stream remembers.
const maxActions = 64

// action is an action for which a stream has sent a notification.
type action struct {
	key string
	at  time.Time
}

// omits reports whether the stream leaves out a notification.
func (st *Stream) omits(n *social.Notification[*social.Post]) bool {
	if social.NotificationInfo(n.Kind).Moderation {
		return !st.wants(KindModeration)
	}
	return st.isRepeated(n)
}

// isRepeated reports whether the stream has already sent a notification for the same action, such
// as a like that was undone and repeated. It records the action.
func (st *Stream) isRepeated(n *social.Notification[*social.Post]) bool {
	if len(n.Actors) != 1 {
		return false
	}
	key, now := string(n.Kind)+" "+n.Actors[0].ID, st.s.cfg.Now()
	if n.Post != nil {
		key += " " + n.Post.ID
	}
	st.actions = slices.DeleteFunc(st.actions, func(a action) bool { return now.Sub(a.at) >= social.NotificationDedupWindow })
	if slices.ContainsFunc(st.actions, func(a action) bool { return a.key == key }) {
		return true
	}
	if len(st.actions) == maxActions {
		st.actions = slices.Delete(st.actions, 0, 1)
	}
	st.actions = append(st.actions, action{key, now})
	return false
}
