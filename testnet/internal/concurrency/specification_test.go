package concurrency_test

import (
	"slices"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	gone, loggedOut = `{"status":404}`, `{"status":401}`
	none, one       = `{"items":[]}`, `{"items":[{}]}`
	relation        = `GET /v1/users/$me/relations/$other`
)

// specification has the cases. Each entry has its own cluster, and runs its cases in order. They are few because
// a cluster takes longer to start than most cases to run.
var specification = map[string][]check{
	"accounts":   slices.Concat(profiles, relations, accounts),
	"posts":      slices.Concat(posts, responses, media, edits),
	"reading":    slices.Concat(lists, filters, notifications, deliveries, jobs, settings),
	"moderation": slices.Concat(announcements, trends, bans, moderation, applicants),
	"community":  slices.Concat(community, federation),
	long:         domainRules,
}

// long names the entry that runs only with LONG_TESTS=1.
const long = "long"

var profiles = []check{
	patch{send: each{`PATCH /v1/users/$me`}, fields: changes{
		`{"fields":[{"name":"a","value":"b"}]}`: "", `{"data":{"club":"a"}}`: "",
	}},
	patch{send: each{`PATCH /v1/users/$me/posting-defaults`}, fields: changes{`{"language":"de"}`: "", `{"quote_policy":"nobody"}`: "", `{"reply_policy":"mentioned"}`: ""}},
	patch{
		send: each{`PATCH /api/v1/accounts/update_credentials`, `PUT|PATCH /api/v1/profile`}, read: `GET /api/v1/accounts/verify_credentials`,
		fields: changes{
			`{"display_name":"Ada"}`: "", `{"locked":true}`: "", `{"bot":true}`: "", `{"discoverable":false}`: "", `{"indexable":false}`: "",
			`{"hide_collections":true}`: "", `{"note":"hello"}`: `{"source":{"note":"hello"}}`,
			`{"fields_attributes":[{"name":"a","value":"b"}]}`: `{"fields":[{"name":"a"}]}`,
			`{"source":{"privacy":"unlisted"}}`:                "", `{"source":{"sensitive":true}}`: "", `{"source":{"language":"de"}}`: "", `{"source":{"quote_policy":"nobody"}}`: "",
		},
	},
	repeat{
		send: each{`PUT /v1/users/$me/avatar $image`, `PUT /v1/users/$me/avatar $image`}, undo: each{`DELETE /v1/users/$me/avatar`, `DELETE /api/v1/profile/avatar`},
		read: `GET /v1/users/$me`, shows: `{"avatar":"*"}`,
	},
	repeat{
		send: each{`PUT /v1/users/$me/header $image`, `PUT /v1/users/$me/header $image`}, undo: each{`DELETE /v1/users/$me/header`, `DELETE /api/v1/profile/header`},
		read: `GET /v1/users/$me`, shows: `{"header":"*"}`,
	},
	merge{read: `GET /v1/users/$me`, changes: changes{
		`PUT /v1/users/$me/avatar $image`: `{"avatar":"*"}`, `PUT /v1/users/$me/header $image`: `{"header":"*"}`,
		`PATCH /v1/users/$me {"bio":"hello"}`: `{"bio":"hello"}`, `admin: PUT /v1/users/$me/role {"role":"moderator"}`: `{"role":"moderator"}`,
	}},
	repeat{
		send: each{`PUT /v1/featured-tags/wine`, `POST /api/v1/featured_tags {"name":"wine"}`, `POST /api/v1/tags/wine/feature`},
		undo: each{`DELETE /v1/featured-tags/wine`, `DELETE /api/v1/featured_tags/$featured_tag`, `POST /api/v1/tags/wine/unfeature`},
		read: `GET /v1/users/$me/featured-tags`, shows: one,
	},
	limit{most: social.MaxFeaturedTags, family: schema.FamilyFeaturedTag, rows: `$me/*`, send: each{
		`PUT /v1/featured-tags/t$n`, `POST /api/v1/featured_tags {"name":"t$n"}`, `POST /api/v1/tags/t$n/feature`,
	}},
}

var accounts = []check{
	repeat{send: each{`visitor: POST /v1/users {"username":"ada","password":"$password"}`}, read: `GET /v1/users/@ada`, shows: `{"username":"ada"}`},
	exactly{times: 1, send: each{
		`visitor: POST /v1/users {"username":"bob","password":"$password"}`,
		`app_token: POST /api/v1/accounts {"username":"cyd","password":"$password","agreement":true}`,
	}},
	rivals{`PATCH /v1/users/$me {"username":"dan"}`, `other: PATCH /v1/users/$other {"username":"dan"}`},
	repeat{send: each{`DELETE /v1/users/$me {"password":"$password"}`}, read: `visitor: GET /v1/users/$me`, shows: gone},
	exactly{times: 1, send: each{
		`PUT /v1/users/$me/password {"current_password":"$password","new_password":"password $n"}`,
		`visitor: POST /v1/password-resets/$reset_code {"new_password":"password $n"}`,
		`PUT /v1/users/$me/two-factor {"code":"$totp"}`,
		`visitor: POST /v1/sessions {"username":"$name","password":"$password","code":"$recovery_code"}`,
		`visitor: POST /oauth/token {"grant_type":"authorization_code","code":"$app_code","redirect_uri":"owl://back",$client}`,
	}},
	exactly{times: 1, given: each{`PUT /v1/users/$me/email {"email":"ada@example.org","password":"$password"}`}, send: each{`visitor: POST /v1/email-confirmations/$mailed`}},
	repeat{
		send: each{`PUT /v1/users/$me/email {"email":"bob@example.org","password":"$password"}`},
		read: `GET /v1/users/$me/security`, shows: `{"unconfirmed_email":"bob@example.org"}`,
	},
	exactly{times: 1, given: each{twoFactor}, send: each{`visitor: POST /v1/sessions {"username":"$name","password":"$password","code":"$next_totp"}`}},
	exactly{times: 5, given: each{twoFactor}, send: each{`visitor: POST /v1/sessions {"username":"$name","password":"$password","code":"wrong"}`}, success: loggedOut},
	exactly{times: 10, send: each{`visitor: POST /v1/sessions {"username":"$name","password":"a wrong password"}`}, success: loggedOut},
	repeat{
		given: each{twoFactor}, send: each{`POST /v1/users/$me/two-factor/disable {"password":"$password"}`},
		read: `GET /v1/users/$me/security`, shows: `{"two_factor":false,"recovery_codes":0}`,
	},
	repeat{send: each{`DELETE /v1/sessions`, `DELETE /v1/sessions/current`, `DELETE /v1/sessions/$session`}, read: `GET /v1/sessions`, shows: loggedOut},
	repeat{send: each{`visitor: POST /oauth/revoke {"token":"$grant",$client}`}, read: `grant: GET /api/v1/preferences`, shows: loggedOut},
	limit{most: 100, family: schema.FamilyLogIn, rows: `$me/*`, send: each{`visitor: POST /v1/sessions {"username":"$name","password":"$password"}`}},
	limit{most: 500, family: schema.FamilyGrant, rows: `$me/*`, send: each{
		`visitor: POST /oauth/token {"grant_type":"password","username":"$name","password":"$password",$client}`,
	}},
	repeat{send: each{`POST /v1/users/$me/keys {}`}, read: `GET /v1/users/$me/keys`, shows: one},
	repeat{send: each{`DELETE /v1/users/$me/keys/$access_key`}, read: `GET /v1/users/$me/keys`, shows: none},
	limit{most: social.MaxAccessKeys, family: schema.FamilyAccessKey, rows: `$me/*`, send: each{`POST /v1/users/$me/keys {}`}},
	repeat{send: each{`POST /v1/sessions/current/renew`}},
	repeat{
		send: each{`operator: POST /v1/cluster/application-keys/revoke {"id":"$application_key"}`},
		read: `operator: GET /v1/cluster/application-keys`, shows: `{"items":[{"revoked":true}]}`,
	},
	repeat{
		send: each{`backend: POST /v1/application/sessions {"external_id":"7","username":"zoe"}`},
		read: `visitor: GET /v1/users/@zoe`, shows: `{"username":"zoe"}`,
	},
	repeat{
		send: each{
			`backend: POST /v1/application/sessions/revoke {"external_id":"7"}`,
			`backend: POST /v1/application/accounts/delete {"external_id":"7"}`,
		},
		given: each{`runner: GET /v1/sessions`}, read: `runner: GET /v1/sessions`, shows: loggedOut,
	},
	repeat{send: each{`POST /v1/users/$me/exports`}, read: `GET /v1/queues`, shows: one},
	exactly{times: 2, given: each{`admin: PATCH /v1/moderation/settings {"sign_up":"approval"}`}, send: each{
		`visitor: POST /v1/users {"username":"guest$n","password":"$password","invite":"$invite"}`,
	}},
}

