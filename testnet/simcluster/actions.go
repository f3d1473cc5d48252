package simcluster

// RandomActions are performed by any user, or by the author of the target post.
var RandomActions = []struct {
	Method, Path, Body string
	Own                bool
}{
	{"POST", "/v1/posts", `{"text":"{text}"}`, false},
	{"POST", "/v1/posts", `{"text":"{text}","visibility":"followers"}`, false},
	{"POST", "/v1/posts", `{"text":"{text} @eve","visibility":"direct"}`, false},
	{"POST", "/v1/posts", `{"text":"{text}","reply_to":"{post}"}`, false},
	{"PATCH", "/v1/posts/{post}", `{"text":"{text}"}`, true},
	{"PATCH", "/v1/posts/{post}", `{"text":"{text}"}`, true},
	{"PATCH", "/v1/posts/{post}", `{"text":"{text}"}`, true},
	{"DELETE", "/v1/posts/{post}", "", true},
	{"PUT", "/v1/posts/{post}/like", "", false},
	{"DELETE", "/v1/posts/{post}/like", "", false},
	{"PUT", "/v1/posts/{post}/repost", "", false},
	{"DELETE", "/v1/posts/{post}/repost", "", false},
	{"PUT", "/v1/users/me/following/{user}", "", false},
	{"DELETE", "/v1/users/me/following/{user}", "", false},
	{"POST", "/v1/users/me/friends", `{"friend":"{user}"}`, false},
	{"DELETE", "/v1/users/me/friends/{user}", "", false},
	{"PUT", "/v1/users/me/blocks/{user}", "", false},
	{"DELETE", "/v1/users/me/blocks/{user}", "", false},
	{"PUT", "/v1/users/me/mutes/{user}", "", false},
	{"DELETE", "/v1/users/me/mutes/{user}", "", false},
	{"PUT", "/v1/lists/{list}/members/{user}", "", false},
	{"DELETE", "/v1/lists/{list}/members/{user}", "", false},
	{"PATCH", "/v1/lists/{list}", `{"title":"{text}"}`, false},
	{"POST", "/v1/notifications", `{"channel":"news","message":"{text}"}`, false},
	{"POST", "/v1/notifications/read", `{"up_to":"{post}"}`, false},
	{"PATCH", "/v1/users/me", `{"bio":"{text}"}`, false},
}
