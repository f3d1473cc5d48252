package mastodon_test

import (
	"encoding/json"
	"reflect"
	"testing"
	"time"
)

// These are the members that Ice Cubes, Tusky or one of the official apps requires, each with the
// narrowest type that any of them uses. An app discards a reply that lacks one or has another type.
type (
	nativeSubscription struct {
		ID        int32  `json:"id"` // Kotlin's and Java's Int
		Endpoint  string `json:"endpoint"`
		ServerKey string `json:"server_key"`
		Policy    string `json:"policy"`
		Alerts    struct {
			Follow    bool `json:"follow"`
			Favourite bool `json:"favourite"`
			Reblog    bool `json:"reblog"`
			Mention   bool `json:"mention"`
			Poll      bool `json:"poll"`
			Status    bool `json:"status"`
		} `json:"alerts"`
	}
	// The iOS apps receive it only as aesgcm, and fetch the notification by the decimal form of its number.
	nativeMessage struct {
		Token        string `json:"access_token"`
		Notification int64  `json:"notification_id"` // Swift's Int
		Type         string `json:"notification_type"`
		Icon         string `json:"icon"`
		Title        string `json:"title"`
		Body         string `json:"body"`
	}
	nativeSummary struct {
		Requests      int32 `json:"pending_requests_count"`
		Notifications int32 `json:"pending_notifications_count"`
	}
	nativePolicy struct {
		NotFollowing    string        `json:"for_not_following"`
		NotFollowers    string        `json:"for_not_followers"`
		NewAccounts     string        `json:"for_new_accounts"`
		PrivateMentions string        `json:"for_private_mentions"`
		LimitedAccounts string        `json:"for_limited_accounts"`
		Summary         nativeSummary `json:"summary"`
	}
	nativePolicyV1 struct {
		NotFollowing    bool          `json:"filter_not_following"`
		NotFollowers    bool          `json:"filter_not_followers"`
		NewAccounts     bool          `json:"filter_new_accounts"`
		PrivateMentions bool          `json:"filter_private_mentions"`
		Summary         nativeSummary `json:"summary"`
	}
	nativeRequest struct {
		ID        string    `json:"id"`
		CreatedAt time.Time `json:"created_at"`
		UpdatedAt time.Time `json:"updated_at"`
		Count     int32     `json:"notifications_count,string"` // a string in Swift; the Android apps convert it
		Account   struct {
			ID string `json:"id"`
		} `json:"account"`
	}
)

// decodeStrictly decodes the body into a struct, and fails the test unless it has every member.
func (r reply) decodeStrictly(into any) {
	r.t.Helper()
	var given, wanted object
	if err := json.Unmarshal(r.body, into); err != nil {
		r.t.Fatalf("%s: %v: %s", r.asked, err, r.body)
	}
	json.Unmarshal(r.body, &given)
	json.Unmarshal(must(json.Marshal(into)), &wanted)
	requireMembers(r.t, r.asked, given, wanted)
}

func requireMembers(t testing.TB, path string, given, wanted object) {
	t.Helper()
	for name, value := range wanted {
		if reflect.TypeOf(given[name]) != reflect.TypeOf(value) {
			t.Errorf("%s: %s is %v", path, name, given[name])
		} else if inner, ok := value.(object); ok {
			requireMembers(t, path+": "+name, given[name].(object), inner)
		}
	}
}