var relations = []check{
	repeat{
		send: each{`PUT /v1/users/$me/following/$other`, `POST /api/v1/accounts/$other/follow`},
		undo: each{`DELETE /v1/users/$me/following/$other`, `POST /api/v1/accounts/$other/unfollow`}, read: `GET /v1/users/$other/followers`, shows: one,
	},
	patch{given: each{follow}, send: each{`PATCH /v1/users/$me/following/$other/options`}, read: relation, fields: changes{`{"languages":["de"]}`: ""}},
	patch{send: each{`POST /api/v1/accounts/$other/follow`}, read: relation, fields: changes{
		`{"reblogs":false}`: `{"hide_reposts":true}`, `{"notify":true}`: "", `{"languages":["de"]}`: "",
	}},
	repeat{
		given: each{followMe}, send: each{`DELETE /v1/users/$me/followers/$other`, `POST /api/v1/accounts/$other/remove_from_followers`},
		read: relation, shows: `{"followed_by":false}`,
	},
	repeat{
		given: each{lock, followMe}, send: each{`PUT /v1/users/$me/follow-requests/$other`, `POST /api/v1/follow_requests/$other/authorize`},
		read: relation, shows: `{"followed_by":true}`,
	},
	repeat{
		given: each{lock, followMe}, send: each{`DELETE /v1/users/$me/follow-requests/$other`, `POST /api/v1/follow_requests/$other/reject`},
		read: relation, shows: `{"follow_asked":null}`,
	},
	repeat{send: each{`POST /v1/users/$me/friends {"friend":"$other"}`}, undo: each{`DELETE /v1/users/$me/friends/$other`}, read: relation, shows: `{"requested":true}`},
	merge{read: relation, changes: changes{
		`POST /v1/users/$me/friends {"friend":"$other"}`: `{"friends":true}`, `other: POST /v1/users/$other/friends {"friend":"$me"}`: `{"friends":true}`,
	}},
	repeat{
		send: each{`PUT /v1/users/$me/blocks/$other`, `POST /api/v1/accounts/$other/block`},
		undo: each{`DELETE /v1/users/$me/blocks/$other`, `POST /api/v1/accounts/$other/unblock`}, read: relation, shows: `{"blocking":true}`,
	},
	repeat{
		send: each{`PUT /v1/users/$me/mutes/$other`, `POST /api/v1/accounts/$other/mute`},
		undo: each{`DELETE /v1/users/$me/mutes/$other`, `POST /api/v1/accounts/$other/unmute`}, read: relation, shows: `{"muting":true}`,
	},
	repeat{
		given: each{follow}, read: relation, shows: `{"featured":true}`,
		send: each{`PUT /v1/users/$me/featured-accounts/$other`, `POST /api/v1/accounts/$other/endorse`, `POST /api/v1/accounts/$other/pin`},
		undo: each{`DELETE /v1/users/$me/featured-accounts/$other`, `POST /api/v1/accounts/$other/unendorse`, `POST /api/v1/accounts/$other/unpin`},
	},
	repeat{send: each{`DELETE /v1/users/$me/suggestions/$other`, `DELETE /api/v1/suggestions/$other`}},
	repeat{send: each{`POST /api/v1/accounts/$other/note {"comment":"met"}`}, read: relation, shows: `{"note":"met"}`},
	merge{given: each{follow}, read: relation, changes: changes{
		`PUT /v1/users/$me/notes/$other {"text":"met"}`:                      `{"note":"met"}`,
		`PUT /v1/users/$me/mutes/$other/options {"keep_notifications":true}`: `{"mute":{"keep_notifications":true}}`,
		`PUT /v1/users/$me/featured-accounts/$other`:                         `{"featured":true}`,
		`PATCH /v1/users/$me/following/$other/options {"notify":true}`:       `{"notify":true}`,
	}},
	repeat{
		send: each{`PUT /v1/followed-tags/wine`, `POST /api/v1/tags/wine/follow`}, undo: each{`DELETE /v1/followed-tags/wine`, `POST /api/v1/tags/wine/unfollow`},
		read: `GET /v1/followed-tags`, shows: one,
	},
	limit{most: social.MaxFollowedTags, family: schema.FamilyFollowedTag, rows: `$me/*`, send: each{`PUT /v1/followed-tags/t$n`, `POST /api/v1/tags/t$n/follow`}},
}

