// Package s3 serves the object store over the S3 protocol. The versitygw library parses requests,
// checks signatures and policies, and writes replies; this package decides which requests are
// supported, and serves them from services/integrations/objects. The library has global state, so a process can
// have only one gateway.
package s3

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"

	"github.com/gofiber/fiber/v3"
	"github.com/gofiber/fiber/v3/middleware/recover"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3api/controllers"
	"github.com/versity/versitygw/s3api/middlewares"
	"github.com/versity/versitygw/s3err"

	"grapevine/node/front/gateway"
	"grapevine/services/integrations/objects"
)

// Region is the region that clients must specify, if they specify one.
const Region = "us-east-1"

const (
	maxHeader = 16 << 10 // bytes of a request's line and headers
	closeTime = 10 * time.Second
)

// Config configures a Gateway.
type Config struct {
	Objects  *objects.Service
	Visitors Visitors
	Log      *slog.Logger
	// MaxConnections is the maximum number of open connections; further ones wait.
	MaxConnections int
	// Admit, if not nil, is called for each request. It returns why the node refuses it, or "".
	Admit func() string
}

// Gateway serves S3.
type Gateway struct {
	backend.BackendUnsupported
	cfg  Config
	root middlewares.RootUserConfig // has no bucket; nobody knows its secret
	app  *fiber.App
	ctx  context.Context // for the work of requests; a request's own context ends before its body is sent
	stop context.CancelFunc
}

// New returns a gateway.
func New(cfg Config) *Gateway {
	g := &Gateway{cfg: cfg, root: middlewares.RootUserConfig{Access: rand.Text(), Secret: rand.Text()}}
	g.ctx, g.stop = context.WithCancel(context.Background())
	g.app = fiber.NewWithCustomCtx(newLiteralPath, fiber.Config{
		StreamRequestBody: true, DisablePreParseMultipartForm: true, ReadBufferSize: maxHeader, IdleTimeout: gateway.IdleTimeout,
		Immutable:    true, // bucket and object names outlive their requests, in row keys
		ErrorHandler: g.failed,
	})
	g.app.Use(sayWhenToRetry, recover.New(), rejectTruncatedBodies, g.keepPrivate, g.serveNoActivities)
	g.app.Use(middlewares.DrainRequestBody())
	g.app.Use(middlewares.RequestIDs(), middlewares.SetDefaultValues(g.root, Region, false))
	g.app.Use(g.admit, controllers.WrapMiddleware(decodePath, nil, nil), g.router())
	return g
}

func sayWhenToRetry(ctx fiber.Ctx) error {
	err := ctx.Next()
	if ctx.Response().StatusCode() == fiber.StatusServiceUnavailable {
		ctx.Set(fiber.HeaderRetryAfter, "1")
	}
	return err
}

// admit comes before the check of a signature, which blames the client if this node's clock is wrong.
func (g *Gateway) admit(ctx fiber.Ctx) error {
	if g.cfg.Admit != nil {
		if why := g.cfg.Admit(); why != "" {
			return refuse(ctx, unavailable(why))
		}
	}
	return ctx.Next()
}

// Serve answers requests on a listener until Close is called, which closes it.
func (g *Gateway) Serve(l net.Listener) error {
	defer context.AfterFunc(g.ctx, func() { l.Close() })() // a shutdown misses a listener that is not being served yet
	err := g.app.Listener(pace(l, g.cfg.MaxConnections), fiber.ListenConfig{DisableStartupMessage: true})
	if err != nil && !errors.Is(err, net.ErrClosed) {
		return fmt.Errorf("serving S3: %w", err)
	}
	return nil
}

// Close waits for requests in progress, for a limited time.
func (g *Gateway) Close() error {
	defer g.stop()
	if err := g.app.ShutdownWithTimeout(closeTime); err != nil && !errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("closing S3: %w", err)
	}
	return nil
}

// failed answers a request that could not be read, or whose handler panicked.
func (g *Gateway) failed(ctx fiber.Ctx, err error) error {
	answer := s3err.GetAPIError(s3err.ErrInternalError)
	var unread *fiber.Error
	if errors.As(err, &unread) {
		answer = s3err.APIError{Code: "InvalidRequest", Description: unread.Message, HTTPStatusCode: unread.Code}
	} else {
		g.cfg.Log.Error("an S3 request failed", "method", ctx.Method(), "error", err)
	}
	return refuse(ctx, answer)
}

func refuse(ctx fiber.Ctx, answer s3err.APIError) error {
	ctx.Response().Header.SetContentType(fiber.MIMEApplicationXML)
	return ctx.Status(answer.HTTPStatusCode).Send(answer.XMLBody("", ""))
}
