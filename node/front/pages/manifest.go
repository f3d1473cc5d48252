package pages

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"

	"grapevine/services/social"
)

// manifest lets browsers install the console as an app. encoding/json sorts the members, so the ETag
// is stable.
func manifest(v *visit) error {
	type object = map[string]any
	c := v.community(communityWait)
	icon := func(form social.IconForm, otherwise string) object {
		sizes := fmt.Sprintf("%[1]dx%[1]d", form.Side())
		return object{"src": cmp.Or(c.IconURL(form), otherwise), "sizes": sizes, "type": "image/png"}
	}
	// The default is opaque, and its drawing is within the circle that every mask keeps.
	maskable := icon(social.IconMaskable, largeIconPath)
	maskable["purpose"] = "maskable"
	icons := []object{icon(social.IconSmall, iconPath), icon(social.IconLarge, largeIconPath), maskable}
	shortcut := func(name, path string) object {
		return object{"name": name, "url": path, "icons": icons[:1]}
	}
	body, err := json.Marshal(object{
		"id": "/", "name": c.Name, "short_name": c.Name, "description": summary(c),
		"lang": v.Language, "start_url": "/", "scope": "/", "display": "standalone",
		"background_color": "#f7f3ef", "theme_color": cmp.Or(c.Accent, "#ffffff"), // --ground and --card in theme.css
		"icons": icons,
		"shortcuts": []object{
			shortcut(v.T("New post"), "/share"), shortcut(v.T("Notifications"), "/notifications"),
			shortcut(v.T("Messages"), "/messages"), shortcut(v.T("Search"), "/search"),
		},
		"share_target": object{
			"action": "/share", "method": "GET", "enctype": "application/x-www-form-urlencoded",
			"params": object{"title": "title", "text": "text", "url": "url"},
		},
	})
	if err != nil {
		return err
	}
	v.Header().Add("Vary", "Accept-Language")
	return v.send(http.StatusOK, "application/manifest+json", body)
}