var posts = []check{
	repeat{send: each{`POST /v1/posts {"text":"hello"}`, `POST /api/v1/statuses {"status":"hello"}`}, read: `GET /v1/users/$me/posts`, shows: one},
	repeat{send: each{`DELETE /v1/posts/$post`, `DELETE /api/v1/statuses/$post`}, read: `GET /v1/posts/$post`, shows: gone},
	patch{
		send: each{`PATCH /v1/posts/$post`},
		fields: changes{
			`{"language":"de"}`: "", `{"media":["$upload"]}`: `{"media":[{"id":"$upload"}]}`, `{"data":{"km":5}}`: "",
		},
		except: map[string]string{"poll": "has its own case", "remove_poll": "has its own case"},
	},
	merge{read: `GET /v1/posts/$post`, changes: changes{
		`PATCH /v1/posts/$post {"poll":{"options":["red","white"],"ends_at":"$tomorrow"}}`: `{"poll":{}}`,
		`PATCH /v1/posts/$post {"text":"changed"}`:                                         `{"text":"changed"}`,
		`PUT /v1/posts/$post/quote-policy {"quote_policy":"nobody"}`:                       `{"quote_policy":"nobody"}`,
		`PUT /v1/posts/$post/reply-policy {"reply_policy":"mentioned"}`:                    `{"reply_policy":"mentioned"}`,
		`PUT /v1/posts/$post/pin`:                                                          `{"pinned":true}`,
	}},
	merge{read: `GET /v1/posts/$poll`, changes: changes{
		`other: PATCH /v1/posts/$poll {"remove_poll":true}`: `{"poll":null}`, `other: PATCH /v1/posts/$poll {"text":"changed"}`: `{"text":"changed"}`,
	}},
	merge{read: `GET /v1/posts/$post`, changes: changes{
		`PUT /api/v1/statuses/$post {"status":"changed"}`:                                  `{"text":"changed"}`,
		`PUT /api/v1/statuses/$post/interaction_policy {"quote_approval_policy":"nobody"}`: `{"quote_policy":"nobody"}`,
	}},
	repeat{
		send: each{`PUT /v1/posts/$post/pin`, `POST /api/v1/statuses/$post/pin`}, undo: each{`DELETE /v1/posts/$post/pin`, `POST /api/v1/statuses/$post/unpin`},
		read: `GET /v1/users/$me/pins`, shows: one,
	},
	limit{most: social.MaxPins, family: schema.FamilyPinned, rows: `$me/*`, send: each{`PUT /v1/posts/$new_post/pin`, `POST /api/v1/statuses/$new_post/pin`}},
	repeat{
		send: each{`DELETE /v1/posts/$post/quotes/$quote`, `POST /api/v1/statuses/$post/quotes/$quote/revoke`}, read: `GET /v1/posts/$post/quotes`, shows: none,
	},
	repeat{
		send: each{`POST /v1/posts {"text":"later","publish_at":"$tomorrow"}`, `POST /api/v1/statuses {"status":"later","scheduled_at":"$tomorrow"}`},
		read: `GET /api/v1/scheduled_statuses`, shows: `[{}]`,
	},
	repeat{
		send: each{`PUT /api/v1/scheduled_statuses/$scheduled {"scheduled_at":"2000-06-01T00:00:00Z"}`}, undo: each{`DELETE /api/v1/scheduled_statuses/$scheduled`},
		read: `GET /api/v1/scheduled_statuses`, shows: `[{"scheduled_at":"2000-06-01T00:00:00.000Z"}]`,
	},
}

var responses = []check{
	repeat{send: each{`PUT /v1/posts/$reply/hidden`}, undo: each{`DELETE /v1/posts/$reply/hidden`}, read: `visitor: GET /v1/posts/$post/thread`, shows: none},
	repeat{send: each{`PUT /v1/auto-delete {"days":30}`}, read: `GET /v1/auto-delete`, shows: `{"days":30}`},
	repeat{
		send: each{`PUT /v1/posts/$theirs/like`, `POST /api/v1/statuses/$theirs/favourite`},
		undo: each{`DELETE /v1/posts/$theirs/like`, `POST /api/v1/statuses/$theirs/unfavourite`}, read: `GET /v1/posts/$theirs`, shows: `{"counts":{"likes":1}}`,
	},
	repeat{
		send: each{`PUT /v1/posts/$theirs/repost`, `POST /api/v1/statuses/$theirs/reblog`},
		undo: each{`DELETE /v1/posts/$theirs/repost`, `POST /api/v1/statuses/$theirs/unreblog`}, read: `GET /v1/users/$me/posts`, shows: one,
	},
	repeat{
		send: each{`PUT /v1/posts/$theirs/bookmark`, `POST /api/v1/statuses/$theirs/bookmark`},
		undo: each{`DELETE /v1/posts/$theirs/bookmark`, `POST /api/v1/statuses/$theirs/unbookmark`}, read: `GET /v1/bookmarks`, shows: one,
	},
	repeat{send: each{`PUT /v1/posts/$poll/vote {"choices":[0]}`}, read: `GET /v1/posts/$poll`, shows: `{"poll":{"voters":1}}`},
	exactly{times: 1, send: each{`POST /api/v1/polls/$poll/votes {"choices":[0]}`}},
	repeat{
		send: each{`PUT /v1/posts/$post/mute`, `POST /api/v1/statuses/$post/mute`}, undo: each{`DELETE /v1/posts/$post/mute`, `POST /api/v1/statuses/$post/unmute`},
		read: `GET /api/v1/statuses/$post`, shows: `{"muted":true}`,
	},
	limit{most: social.MaxMutedThreads, family: schema.FamilyMutedThread, rows: `$me/*`, send: each{
		`PUT /v1/posts/$new_post/mute`, `POST /api/v1/statuses/$new_post/mute`,
	}},
}

var media = []check{
	patch{send: each{`PATCH /v1/media/$upload`}, fields: changes{`{"focus":{"x":0.5,"y":0.5}}`: ""}, except: map[string]string{"thumbnail": "an image has none"}},
	patch{send: each{`PUT /api/v1/media/$upload`}, fields: changes{`{"description":"grapes"}`: "", `{"focus":"0.5,0.5"}`: `{"meta":{"focus":{"x":0.5}}}`}},
	merge{read: `GET /v1/posts/$album`, changes: changes{
		`PATCH /v1/media/$upload {"description":"red"}`:       `{"media":[{"description":"red"},{}]}`,
		`PATCH /v1/media/$upload {"focus":{"x":0.5,"y":0.5}}`: `{"media":[{"focus":{"x":0.5}},{}]}`,
		`PATCH /v1/media/$picture {"description":"white"}`:    `{"media":[{"description":"white"},{}]}`,
		`PATCH /v1/posts/$album {"text":"changed"}`:           `{"text":"changed"}`,
	}},
	exactly{times: 1, send: each{
		`POST /v1/posts {"media":["$upload"]}`, `POST /api/v1/statuses {"media_ids":["$upload"]}`, `PATCH /v1/posts/$new_post {"media":["$upload"]}`,
	}},
	rivals{`POST /v1/posts {"media":["$upload"]}`, `DELETE /v1/media/$upload`},
	repeat{send: each{`DELETE /v1/media/$upload`, `DELETE /api/v1/media/$upload`}, read: `GET /v1/media/$upload`, shows: gone},
}

