package s3

import (
	"strings"

	"github.com/gofiber/fiber/v3"
)

// serveNoActivities changes the type of a response that other servers would take for ActivityPub. They
// believe whatever the community's host serves as that, and some ignore the port.
func (g *Gateway) serveNoActivities(ctx fiber.Ctx) error {
	err := ctx.Next()
	kind := strings.ToLower(string(ctx.Response().Header.ContentType()))
	if (strings.Contains(kind, "activity+json") || strings.Contains(kind, "ld+json")) && g.cfg.Visitors.HasFederated(g.ctx) {
		ctx.Response().Header.SetContentType(fiber.MIMEOctetStream)
	}
	return err
}
