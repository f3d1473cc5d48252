package mastodon_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"grapevine/node/front/mastodon"
)

// nativeModels describes what Ice Cubes, Tusky and Mastodon's apps for Android and iOS can decode. For each member it
// has the strictest rule of the four. These apps drop a whole reply if one member is wrong, and they are stricter than
// the OpenAPI document.
//
// A member is name:type, or just a name if it is a string. A type that ends in ? may be null or absent.
// The types are bool, int (32 bits), long, number, digits (a number in a string), url (absolute), time (with
// milliseconds), date, any, a choice such as a|b, a model, and [type] for a list.
var nativeModels = map[string]string{
	"Account": `id username acct url:url display_name note avatar:url header:url locked:bool bot:bool discoverable:bool? created_at:time
		last_status_at:date? followers_count:int following_count:int statuses_count:int emojis:[Emoji] fields:[Field] roles:[Role]
		mute_expires_at:time? source:Source? role:OwnRole?`,
	"Field":        `name value verified_at:time?`,
	"Role":         `id name color`,
	"OwnRole":      `id name permissions:digits`,
	"Source":       `note fields:[Field] privacy:Visibility sensitive:bool language:string? follow_requests_count:int? hide_collections:bool? indexable:bool?`,
	"Emoji":        `shortcode url:url static_url:url visible_in_picker:bool category:string?`,
	"Familiar":     `id accounts:[Account]`,
	"Suggestion":   `source account:Account`,
	"Relationship": `id following:bool showing_reblogs:bool notifying:bool followed_by:bool blocking:bool blocked_by:bool muting:bool muting_notifications:bool requested:bool domain_blocking:bool endorsed:bool note`,
	"Preferences":  `posting:default:visibility:Visibility posting:default:sensitive:bool reading:expand:media:default|show_all|hide_all reading:expand:spoilers:bool`,

	"Status": `id uri url:string? created_at:time edited_at:time? account:Account content visibility:Visibility sensitive:bool spoiler_text language:string?
		in_reply_to_id:string? in_reply_to_account_id:string? replies_count:int reblogs_count:int favourites_count:int quotes_count:int?
		favourited:bool reblogged:bool bookmarked:bool muted:bool media_attachments:[Attachment] mentions:[Mention] tags:[Tag] emojis:[Emoji]
		reblog:Status? poll:Poll? card:Card? application:Application? filtered:[FilterResult]? quote:Quote? quote_approval:QuoteApproval?`,
	"Mention":       `id username acct url:url`,
	"Application":   `name website:url?`,
	"Quote":         `state:accepted|pending|rejected|revoked|deleted|unauthorized quoted_status:Status? quoted_status_id:string?`,
	"QuoteApproval": `automatic:[string] manual:[string] current_user:automatic|manual|denied|unknown`,
	"Poll":          `id expires_at:time? expired:bool multiple:bool votes_count:int voters_count:int? voted:bool own_votes:[int] options:[Option] emojis:[Emoji]`,
	"Option":        `title votes_count:int?`,
	"Attachment":    `id type:image|gifv|video|audio|unknown url:url preview_url:url? description:string? blurhash:string? meta:Meta?`,
	"Meta":          `original:Size? small:Size? focus:Focus? duration:number?`,
	"Size":          `width:int? height:int? aspect:number? duration:number? bitrate:int? frame_rate:string?`,
	"Focus":         `x:number y:number`,
	"Card":          `url:url title description type:link|photo|video|rich image:url? width:int height:int published_at:time? authors:[Author]? history:[History]?`,
	"Author":        `name url account:Account?`,
	"Link":          `url:url title description type provider_name provider_url width:int height:int image:url? history:[History]`,
	"Context":       `ancestors:[Status] descendants:[Status]`,
	"Edit":          `content spoiler_text sensitive:bool created_at:time account:Account media_attachments:[Attachment] emojis:[Emoji] poll:EditedPoll?`,
	"EditedPoll":    `options:[Option]`,
	"StatusSource":  `id text spoiler_text`,
	"Scheduled":     `id scheduled_at:time params:Draft media_attachments:[Attachment]`,
	"Draft":         `text visibility:Visibility sensitive:bool? spoiler_text:string? in_reply_to_id:string?`,
	"Conversation":  `id unread:bool accounts:[Account] last_status:Status?`,

	"Tag":         `name url:url following:bool? history:[History]?`,
	"TrendingTag": `name url:url history:[History]`,
	"History":     `day:digits uses:digits accounts:digits`,
	"FeaturedTag": `id name url:url statuses_count:any`,
	"Search":      `accounts:[Account] statuses:[Status] hashtags:[Tag]`,
	"List":        `id title replies_policy:followed|list|none exclusive:bool`,

	"Filter":        `id title context:[Place] filter_action expires_at:time? keywords:[Keyword]`,
	"Keyword":       `id keyword whole_word:bool`,
	"FilterResult":  `filter:MatchedFilter keyword_matches:[string]?`,
	"MatchedFilter": `id title context:[Place] filter_action`,
	"FilterV1":      `id phrase context:[Place] expires_at:time? irreversible:bool whole_word:bool`,

	"Notification": `id type created_at:time account:Account status:Status? report:Report? moderation_warning:Warning?`,
	"Groups":       `accounts:[Account] statuses:[Status] notification_groups:[Group]`,
	"Group": `group_key type notifications_count:int most_recent_notification_id:long sample_account_ids:[string] status_id:string?
		page_min_id:string? page_max_id:string? latest_page_notification_at:time? report:Report? moderation_warning:Warning?`,
	"Report":       `id category comment created_at:time target_account:Account status_ids:[string]?`,
	"Warning":      `id action text:string? target_account:Account`,
	"Request":      `id created_at:time updated_at:time account:Account notifications_count:digits last_status:Status?`,
	"Policy":       `for_not_following:Choice for_not_followers:Choice for_new_accounts:Choice for_private_mentions:Choice for_limited_accounts:Choice summary:Summary`,
	"PolicyV1":     `filter_not_following:bool filter_not_followers:bool filter_new_accounts:bool filter_private_mentions:bool summary:Summary`,
	"Summary":      `pending_requests_count:int pending_notifications_count:int`,
	"Unread":       `count:int`,
	"Markers":      `home:Marker? notifications:Marker?`,
	"Marker":       `last_read_id version:int updated_at:time`,
	"Subscription": `id:int endpoint:url server_key alerts:Alerts`,
	"Alerts":       `follow:bool favourite:bool reblog:bool mention:bool poll:bool status:bool`,
	"Announcement": `id content starts_at:time? ends_at:time? all_day:bool published_at:time updated_at:time read:bool mentions:[Mention] tags:[Tag] emojis:[Emoji] reactions:[Reaction]`,
	"Reaction":     `name count:int me:bool url:url? static_url:url?`,

	"App":           `id name website:url? redirect_uri client_id client_secret vapid_key:string?`,
	"Token":         `access_token token_type scope created_at:long`,
	"InstanceV1":    `uri title description email version languages:[string] registrations:bool urls:Streaming stats:Stats rules:[Rule] configuration:Configuration contact_account:Account?`,
	"Streaming":     `streaming_api:url`,
	"Stats":         `user_count:int status_count:int domain_count:int`,
	"Instance":      `domain title description version languages:[string] thumbnail:Thumbnail registrations:Registrations contact:Contact rules:[Rule] configuration:Configuration api_versions:Versions`,
	"Thumbnail":     `url:url`,
	"Registrations": `enabled:bool approval_required:bool`,
	"Contact":       `email account:Account?`,
	"Rule":          `id text`,
	"Versions":      `mastodon:int`,
	"Configuration": `accounts:AccountLimits statuses:StatusLimits media_attachments:MediaLimits polls:PollLimits`,
	"AccountLimits": `max_featured_tags:int max_profile_fields:int`,
	"StatusLimits":  `max_characters:int max_media_attachments:int characters_reserved_per_url:int`,
	"MediaLimits":   `supported_mime_types:[string] image_size_limit:int image_matrix_limit:int video_size_limit:int video_frame_rate_limit:int video_matrix_limit:int`,
	"PollLimits":    `max_options:int max_characters_per_option:int min_expiration:int max_expiration:int`,
	"Description":   `updated_at:time? content`,
}