var lists = []check{
	repeat{send: each{`POST /v1/lists {"title":"a"}`, `POST /api/v1/lists {"title":"a"}`}, read: `GET /v1/lists`, shows: one},
	repeat{send: each{`DELETE /v1/lists/$list`, `DELETE /api/v1/lists/$list`}, read: `GET /v1/lists`, shows: none},
	patch{send: each{`PATCH /v1/lists/$list`}},
	patch{send: each{`PUT /api/v1/lists/$list`}, fields: changes{`{"title":"changed"}`: "", `{"replies_policy":"none"}`: "", `{"exclusive":true}`: ""}},
	limit{most: social.MaxLists, family: schema.FamilyList, rows: `$me/*`, send: each{`POST /v1/lists {"title":"a"}`, `POST /api/v1/lists {"title":"a"}`}},
	repeat{
		send: each{`PUT /v1/lists/$list/members/$other`, `POST /api/v1/lists/$list/accounts {"account_ids":["$other"]}`},
		undo: each{`DELETE /v1/lists/$list/members/$other`, `DELETE /api/v1/lists/$list/accounts {"account_ids":["$other"]}`},
		read: `GET /v1/lists/$list/members`, shows: one,
	},
	limit{most: social.MaxListMembers, family: schema.FamilyListMember, rows: `$me/$list/*`, send: each{
		`PUT /v1/lists/$list/members/$new_other`, `POST /api/v1/lists/$list/accounts {"account_ids":["$new_other"]}`,
	}},
}

var filters = []check{
	repeat{send: each{newFilter, newMastodonFilter}, read: `GET /v1/filters`, shows: one},
	repeat{send: each{`DELETE /v1/filters/$filter`, `DELETE /api/v2/filters/$filter`, `DELETE /api/v1/filters/$keyword`}, read: `GET /v1/filters`, shows: none},
	patch{send: each{`PATCH /v1/filters/$filter`}, fields: changes{
		`{"contexts":["thread"]}`: "", `{"expires_in":600}`: `{"expires_at":"*"}`, `{"keywords":[{"keyword":"finale"}]}`: "", `{"posts":[{"post":"$theirs"}]}`: "",
	}},
	patch{send: each{`PUT|PATCH /api/v2/filters/$filter`}, fields: changes{
		`{"title":"changed"}`: "", `{"filter_action":"blur"}`: "", `{"context":["thread"]}`: "", `{"expires_in":600}`: `{"expires_at":"*"}`,
		`{"keywords_attributes":[{"keyword":"finale"}]}`: `{"keywords":[{"keyword":"finale"}]}`,
	}},
	patch{send: each{`PUT|PATCH /api/v2/filters/keywords/$keyword`}, fields: changes{`{"keyword":"changed"}`: "", `{"whole_word":true}`: ""}},
	patch{send: each{`PUT|PATCH /api/v1/filters/$keyword`}, fields: changes{
		`{"phrase":"changed"}`: "", `{"whole_word":true}`: "", `{"irreversible":true}`: "", `{"context":["thread"]}`: "", `{"expires_in":600}`: `{"expires_at":"*"}`,
	}},
	repeat{
		send: each{`DELETE /api/v2/filters/keywords/$keyword`, `DELETE /api/v2/filters/statuses/$filtered_post`},
		read: `GET /v1/filters/$filter`, shows: `{"keywords":[],"posts":[]}`,
	},
	repeat{send: each{`PUT /v1/users/$me/muted-words {"words":["finale"]}`}, read: `GET /v1/filters`, shows: `{"items":[{"keywords":[{}]}]}`},
	limit{most: social.MaxContentFilters, family: schema.FamilyContentFilter, rows: `$me/*/*`, except: isFilterEntry, send: each{
		newFilter, newMastodonFilter, `POST /api/v1/filters {"phrase":"w$n","context":["home"]}`,
	}},
	limit{most: social.MaxFilterEntries, family: schema.FamilyContentFilter, rows: `$me/*/*`, except: isFilterRule, send: each{
		`POST /api/v2/filters/$filter/keywords {"keyword":"w$n"}`, `POST /api/v2/filters/$filter/statuses {"status_id":"$new_theirs"}`,
		`POST /v1/filters {"title":"a","contexts":["home"],"keywords":[{"keyword":"w$n"}]}`,
	}},
}

var notifications = []check{
	patch{send: each{`PATCH /v1/notifications/preferences`, `PATCH /v1/notifications/policy`}},
	patch{send: each{`PUT|PATCH /api/v2/notifications/policy`}, fields: changes{
		`{"for_not_following":"drop"}`: "", `{"for_not_followers":"drop"}`: "", `{"for_new_accounts":"drop"}`: "",
		`{"for_private_mentions":"drop"}`: "", `{"for_limited_accounts":"accept"}`: "",
	}},
	patch{send: each{`PUT|PATCH /api/v1/notifications/policy`}, fields: changes{
		`{"filter_not_following":true}`: "", `{"filter_not_followers":true}`: "", `{"filter_new_accounts":true}`: "", `{"filter_private_mentions":true}`: "",
	}},
	repeat{send: each{`POST /v1/notifications/read {"up_to":"$notification"}`}, read: `GET /v1/notifications/unread`, shows: `{"count":0}`},
	repeat{given: each{`GET /v1/notifications?$notification`}, read: `GET /v1/notifications`, shows: none, send: each{
		`DELETE /v1/notifications`, `DELETE /v1/notifications/$notification`, `POST /api/v1/notifications/clear`, `POST /api/v2/notifications/clear`,
		`POST /api/v1/notifications/$mastodon_notice/dismiss`, `POST /api/v2/notifications/$notification_group/dismiss`,
	}},
	repeat{read: `GET /v1/notifications/requests`, shows: none, send: each{
		`POST /v1/notifications/requests/$notification_request/accept`, `DELETE /v1/notifications/requests/$notification_request`,
		`POST /api/v1/notifications/requests/$notification_request/accept`, `POST /api/v1/notifications/requests/accept {"id":["$notification_request"]}`,
		`POST /api/v1/notifications/requests/$notification_request/dismiss`, `POST /api/v1/notifications/requests/dismiss {"id":["$notification_request"]}`,
	}},
	merge{read: `GET /v1/markers`, changes: changes{
		`PUT /v1/markers/home {"last_read_id":"$post"}`:                           `{"home":{"last_read_id":"$post"}}`,
		`POST /api/v1/markers {"notifications":{"last_read_id":"$notification"}}`: `{"notifications":{"last_read_id":"$notification"}}`,
	}},
	repeat{send: each{`POST /v1/conversations/$conversation/read`}, read: `GET /api/v1/conversations`, shows: `[{"unread":false}]`},
	repeat{
		send: each{`POST /api/v1/conversations/$conversation/read`}, undo: each{`POST /api/v1/conversations/$conversation/unread`},
		read: `GET /api/v1/conversations`, shows: `[{"unread":false}]`,
	},
	repeat{send: each{`DELETE /v1/conversations/$conversation`, `DELETE /api/v1/conversations/$conversation`}, read: `GET /v1/conversations`, shows: none},
}

