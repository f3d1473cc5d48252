package mastodon

import (
	"slices"

	"grapevine/services/social"
)

func (f *Front) markerRoutes() {
	f.handle("GET /api/v1/markers", member, "read:statuses", (*call).markers)
	f.handle("POST /api/v1/markers", member, "write:statuses", (*call).setMarkers).idempotent()
}

// markers returns the markers of the requested timelines. A social.Marker has the members of
// Mastodon's Marker.
func (c *call) markers() (any, error) {
	var in struct {
		Timelines []string `param:"timeline"`
	}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	all, err := c.f.Notifications.Markers(c.ctx, c.who)
	if !slices.Contains(in.Timelines, social.HomeMarker) {
		all.Home = nil
	}
	if !slices.Contains(in.Timelines, social.NotificationsMarker) {
		all.Notifications = nil
	}
	return all, err
}

func (c *call) setMarkers() (any, error) {
	type position struct {
		ID string `param:"last_read_id"`
	}
	var in struct {
		Home          position `param:"home"`
		Notifications position `param:"notifications"`
	}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	read := c.notificationID(in.Notifications.ID, true)
	if read != in.Notifications.ID { // a number, whose notification may be gone
		if n, err := c.findNotification(in.Notifications.ID); err == nil {
			read = n.ID
		}
	}
	set := map[string]social.Marker{}
	for _, to := range [][2]string{{social.HomeMarker, in.Home.ID}, {social.NotificationsMarker, read}} {
		if to[1] == "" {
			continue
		}
		m, err := c.f.Notifications.MoveMarker(c.ctx, c.who, to[0], to[1])
		if err != nil {
			return nil, err
		}
		set[to[0]] = m
	}
	return set, nil
}