// nativeChoices are the choices that several models use.
var nativeChoices = map[string]string{
	"Visibility": "public|unlisted|private|direct", "Place": "home|notifications|public|thread|account", "Choice": "accept|filter|drop",
}

// nativeCalls lists the requests that these apps send to a server of our version, by the type of the reply. Paths
// are written as in visibilityRule.
var nativeCalls = []struct{ reply, method, routes string }{
	{"Account", "GET", "accounts/{id}, accounts/verify_credentials, accounts/lookup"},
	{"Account", "PATCH", "accounts/update_credentials"},
	{"Account", "DELETE", "profile/avatar, profile/header"},
	{"[Account]", "GET", "accounts, accounts/search, accounts/{id}/followers, accounts/{id}/following, accounts/{id}/endorsements, blocks, mutes"},
	{"[Account]", "GET", "follow_requests, suggestions, lists/{id}/accounts, statuses/{id}/favourited_by, statuses/{id}/reblogged_by"},
	{"[Suggestion]", "GET", "/api/v2/suggestions"},
	{"[Familiar]", "GET", "accounts/familiar_followers"},
	{"[Relationship]", "GET", "accounts/relationships"},
	{"Relationship", "POST", "accounts/{id}/follow, accounts/{id}/unfollow, accounts/{id}/block, accounts/{id}/unblock, accounts/{id}/mute, accounts/{id}/unmute"},
	{"Relationship", "POST", "accounts/{id}/pin, accounts/{id}/unpin, accounts/{id}/note, accounts/{id}/remove_from_followers"},
	{"Relationship", "POST", "follow_requests/{id}/authorize, follow_requests/{id}/reject"},
	{"Preferences", "GET", "preferences"},

	{"Status", "GET", "statuses/{id}"},
	{"Status", "PUT", "statuses/{id}, statuses/{id}/interaction_policy"},
	{"Status", "DELETE", "statuses/{id}"},
	{"Status", "POST", "statuses, statuses/{id}/favourite, statuses/{id}/unfavourite, statuses/{id}/reblog, statuses/{id}/unreblog, statuses/{id}/pin, statuses/{id}/unpin"},
	{"Status", "POST", "statuses/{id}/bookmark, statuses/{id}/unbookmark, statuses/{id}/mute, statuses/{id}/unmute, statuses/{id}/quotes/{quote}/revoke"},
	{"[Status]", "GET", "statuses, statuses/{id}/quotes, accounts/{id}/statuses, favourites, bookmarks, trends/statuses"},
	{"[Status]", "GET", "timelines/home, timelines/public, timelines/tag/{tag}, timelines/list/{id}, timelines/link"},
	{"Context", "GET", "statuses/{id}/context"},
	{"[Edit]", "GET", "statuses/{id}/history"},
	{"StatusSource", "GET", "statuses/{id}/source"},
	{"[Scheduled]", "GET", "scheduled_statuses"},
	{"Poll", "GET", "polls/{id}"},
	{"Poll", "POST", "polls/{id}/votes"},
	{"Attachment", "POST", "media, /api/v2/media"},
	{"Attachment", "GET", "media/{id}"},
	{"Attachment", "PUT", "media/{id}"},
	{"[Emoji]", "GET", "custom_emojis"},
	{"[Conversation]", "GET", "conversations"},
	{"Conversation", "POST", "conversations/{id}/read"},

	{"Tag", "GET", "tags/{id}"},
	{"Tag", "POST", "tags/{id}/follow, tags/{id}/unfollow"},
	{"[Tag]", "GET", "followed_tags"},
	{"[TrendingTag]", "GET", "trends, trends/tags"},
	{"[Link]", "GET", "trends/links"},
	{"[FeaturedTag]", "GET", "accounts/{id}/featured_tags"},
	{"Search", "GET", "/api/v2/search"},
	{"[List]", "GET", "lists, accounts/{id}/lists"},
	{"List", "POST", "lists"},
	{"List", "PUT", "lists/{id}"},
	{"[Filter]", "GET", "/api/v2/filters"},
	{"Filter", "GET", "/api/v2/filters/{id}"},
	{"Filter", "POST", "/api/v2/filters"},
	{"Filter", "PUT", "/api/v2/filters/{id}"},
	{"Keyword", "POST", "/api/v2/filters/{id}/keywords"},
	{"[FilterV1]", "GET", "filters"},

	{"[Notification]", "GET", "notifications"},
	{"Notification", "GET", "notifications/{id}"},
	{"Groups", "GET", "/api/v2/notifications, /api/v2/notifications/{id}"},
	{"Unread", "GET", "notifications/unread_count, /api/v2/notifications/unread_count"},
	{"[Request]", "GET", "notifications/requests"},
	{"Policy", "GET", "/api/v2/notifications/policy"},
	{"Policy", "PUT", "/api/v2/notifications/policy"},
	{"Policy", "PATCH", "/api/v2/notifications/policy"},
	{"PolicyV1", "GET", "notifications/policy"},
	{"PolicyV1", "PUT", "notifications/policy"},
	{"PolicyV1", "PATCH", "notifications/policy"},
	{"Markers", "GET", "markers"},
	{"Markers", "POST", "markers"},
	{"Subscription", "GET", "push/subscription"},
	{"Subscription", "POST", "push/subscription"},
	{"Subscription", "PUT", "push/subscription"},
	{"[Announcement]", "GET", "announcements"},
	{"Report", "POST", "reports"},

	{"App", "POST", "apps"},
	{"Token", "POST", "/oauth/token, accounts"},
	{"InstanceV1", "GET", "instance"},
	{"Instance", "GET", "/api/v2/instance"},
	{"Description", "GET", "instance/extended_description"},

	// The apps look only at the status of these.
	{"any", "POST", "emails/confirmations, notifications/clear, notifications/requests/accept, notifications/requests/dismiss"},
	{"any", "POST", "notifications/requests/{id}/accept, notifications/requests/{id}/dismiss, announcements/{id}/dismiss, lists/{id}/accounts, /oauth/revoke"},
	{"any", "PUT", "announcements/{id}/reactions/{name}, /api/v2/filters/keywords/{id}"},
	{"any", "DELETE", "announcements/{id}/reactions/{name}, conversations/{id}, lists/{id}, lists/{id}/accounts, push/subscription, scheduled_statuses/{id}"},
	{"any", "DELETE", "/api/v2/filters/{id}, /api/v2/filters/keywords/{id}"},
}