var deliveries = []check{
	repeat{send: each{`POST /v1/channels {"title":"club"}`}, read: `GET /v1/channels`, shows: one},
	repeat{send: each{`DELETE /v1/channels/$channel`}, read: `GET /v1/channels`, shows: none},
	repeat{send: each{`POST /v1/notifications {"channel":"$channel","message":"hello"}`}, read: `GET /v1/channels/$channel`, shows: one},
	repeat{send: each{`PUT /v1/channels/$channel/members/$other`}, undo: each{`DELETE /v1/channels/$channel/members/$other`}, read: `other: GET /v1/channels`, shows: one},
	limit{most: social.MaxChannels, family: schema.FamilyChannel, rows: `$me/*`, send: each{`POST /v1/channels {"title":"club"}`}},
	limit{most: social.MaxChannelMembers, family: schema.FamilyChannelMember, rows: `$me/*/*`, send: each{`PUT /v1/channels/$channel/members/$new_other`}},

	repeat{send: each{newWebhook}, read: `GET /v1/webhooks`, shows: one},
	repeat{
		given: each{`PATCH /v1/webhooks/$webhook {"enabled":false}`}, send: each{`PUT /v1/access/$access/enabled`},
		read: `GET /v1/webhooks/$webhook`, shows: `{"enabled":true}`,
	},
	repeat{send: each{`DELETE /v1/webhooks/$webhook`}, read: `GET /v1/webhooks`, shows: none},
	repeat{send: each{`POST /v1/webhooks/$webhook/test`}, read: `GET /v1/webhooks/$webhook/deliveries`, shows: one},
	repeat{send: each{`POST /v1/webhooks/$webhook/secret`, `POST /v1/webhooks/$webhook/deliveries/$delivery/redeliver`}},
	patch{send: each{`PATCH /v1/webhooks/$webhook`}, fields: changes{`{"url":"https://hooks.example/changed"}`: "", `{"events":["follow"]}`: ""}},
	limit{most: social.MaxWebhooks, family: schema.FamilyWebhook, rows: `$me/*`, send: each{newWebhook}},

	repeat{given: each{subscribe}, send: each{`DELETE ` + push}, read: `GET ` + push, shows: gone},
	patch{given: each{subscribe}, send: each{`PUT|PATCH ` + push}, fields: changes{
		`{"data":{"alerts":{"mention":true},"policy":"followed"}}`: `{"policy":"followed"}`, `{"data":{"alerts":{"mention":true}}}`: `{"alerts":{"mention":true}}`,
	}},
	limit{most: social.MaxPushSubscriptions, family: schema.FamilyPush, rows: `$me/*`, send: each{`new_login: ` + subscribe}},
}

var jobs = []check{
	repeat{
		send: each{`POST /v1/queues/work/jobs {"payload":1}`, `POST /v1/queues/work/batches {"jobs":[{"payload":1}]}`},
		read: `GET /v1/queues/work/jobs?state=waiting`, shows: one,
	},
	merge{read: `GET /v1/queues/work/jobs?state=waiting`, changes: changes{
		`POST /v1/queues/work/jobs {"payload":1,"key":"only"}`: one, `POST /v1/queues/work/batches {"jobs":[{"payload":2,"key":"only"}]}`: one,
	}},
	exactly{times: 1, given: each{`GET /v1/jobs/$job`}, send: each{`POST /v1/queues/work/lease {}`}, success: one},
	rivals{
		`POST /v1/jobs/$job/complete {"lease":"$lease"}`, `POST /v1/jobs/$job/fail {"lease":"$lease"}`, `POST /v1/jobs/$job/snooze {"lease":"$lease","seconds":60}`,
	},
	repeat{send: each{`POST /v1/jobs/$job/extend {"lease":"$lease","seconds":6000}`}},
	repeat{
		given: each{`POST /v1/jobs/$job/fail {"lease":"$lease","no_retry":true}`}, send: each{`POST /v1/jobs/$job/retry`, `POST /v1/queues/work/retry`},
		read: `GET /v1/queues/work/jobs?state=waiting`, shows: one,
	},
	repeat{send: each{`DELETE /v1/jobs/$job`, `DELETE /v1/queues/work`}, read: `GET /v1/jobs/$job`, shows: gone},
	repeat{send: each{`POST /v1/queues/work/pause`}, undo: each{`POST /v1/queues/work/resume`}, read: `GET /v1/queues`, shows: `{"items":[{"paused":true}]}`},
	limit{most: social.MaxQueues, family: schema.FamilyQueue, rows: `$me/*`, send: each{
		`POST /v1/queues/q$n/pause`, `POST /v1/queues/q$n/jobs {"payload":1}`, `POST /v1/queues/q$n/batches {"jobs":[{"payload":1}]}`,
		`POST /v1/queues/q$n/tokens {}`, `PUT /v1/queues/q$n/schedules/daily ` + schedule,
	}},
	repeat{
		send: each{`PUT /v1/queues/work/schedules/daily ` + schedule}, undo: each{`DELETE /v1/queues/work/schedules/daily`},
		read: `GET /v1/queues/work/schedules`, shows: one,
	},
	limit{most: social.MaxSchedules, family: schema.FamilySchedule, rows: `$me/work/*`, send: each{`PUT /v1/queues/work/schedules/s$n ` + schedule}},
	repeat{send: each{`POST /v1/queues/work/tokens {}`}, read: `GET /v1/queues/work/tokens`, shows: one},
	repeat{send: each{`DELETE /v1/queues/work/tokens/$worker_token`}, read: `GET /v1/queues/work/tokens`, shows: none},
	limit{most: social.MaxWorkerTokens, family: schema.FamilyWorkerToken, rows: `$me/work/*`, send: each{`POST /v1/queues/work/tokens {}`}},
}

var community = []check{
	patch{send: each{`admin: PATCH /v1/community`}, fields: changes{`{"rules":["be kind"]}`: "", `{"contact_user":"$me"}`: "", `{"accent":"#1e7f8c"}`: ""}},
	merge{read: `GET /v1/community`, changes: changes{
		`admin: PUT /v1/community/terms {"text":"terms"}`:            `{"has_terms":true}`,
		`admin: PUT /v1/community/privacy-policy {"text":"privacy"}`: `{"has_privacy_policy":true}`,
		`admin: PUT /v1/community/picture $image`:                    `{"picture":{}}`,
		`admin: PUT /v1/community/logo $image`:                       `{"logo":{}}`,
		`admin: PUT /v1/community/icon $image`:                       `{"icon":{}}`,
		`admin: PATCH /v1/community {"name":"Vineyard"}`:             `{"name":"Vineyard"}`,
	}},
	repeat{send: each{`admin: DELETE /v1/community/picture`}, read: `GET /v1/community`, shows: `{"picture":null}`},
	repeat{send: each{`admin: DELETE /v1/community/logo`}, read: `GET /v1/community`, shows: `{"logo":null}`},
	repeat{send: each{`admin: DELETE /v1/community/icon`}, read: `GET /v1/community`, shows: `{"icon":null}`},

	repeat{send: each{`admin: PUT /v1/emoji/grape $image`}, undo: each{`admin: DELETE /v1/emoji/grape`}, read: `GET /v1/emoji`, shows: one},
	patch{given: each{`admin: PUT /v1/emoji/grape $image`}, send: each{`admin: PATCH /v1/emoji/grape`}, read: `GET /v1/emoji`, fields: changes{
		`{"category":"fruit"}`: `{"items":[{"category":"fruit"}]}`, `{"hidden":true}`: `{"items":[{"hidden":true}]}`,
	}},
	limit{most: social.MaxEmoji, family: schema.FamilyEmoji, rows: `$community/*`, send: each{`admin: PUT /v1/emoji/z$n $image`}},
}

