package social

// AutoDelete says which of an account's posts and reposts are deleted automatically. The zero value of each exception is Mastodon's default.
type AutoDelete struct {
	Days int `json:"days" minimum:"0" maximum:"36500" doc:"The age at which posts are deleted. 0 turns this off."`

	DeletePinned     bool `json:"delete_pinned,omitempty" doc:"Also delete pinned posts."`
	DeleteDirect     bool `json:"delete_direct,omitempty" doc:"Also delete direct posts."`
	DeleteLiked      bool `json:"delete_liked,omitempty" doc:"Also delete posts that you have liked yourself."`
	DeleteBookmarked bool `json:"delete_bookmarked,omitempty" doc:"Also delete posts that you have bookmarked."`
	KeepPolls        bool `json:"keep_polls,omitempty"`
	KeepMedia        bool `json:"keep_media,omitempty" doc:"Keep posts with images, video or audio."`
	KeepLikes        int  `json:"keep_likes,omitempty" minimum:"0" maximum:"1000000" doc:"Keep posts with at least this many likes. 0 keeps none for that."`
	KeepReposts      int  `json:"keep_reposts,omitempty" minimum:"0" maximum:"1000000" doc:"The same for reposts."`
}

// AutoDeleteCount is a part of the number of posts that an AutoDelete would delete now.
type AutoDeleteCount struct {
	Posts int    `json:"posts" doc:"Including reposts."`
	Next  string `json:"next,omitempty" doc:"If there are further old posts, the value of after with which to count those."`
}
