package frommastodon

import (
	"encoding/json"
	"fmt"

	"go.yaml.in/yaml/v4"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// preferenceColumns are those of storedPreferences, for the user u. They need preferenceJoin.
const preferenceColumns = `{{column "u" "users" "settings" "null"}}::text as settings, {{if has "settings.thing_id"}} old.settings {{else}} null {{end}} as old_settings,
	(` + siteSettings + ` and var in ('noindex', 'norss', 'default_federation', 'hide_followers_count', 'profile_directory')) as site_settings`

const preferenceJoin = ` {{if has "settings.thing_id"}} left join (select thing_id, json_object_agg(var, value order by var, id) as settings from settings
	where thing_type = 'User' and (var like 'default%' or var in ('noindex', 'norss', 'interactions', 'hide_network', 'hide_followers_count', 'display_media'))
	group by 1) old on old.thing_id = u.id {{end}} `

// storedPreferences are a member's settings, as Mastodon has them.
type storedPreferences struct {
	Settings     string   // in JSON
	OldSettings  settings `json:"old_settings"`  // before 4.2. The upgrade leaves them behind
	SiteSettings settings `json:"site_settings"` // the defaults
}

// preferences are a member's settings, by name.
type preferences map[string]any

func (in storedPreferences) preferences() preferences {
	all := preferences{}
	if json.Unmarshal([]byte(in.Settings), &all) != nil || all == nil {
		all = preferences{}
		for name, value := range in.OldSettings {
			all[name] = fromYAML(value)
		}
	}
	for name, value := range in.SiteSettings {
		if all[name] == nil {
			all[name] = fromYAML(value)
		}
	}
	if nested, ok := all["interactions"].(map[string]any); ok {
		for name, value := range nested {
			all["interactions."+name] = value
		}
	}
	return all
}

// fromYAML returns the value of a setting, or nil.
func fromYAML(document string) (value any) {
	_ = yaml.Unmarshal([]byte(document), &value)
	return value
}

func textOf(setting any) string {
	s, _ := setting.(string)
	return s
}

// A setting that is missing is neither on nor off.
func isOn(setting any) bool  { return setting != nil && loose(fmt.Sprint(setting)).isTrue() }
func isOff(setting any) bool { return setting != nil && !isOn(setting) }

// isLocalOnly reports whether a member of Hometown keeps new posts from other servers.
func (p preferences) isLocalOnly() bool { return isOff(p["default_federation"]) }

// visibility returns the default for new posts, or "" if the member has none.
func (p preferences) visibility(isLocked bool) social.Visibility {
	chosen := visibilityNamed(textOf(p["default_privacy"]))
	if chosen == "" && isLocked {
		return social.Followers
	}
	return chosen
}

func (p preferences) quotePolicy() social.QuotePolicy {
	return social.QuotePolicy(textOf(p["default_quote_policy"])).Limit()
}

// postingDefaults returns the fields with a member's defaults for new posts.
func (r *record) postingDefaults(in member, p preferences) []store.FieldValue {
	visibility := p.visibility(in.Locked)
	if visibility == social.Direct && p["default_privacy"] != "direct" {
		r.noteAccount(in.Account, "stricter: members with an unknown default_privacy write direct posts by default")
	}
	language, _ := social.ParseLanguage(textOf(p["default_language"]))
	return set(
		schema.Text(schema.FieldDefaultVisibility, string(visibility)), schema.Text(schema.FieldDefaultLanguage, language),
		schema.Flag(schema.FieldDefaultSensitive, isOn(p["default_sensitive"])), schema.Flag(schema.FieldDefaultLocalOnly, p.isLocalOnly()),
		schema.Text(schema.FieldDefaultQuotePolicy, string(p.quotePolicy())),
	)
}

// privacy returns the fields that say where a member is shown.
func (r *record) privacy(in member, p preferences) []store.FieldValue {
	noDirectory := isOff(p["profile_directory"])
	for _, n := range []struct {
		applies bool
		text    string
	}{
		{noDirectory, "stricter: with profile_directory off, members become undiscoverable; they can change that, and new members are listed"},
		{in.Unrecommended, "stricter: members who are not trendable or are kept out of follow recommendations become undiscoverable; they can change that"},
		{isOn(p["norss"]), "not kept: norss; every member's public posts have an RSS feed"},
		{isOn(p["hide_followers_count"]) || isOn(fromYAML(in.SiteSettings["hide_followers_count"])), "not kept: hide_followers_count; profiles show the number of followers"},
		{p["display_media"] == "hide_all" || p["web.display_media"] == "hide_all", "not kept: display_media; only sensitive media are covered"},
	} {
		if n.applies {
			r.noteAccount(in.Account, n.text)
		}
	}
	return set(
		schema.Flag(schema.FieldUndiscoverable, !in.Discoverable || noDirectory || in.Unrecommended), schema.Flag(schema.FieldUnindexed, !in.Indexable || isOn(p["noindex"])),
		schema.Flag(schema.FieldPrivateFollows, in.HideCollections || isOn(p["hide_network"])),
	)
}

// addImpliedPolicy adds the notification policy of a member who has saved none: from the settings that came before
// policies, and from their default.
func (m *Migration) addImpliedPolicy(r *record, user string, p preferences) {
	var fields []store.FieldValue
	for _, rule := range []struct {
		setting string
		field   uint8
	}{{"must_be_follower", schema.FieldNotFollowers}, {"must_be_following", schema.FieldNotFollowing}, {"must_be_following_dm", schema.FieldPrivateMentions}} {
		switch {
		case isOn(p["interactions."+rule.setting]):
			fields = append(fields, schema.Text(rule.field, string(social.PolicyDrop)))
		case rule.field == schema.FieldPrivateMentions && m.source.has("notification_policies"):
			fields = append(fields, schema.Text(rule.field, string(social.PolicyFilter)))
		}
	}
	if len(fields) > 0 {
		r.put(schema.NotificationPolicy(user), nil, fields...)
	}
}