// settings ends its cluster, because it restricts sign-ups.
var settings = []check{
	patch{send: each{`admin: PATCH /v1/moderation/settings`}, except: map[string]string{"members_only": "it excludes federation", "require_staff_two_factor": "it shuts the sender out"}},
}

var announcements = []check{
	repeat{
		send: each{`admin: PUT /v1/moderation/announcements/$announcement {"text":"changed"}`}, undo: each{`admin: DELETE /v1/moderation/announcements/$announcement`},
		read: `GET /v1/announcements`, shows: `{"items":[{"text":"changed"}]}`,
	},
	repeat{send: each{`admin: POST /v1/moderation/announcements {"text":"news"}`}, read: `GET /v1/announcements`, shows: one},
	repeat{
		send: each{`PUT /v1/announcements/$latest_announcement/dismissed`, `POST /api/v1/announcements/$latest_announcement/dismiss`},
		read: `GET /api/v1/announcements`, shows: `[{"read":true}]`,
	},
	repeat{
		send: each{`PUT /v1/announcements/$latest_announcement/reactions/🍇`, `PUT /api/v1/announcements/$latest_announcement/reactions/🍇`},
		undo: each{`DELETE /v1/announcements/$latest_announcement/reactions/🍇`, `DELETE /api/v1/announcements/$latest_announcement/reactions/🍇`},
		read: `GET /api/v1/announcements`, shows: `[{"reactions":[{"count":1}]}]`,
	},
	limit{most: social.MaxReactions, family: schema.FamilyReaction, rows: `$announcement/*/*`, send: each{
		`new_other: PUT /v1/announcements/$announcement/reactions/$smiley`, `new_other: PUT /api/v1/announcements/$announcement/reactions/$smiley`,
	}},
	limit{most: social.MaxAnnouncements, family: schema.FamilyAnnouncement, rows: `*`, send: each{`admin: POST /v1/moderation/announcements {"text":"news"}`}},
}

var moderation = []check{
	repeat{
		send: each{`POST /v1/reports {"user":"$other","reason":"spam"}`, `POST /api/v1/reports {"account_id":"$other"}`},
		read: `admin: GET /api/v1/admin/reports?target_account_id=$other`, shows: `[{}]`,
	},
	patch{
		given: each{`admin: PATCH /v1/community {"rules":["be kind"]}`}, send: each{`admin: PUT|PATCH /api/v1/admin/reports/$report`},
		fields: changes{`{"category":"violation"}`: "", `{"rule_ids":["1"]}`: `{"rules":[{}]}`},
	},
	merge{read: `admin: GET /api/v1/admin/reports/$report`, changes: changes{
		`admin: PUT /api/v1/admin/reports/$report {"category":"legal"}`: `{"category":"legal"}`,
		`admin: POST /api/v1/admin/reports/$report/assign_to_self`:      `{"assigned_account":{}}`,
		`admin: POST /api/v1/admin/reports/$report/resolve`:             `{"action_taken":true}`,
	}},
	repeat{
		send: each{`admin: POST /api/v1/admin/reports/$report/assign_to_self`}, undo: each{`admin: POST /api/v1/admin/reports/$report/unassign`},
		read: `admin: GET /api/v1/admin/reports/$report`, shows: `{"assigned_account":{}}`,
	},
	repeat{
		send: each{`admin: POST /api/v1/admin/reports/$report/resolve`}, undo: each{`admin: POST /api/v1/admin/reports/$report/reopen`},
		read: `admin: GET /api/v1/admin/reports/$report`, shows: `{"action_taken":true}`,
	},
	repeat{
		send: each{`admin: POST /v1/moderation/actions {"action":"warn","user":"$me","reason":"be kind"}`}, undo: each{`DELETE /v1/users/$me/notices/$notice`},
		read: `GET /v1/users/$me`, shows: `{"notices":[{}]}`,
	},
	repeat{
		send: each{`admin: POST /v1/moderation/reports/actions {"action":"suspend","reports":["$report"],"reason":"spam"}`},
		read: `admin: GET /v1/moderation/users/$other/log`, shows: one,
	},
	repeat{
		send: each{addStaffNote}, undo: each{`admin: DELETE /v1/moderation/users/$other/notes/$staff_note`},
		read: `admin: GET /v1/moderation/users/$other/notes`, shows: one,
	},
	limit{most: social.MaxModerationNotes, family: schema.FamilyModerationNote, rows: `$other/*`, send: each{addStaffNote}},
	exactly{times: 1, send: each{`POST /v1/appeals {"action":"$warning","text":"I was"}`}},
	repeat{
		send: each{adminAccount + `/action {"type":"silence"}`}, undo: each{adminAccount + `/unsilence`},
		read: `admin: GET /api/v1/admin/accounts/$other`, shows: `{"silenced":true}`,
	},
	repeat{
		send: each{adminAccount + `/action {"type":"suspend"}`}, undo: each{adminAccount + `/unsuspend`},
		read: `admin: GET /api/v1/admin/accounts/$other`, shows: `{"suspended":true}`,
	},
	repeat{
		given: each{adminAccount + `/action {"type":"suspend"}`}, send: each{`admin: DELETE /api/v1/admin/accounts/$other`},
		read: `admin: GET /api/v1/admin/accounts/$other`, shows: gone,
	},
	repeat{
		send: each{`admin: POST /v1/moderation/invites {}`}, undo: each{`admin: DELETE /v1/moderation/invites/$latest_invite`},
		read: `admin: GET /v1/moderation/invites`, shows: one,
	},

	repeat{send: each{holdDubious}, undo: each{`admin: DELETE /v1/moderation/filters/$word_rule`}, read: `admin: GET /v1/moderation/filters`, shows: one},
	limit{most: 20, family: schema.FamilyJob, rows: `$me/*`, given: each{holdDubious}, send: each{`POST /v1/posts {"text":"dubious"}`}},
	repeat{send: each{`admin: POST /v1/moderation/actions {"action":"approve","report":"$held"}`}, read: `GET /v1/users/$me/posts`, shows: one},
	limit{most: social.MaxFilters, family: schema.FamilyFilter, rows: `$community/*`, send: each{`admin: POST /v1/moderation/filters {"action":"block","phrase":"w$n"}`}},
}

