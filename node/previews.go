package node

import (
	"context"

	"grapevine/node/apitypes"
	"grapevine/node/outbound"
	"grapevine/services/content/previews"
	"grapevine/services/social"
)

// web returns what fetches the pages that posts link to.
func (n *Node) web() previews.Web {
	if n.deps.Web == nil {
		return outbound.NewReader(n.permitted(), n.cfg.WebhookAllowPrivate).Except(n.blocksDomain)
	}
	return n.deps.Web
}

// blocksDomain reports whether a rule suspends a host. An allow list does not apply to websites.
func (n *Node) blocksDomain(_ context.Context, host string) bool {
	f := n.policy.KnownFederation()
	if !f.Mode.On() {
		return false
	}
	f.Mode = social.FederationOpen
	return !f.Allows(host)
}

func (n *Node) links() previews.Links {
	return previews.Links{PublicURL: n.cfg.PublicURL, Now: n.deps.Now}
}

func (n *Node) previewsAreOff() bool { return n.deps.Web == nil && !n.settings.Current().LinkPreviews }

// wantedCard implements rules.Config.WantedCard.
func (n *Node) wantedCard(p social.Post) string {
	if n.previewsAreOff() {
		return ""
	}
	return n.links().Wanted(p)
}

// makePreviews returns the service that previews links.
func (n *Node) makePreviews(posts previews.Posts, media previews.Media) *previews.Service {
	return &previews.Service{Links: n.links(), Rows: n.store, Posts: posts, Media: media, Web: n.web(), IsOff: n.previewsAreOff}
}

// enablePreviews implements takeover.Service.EnablePreviews.
func (n *Node) enablePreviews(ctx context.Context) error {
	const name = "link-previews"
	if _, isDecided := n.settings.Get().Values[name]; isDecided {
		return nil
	}
	_, err := n.settings.Change(ctx, apitypes.ClusterSettingsPatch{Values: map[string]string{name: "true"}})
	return err
}
