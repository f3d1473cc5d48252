// Package fediverse gives tests and simulations other ActivityPub servers, in memory or on loopback.
package fediverse

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"grapevine/node/apitypes"
	"grapevine/services/platform/delivery"
)

// Network connects hosts. It implements delivery.Client, for node.Deps.Servers. The zero value has no hosts.
type Network struct {
	notes atomic.Uint64 // how many the accounts have made
	hosts sync.Map
	ahead atomic.Int64
}

// Advance moves the clocks of all servers forward.
func (n *Network) Advance(d time.Duration) { n.ahead.Add(int64(d)) }

func (n *Network) now() time.Time { return time.Now().Add(time.Duration(n.ahead.Load())) }

// Serve makes a handler answer for a host. With nil, connections to it are refused.
func (n *Network) Serve(host string, h http.Handler) { n.hosts.Store(host, h) }

func (n *Network) handler(host string) http.Handler {
	found, _ := n.hosts.Load(host)
	h, _ := found.(http.Handler)
	return h
}

// Do implements delivery.Client. The handler runs in the caller's goroutine, so one that hangs must
// return when its request's context ends.
func (n *Network) Do(ctx context.Context, r delivery.Request) (delivery.Response, error) {
	method := http.MethodGet
	if r.Body != nil {
		method = http.MethodPost
	}
	isolated, cancel := context.WithCancel(context.Background()) // a server shares no values with its client
	defer cancel()
	defer context.AfterFunc(ctx, cancel)()
	request, err := http.NewRequestWithContext(isolated, method, r.URL, bytes.NewReader(r.Body))
	if err != nil {
		return delivery.Response{}, err
	}
	request.RemoteAddr = "192.0.2.1:1"
	for name, value := range r.Header {
		request.Header.Set(name, value)
	}
	h := n.handler(request.Host)
	if h == nil {
		return delivery.Response{}, errors.New("the connection was refused")
	}
	recorder := httptest.NewRecorder()
	if h.ServeHTTP(recorder, request); ctx.Err() != nil {
		return delivery.Response{}, errors.New("the request timed out")
	}
	reply := recorder.Result()
	date, _ := http.ParseTime(reply.Header.Get("Date"))
	return delivery.Response{
		Date:        date,
		Reply:       delivery.Reply{Status: reply.StatusCode, RetryAfter: apitypes.RetryAfter(reply.Header)},
		ContentType: reply.Header.Get("Content-Type"), Location: reply.Header.Get("Location"), Body: reply.Body,
		Link: strings.Join(reply.Header.Values("Link"), ", "),
	}, nil
}