var bans = []check{
	repeat{
		send: each{`admin: DELETE /v1/moderation/sign-up-rules/networks/$ip_block`, `admin: DELETE /api/v1/admin/ip_blocks/$ip_block`},
		read: `admin: GET /api/v1/admin/ip_blocks/$ip_block`, shows: gone,
	},
	repeat{send: each{`admin: DELETE /api/v1/admin/canonical_email_blocks/$mailbox_block`}, read: `admin: GET /v1/moderation/sign-up-rules/mailboxes`, shows: none},
	repeat{send: each{`admin: DELETE /api/v1/admin/email_domain_blocks/$mail_domain_block`}, read: `admin: GET /v1/moderation/sign-up-rules/mail-domains`, shows: none},
	repeat{send: each{`admin: POST /v1/moderation/sign-up-rules/mail-domains/import spam.example`}, read: `admin: GET /v1/moderation/sign-up-rules/mail-domains`, shows: one},
	exactly{times: 1, send: each{
		`admin: POST /v1/moderation/sign-up-rules/networks {"value":"10.1.0.0/16"}`, `admin: POST /api/v1/admin/ip_blocks {"ip":"10.2.0.0/16","severity":"sign_up_block"}`,
		`admin: POST /api/v1/admin/canonical_email_blocks {"email":"a@junk.example"}`, `admin: POST /api/v1/admin/email_domain_blocks {"domain":"junk.example"}`,
	}},
	patch{send: each{`admin: PATCH /api/v1/admin/ip_blocks/$ip_block`}, fields: changes{`{"ip":"10.8.0.0/16"}`: "", `{"comment":"a"}`: ""}},
	patch{send: each{`admin: PUT /api/v1/admin/ip_blocks/$ip_block`}, fields: changes{`{"severity":"no_access"}`: "", `{"comment":"a"}`: "", `{"expires_in":6000}`: `{"expires_at":"*"}`}},
	repeat{send: each{adminAccount + `/action {"type":"disable"}`}, undo: each{adminAccount + `/enable`}, read: `admin: GET /api/v1/admin/accounts/$other`, shows: `{"disabled":true}`},
	repeat{send: each{adminAccount + `/action {"type":"sensitive"}`}, undo: each{adminAccount + `/unsensitive`}, read: `admin: GET /api/v1/admin/accounts/$other`, shows: `{"sensitized":true}`},
	repeat{
		given: each{adminAccount + `/action {"type":"suspend","text":"$other_name"}`}, send: each{`visitor: POST /v1/suspended/delete {"username":"$other_name","password":"$password"}`},
		read: `admin: GET /api/v1/admin/accounts/$other`, shows: gone,
	},
}

var applicants = []check{
	repeat{
		given: each{`admin: PATCH /v1/moderation/settings {"sign_up":"approval"}`}, send: each{adminAccount + `/approve`},
		read: `admin: GET /api/v1/admin/accounts/$other`, shows: `{"approved":true}`,
	},
	repeat{send: each{adminAccount + `/reject`}, read: `admin: GET /api/v1/admin/accounts/$other`, shows: gone},
	rivals{adminAccount + `/approve`, adminAccount + `/reject`},
	rivals{`admin: PATCH /v1/moderation/settings {"members_only":true}`, federate},
}

var trends = []check{
	repeat{
		send: each{`admin: POST /v1/moderation/trends {"kind":"tag","subject":"wine"}`, adminTrends + `tags/wine/reject`, adminTrends + `statuses/$post/reject`},
		undo: each{`admin: DELETE /v1/moderation/trends/$trend_rule`, adminTrends + `tags/wine/approve`, adminTrends + `statuses/$post/approve`},
		read: `admin: GET /v1/moderation/trends`, shows: one,
	},
	limit{most: social.MaxRemovedTrends, family: schema.FamilyRemovedTrend, rows: `$community/*`, send: each{
		`admin: POST /v1/moderation/trends {"kind":"tag","subject":"t$n"}`, adminTrends + `tags/t$n/reject`,
	}},
}

var federation = []check{
	repeat{
		given: each{federate}, read: `GET /v1/users/$me/blocked-domains`, shows: one,
		send: each{`PUT /v1/users/$me/blocked-domains/spam.example`, `POST /api/v1/domain_blocks {"domain":"spam.example"}`},
		undo: each{`DELETE /v1/users/$me/blocked-domains/spam.example`, `DELETE /api/v1/domain_blocks {"domain":"spam.example"}`},
	},
	limit{most: social.MaxDomainBlocks, family: schema.FamilyDomainBlock, rows: `$me/*`, send: each{
		`PUT /v1/users/$me/blocked-domains/d$n.example`, `POST /api/v1/domain_blocks {"domain":"d$n.example"}`,
	}},
	repeat{send: each{`POST /v1/users/$me/import?type=domains spam.example`, `POST /v1/users/$me/imports?type=domains spam.example`},
		read: `GET /v1/users/$me/blocked-domains`, shows: one},
	merge{read: `GET /v1/users/$me`, changes: changes{
		`PUT /v1/users/$me/aliases {"aliases":["@$other_name@grapes.example"]}`: `{"aliases":["*"]}`, `PATCH /v1/users/$me {"bio":"hello"}`: `{"bio":"hello"}`,
	}},
	repeat{
		given: each{`other: PUT /v1/users/$other/aliases {"aliases":["@$name@grapes.example"]}`},
		send:  each{`POST /v1/users/$me/move {"to":"@$other_name@grapes.example","password":"$password"}`}, undo: each{`DELETE /v1/users/$me/move`},
		read: `GET /v1/users/$me`, shows: `{"moved_to":"*"}`,
	},
	limit{most: 21, family: schema.FamilyFormerName, rows: `$me/*`, send: each{`PATCH /v1/users/$me {"username":"name$n"}`}}, // twenty and the current one
	repeat{
		send: each{`admin: PUT /v1/moderation/domains/spam.example {"action":"limit"}`, `admin: POST /v1/moderation/blocklist spam.example`},
		undo: each{`admin: DELETE /v1/moderation/domains/spam.example`},
		read: `admin: GET /v1/moderation/domains`, shows: one,
	},
	repeat{
		send: each{`admin: DELETE /api/v1/admin/domain_blocks/$domain_block`, `admin: DELETE /api/v1/admin/domain_allows/$domain_allow`},
		read: `admin: GET /v1/moderation/domains`, shows: none,
	},
	merge{read: `admin: GET /v1/moderation/domains`, changes: changes{
		`admin: POST /api/v1/admin/domain_blocks {"domain":"spam.example"}`: `{"items":[{"action":"limit"}]}`,
		`admin: POST /api/v1/admin/domain_allows {"domain":"spam.example"}`: `{"items":[{"allowed":true}]}`,
	}},
	exactly{times: 1, send: each{`admin: POST /api/v1/admin/domain_blocks {"domain":"junk.example"}`}},
	patch{send: each{`admin: PUT|PATCH /api/v1/admin/domain_blocks/$domain_block`}, fields: changes{
		`{"severity":"suspend"}`: "", `{"reject_media":true}`: "", `{"reject_reports":true}`: "", `{"obfuscate":true}`: "",
		`{"private_comment":"a"}`: "", `{"public_comment":"b"}`: "",
	}},
}

