//go:build full

package staff_test

import (
	"context"
	"net/http"
	"testing"

	"grapevine/services/platform/delivery"
	"grapevine/testnet/browsertest"
)

// receiver accepts every webhook.
type receiver struct{}

func (receiver) Send(context.Context, delivery.Request) (delivery.Reply, error) {
	return delivery.Reply{Status: http.StatusOK}, nil
}

func TestAnAdminNeedsNoTerminal(t *testing.T) {
	t.Parallel()
	s := &browsertest.Fixture{Browser: browsertest.Chromium(t), Cluster: browsertest.NewCluster(t, 1, func(c *browsertest.Cluster) { c.Poster = receiver{} })}
	ada := s.Admin(t, "ada")
	ada.Post("Green #tea")
	p := s.Page(ada, "/moderation/appearance")
	p.Choose("#logo-file", string(browsertest.BlackPicture(t)))
	p.Visible(`.brand [src^="/v1/media/"]`)
	p.Choose("#app-icon-file", string(browsertest.BlackPicture(t)))
	p.Visible(".app-icon img")
	p.Send("#colour", "accent", "#ffd500")
	const isOwn = `getComputedStyle(document.body).getPropertyValue('--accent') === '#ffd500' && document.querySelector('img.logo[src^="/v1/"]').naturalWidth > 0 &&
		document.querySelector('link[rel=icon]').href.includes('/v1/media/')`
	p.Until(isOwn)
	p.CheckAtBothWidths("appearance")
	p.Eventually(`const { icons: [icon], theme_color } = await (await fetch('/manifest.webmanifest', { cache: 'reload' })).json();
		const { width, height } = await createImageBitmap(await (await fetch(icon.src)).blob());
		return icon.src.startsWith('/v1/') && icon.sizes === width + 'x' + height && theme_color === '#ffd500'`)

	p.GoTo("/moderation/overview")
	p.Shows("#health", "Email is not set up")
	p.CheckAtBothWidths("admin-overview")
	p.GoTo("/moderation/webhooks")
	p.Send("#webhook", "url", "https://hooks.example/reports")
	secret := p.Read("#webhook-secret")
	p.Click("dialog .tool")
	p.Pick("Replace secret key")
	p.Send("dialog")
	if p.Read("#webhook-secret") == secret {
		t.Error("the webhook has kept its secret")
	}
	p.Click("dialog:has(#webhook-secret) .tool")
	p.Pick("Edit")
	p.Send("dialog", "url", "https://hooks.example/staff")
	p.Shows(".item", "/staff")
	p.Pick("Send a test")
	p.Refreshed(`document.querySelector('dialog .item')?.textContent.includes('Delivered Test')`)
	p.CheckAtBothWidths("webhook-deliveries")
	p.Press("Send again")
	p.Until(`performance.getEntriesByType('resource').some(r => r.name.endsWith('/redeliver') && r.responseStatus < 300)`)
	p.Click("dialog .tool")
	p.Pick("Disable")
	p.Shows(".item", "Disabled")
	p.Pick("Remove")
	p.Send("dialog")
	p.Shows("main", "No webhooks")

	visitor := browsertest.Open(s.Browser, t, ada.URL+"/@ada")
	visitor.Until(isOwn)
	visitor.CheckAtBothWidths("public-page-with-accent")
	visitor.Click("[data-login]")
	visitor.Shows("#signup", "cannot send email")
	visitor.Send("#signup", "username", "bob", "email", "bob@mail.example", "password", "a long password")
	visitor.Visible("#skip-welcome")
	visitor.Lacks("body", "Open the link")
}
