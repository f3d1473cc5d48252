package pages

import (
	"encoding/json"
	"net/http"
)

// manifest lets browsers install the console as an app. encoding/json sorts the members, so the ETag
// is stable.
func manifest(v *visit) error {
	type object = map[string]any
	c := v.community(communityWait)
	body, err := json.Marshal(object{
		"id": "/", "name": c.Name, "short_name": c.Name, "description": summary(c),
		"start_url": "/", "scope": "/", "display": "standalone", "background_color": "#f6f5f9", "theme_color": "#6d2fa8",
		"icons": []object{
			{"src": iconPath, "sizes": "192x192", "type": "image/png"},
			{"src": largeIconPath, "sizes": "512x512", "type": "image/png"},
		},
		"share_target": object{
			"action": "/share", "method": "GET", "enctype": "application/x-www-form-urlencoded",
			"params": object{"title": "title", "text": "text", "url": "url"},
		},
	})
	if err != nil {
		return err
	}
	return v.send(http.StatusOK, "application/manifest+json", body)
}