// nativeReplies maps the pattern of a route to the type of its reply.
var nativeReplies = sync.OnceValue(func() map[string]string {
	replies := map[string]string{}
	for _, call := range nativeCalls {
		for _, path := range fullPaths(call.routes) {
			replies[call.method+" "+path] = call.reply
		}
	}
	return replies
})

func TestEveryRequestOfNativeAppsHasARoute(t *testing.T) {
	t.Parallel()
	for pattern := range nativeReplies() {
		if _, served := mastodon.Routes()[pattern]; !served {
			t.Errorf("native apps call %s, and there is no such route", pattern)
		}
	}
}

// The other tests pass each reply to checkNativeModels.
func TestRepliesThatNativeAppsCannotDecodeAreReported(t *testing.T) {
	t.Parallel()
	const alerts = `"alerts":{"follow":true,"favourite":true,"reblog":true,"mention":true,"poll":true,"status":true}`
	for rest, valid := range map[string]bool{
		`"id":7,"endpoint":"https://push.example/a",` + alerts:          true,
		`"id":"7","endpoint":"https://push.example/a",` + alerts:        false,
		`"id":2147483648,"endpoint":"https://push.example/a",` + alerts: false,
		`"id":7,"endpoint":"",` + alerts:                                false,
		`"id":7,"endpoint":"https://push.example/a","alerts":{}`:        false,
	} {
		recorder, body := &errorRecorder{TB: t}, `{"server_key":"k",`+rest+`}`
		checkNativeModels(recorder, httptest.NewRequest("GET", "/api/v1/push/subscription", nil), reply{status: http.StatusOK, body: []byte(body)})
		if recorder.failed == valid {
			t.Errorf("%s: rejected is %t", body, recorder.failed)
		}
	}
}