// edits ends its cluster, because fan-out later checks each of the edits against all others.
var edits = []check{
	limit{most: social.MaxEdits, family: schema.FamilyEdit, rows: `$post/*`, send: each{
		`PATCH /v1/posts/$post {"text":"edit $n"}`, `PUT /api/v1/statuses/$post {"status":"edit $n"}`,
	}},
}

var domainRules = []check{
	limit{most: social.MaxDomainRules, family: schema.FamilyDomainRule, rows: `$community/*`, send: each{
		`admin: PUT /v1/moderation/domains/d$n.example {"action":"limit"}`, `admin: POST /api/v1/admin/domain_allows {"domain":"d$n.example"}`,
		`admin: POST /v1/moderation/blocklist d$n.example`,
	}},
}

// Requests, and parts of them, that several cases use.
const (
	follow            = `PUT /v1/users/$me/following/$other`
	followMe          = `other: PUT /v1/users/$other/following/$me`
	lock              = `PATCH /v1/users/$me {"locked":true}`
	twoFactor         = `PUT /v1/users/$me/two-factor {"code":"$totp"}`
	newFilter         = `POST /v1/filters {"title":"a","contexts":["home"]}`
	newMastodonFilter = `POST /api/v2/filters {"title":"a","context":["home"]}`
	newWebhook        = `POST /v1/webhooks {"url":"https://hooks.example/","events":["like"]}`
	addStaffNote      = `admin: POST /v1/moderation/users/$other/notes {"text":"warned by email"}`
	holdDubious       = `admin: POST /v1/moderation/filters {"action":"hold","phrase":"dubious"}`
	federate          = `admin: PATCH /v1/moderation/settings {"federation":"open"}`
	adminAccount      = `admin: POST /api/v1/admin/accounts/$other`
	adminTrends       = `admin: POST /api/v1/admin/trends/`
	push              = `/api/v1/push/subscription`
	subscribe         = `POST ` + push + ` {"subscription":{"endpoint":"https://push.example/$n","keys":$push_keys}}`
	schedule          = `{"cron":"@yearly","payload":1}`
)

func isFilterRule(k store.Key) bool  { return schema.FilterOf(k) == schema.Last(k) }
func isFilterEntry(k store.Key) bool { return !isFilterRule(k) }

// exempt has the routes that need no case, by reason.
var exempt = map[string]each{
	"it only counts": {
		`POST /v1/auto-delete/count`,
	},
	"it sets one value of the ring view, which merges": {
		`PATCH /v1/cluster/ring`,
	},
	"a repeat finds no lost partition, or writes the same rows": {
		`POST /v1/cluster/start-empty`, `POST /v1/cluster/restore/lost`,
	},
	"it changes only the node that gets it":                           {`DELETE /v1/cluster/leave`, `POST /v1/cluster/confirm`, `POST /v1/cluster/certificate/renew`},
	"it manages nodes, not data":                                      {`POST /v1/cluster/forget/{node}`, `POST /v1/cluster/revoke/{node}`, `POST /v1/cluster/secret/rotate`, `POST /v1/cluster/upgrade/finalize`, `PATCH /v1/cluster/settings`, `POST /v1/cluster/join-tokens`, `POST /v1/cluster/leave`, `POST /v1/cluster/repair`},
	"it loads rows that the operator provides, and applies no limits": {`POST /v1/cluster/restore`, `POST /v1/bulk`, `POST /v1/cluster/takeover`},
	"it needs a backup; testnet/internal/restores sends it through several nodes at once": {
		`POST /v1/cluster/restore/account`, `POST /v1/cluster/overdue/release`, `POST /v1/cluster/overdue/drop`,
	},
	"it needs another server; services/federation sends it through several nodes at once": {
		`POST /v1/moderation/relays`, `DELETE /v1/moderation/relays/{id}`, `POST /v1/moderation/blocklist-subscriptions`,
		`PUT /v1/moderation/blocklist-subscriptions/{id}/mode`, `POST /v1/moderation/blocklist-subscriptions/{id}/preview`,
		`POST /v1/moderation/blocklist-subscriptions/{id}/apply`, `DELETE /v1/moderation/blocklist-subscriptions/{id}`,
	},
	"it creates something new each time, with no limit and no Idempotency-Key": {
		`POST /v1/media`, `POST /api/v1/media`, `POST /api/v2/media`, `POST /api/v1/apps`, `POST /v1/cluster/application-keys`, `POST /v1/moderation/users/{user}/export`,
	},
	"it only hands out a code or a secret; the route that takes it has a case": {
		`POST /v1/password-resets`, `POST /v1/moderation/users/{user}/reset`, `POST /api/v1/emails/confirmations`, `POST /oauth/authorize`,
		`POST /v1/users/{user}/two-factor`, `POST /v1/unconfirmed/email`,
	},
	"it needs an authenticator or a provider; services/accounts races the steps that work once": {
		`POST /v1/passkeys/tickets`, `POST /v1/users/{user}/passkeys`, `POST /v1/users/{user}/passkeys/{id}/remove`, `POST /v1/sso/tickets`, `POST /v1/sso/accounts`,
		`PUT /v1/cluster/sso/links/{account}`, `DELETE /v1/cluster/sso/links/{account}`,
		`POST /v1/sso/links`, `POST /v1/users/{user}/sso/unlink`, `PUT /v1/cluster/sso`, `DELETE /v1/cluster/sso`,
	},
	"it is DELETE /v1/users/{user}": {`POST /v1/users/{user}/deletion`},
	"if an older position wins, changes are only delivered again, which consumers must expect": {`POST /v1/changes/groups/{name}`},
	"it needs a trending link, and then does what the routes for tags and posts do":            {adminTrends + `links/{id}/approve`, adminTrends + `links/{id}/reject`},
	"it writes nothing": {
		`POST /v1/cluster/test-email`,
		`POST /oauth/userinfo`, `POST /api/v1/admin/measures`, `POST /api/v1/admin/canonical_email_blocks/test`, `POST /v1/suspended/export`,
		`POST /api/v1/collections`, `POST /api/v1/statuses/{id}/translate`, `POST /v1/passkeys/challenges`, `POST /v1/users/{user}/passkeys/options`, `POST /v1/sso/flows`,
	},
}
