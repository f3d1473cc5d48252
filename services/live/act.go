package live

import (
	"slices"
	"time"

	"grapevine/services/social"
)

// maxActions is the maximum number of actions that a stream remembers.
const maxActs = 64

// action is an action for which a stream has sent a notification.
type act struct {
	what string
	at   time.Time
}

// isRepeated reports whether the stream has already sent a notification for the same action, such
// as a like that was undone and repeated. It records the action.
func (st *Stream) isRepeated(n *social.Notification[*social.Post]) bool {
	if len(n.Actors) != 1 {
		return false
	}
	what, now := string(n.Kind)+" "+n.Actors[0].ID, st.s.cfg.Now()
	if n.Post != nil {
		what += " " + n.Post.ID
	}
	st.acts = slices.DeleteFunc(st.acts, func(a act) bool { return now.Sub(a.at) >= social.NotificationDedupWindow })
	if slices.ContainsFunc(st.acts, func(a act) bool { return a.what == what }) {
		return true
	}
	if len(st.acts) == maxActs {
		st.acts = slices.Delete(st.acts, 0, 1)
	}
	st.acts = append(st.acts, act{what, now})
	return false
}