// checkNativeModels checks that native apps can decode a successful reply.
func checkNativeModels(t testing.TB, r *http.Request, got reply) {
	t.Helper()
	kind := nativeReplies()[mastodon.PatternOf(r)]
	if kind == "" || got.status >= 300 {
		return
	}
	var body any
	decoder := json.NewDecoder(bytes.NewReader(got.body))
	decoder.UseNumber()
	err := decoder.Decode(&body)
	if o, ok := body.(object); ok && o["scheduled_at"] != nil { // POST /api/v1/statuses has two kinds of reply
		kind = "Scheduled"
	}
	isProcessing := got.status == http.StatusAccepted || got.status == http.StatusPartialContent
	if o, ok := body.(object); ok && kind == "Attachment" && isProcessing && o["url"] == nil {
		o["url"] = "https://example.org/later" // as on Mastodon, only this member is missing until then
	}
	if err == nil {
		err = decodes(kind, body)
	}
	if err != nil {
		t.Errorf("%s: native apps cannot decode the reply: %v\n%s", got.asked, err, got.body)
	}
}

// decodes returns an error unless a JSON value has a type of nativeModels.
func decodes(kind string, v any) error {
	kind, optional := strings.CutSuffix(kind, "?")
	if v == nil && optional {
		return nil
	}
	if members, ok := v.(object); ok && nativeModels[kind] != "" {
		for member := range strings.FieldsSeq(nativeModels[kind]) {
			name, of := member, "string"
			if i := strings.LastIndex(member, ":"); i >= 0 {
				name, of = member[:i], member[i+1:]
			}
			if err := decodes(of, members[name]); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
		}
		return nil
	}
	if items, ok := v.([]any); ok && kind[0] == '[' {
		for _, item := range items {
			if err := decodes(strings.Trim(kind, "[]"), item); err != nil {
				return err
			}
		}
		return nil
	}
	if !isScalar(kind, v) {
		return fmt.Errorf("%#v is no %s", v, kind)
	}
	return nil
}

func isScalar(kind string, v any) bool {
	text, isText := v.(string)
	number, isNumber := v.(json.Number)
	parses := func(_ any, err error) bool { return err == nil }
	switch kind {
	case "any":
		return v != nil
	case "string":
		return isText
	case "bool":
		return v == true || v == false
	case "number":
		return isNumber
	case "int":
		return parses(strconv.ParseInt(string(number), 10, 32))
	case "long":
		return parses(strconv.ParseInt(string(number), 10, 64))
	case "digits":
		return parses(strconv.ParseInt(text, 10, 64))
	case "time":
		return parses(time.Parse("2006-01-02T15:04:05.000Z07:00", text))
	case "date":
		return parses(time.Parse(time.DateOnly, text))
	case "url":
		address, err := url.Parse(text)
		return err == nil && address.IsAbs()
	}
	if named, ok := nativeChoices[kind]; ok {
		kind = named
	}
	return strings.Contains(kind, "|") && slices.Contains(strings.Split(kind, "|"), text)
}
