package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"grapevine/node/client"
	"grapevine/testnet/testenv"
)

func TestMoreClientsThanFileDescriptorsAreAllServed(t *testing.T) {
	testenv.StartsProcesses(t)
	t.Parallel()
	const descriptors, clients = 256, 300
	limited := filepath.Join(t.TempDir(), "limited")
	script := fmt.Appendf(nil, "#!/bin/sh\nulimit -n %d\nexec %q \"$@\"\n", descriptors, executable(t))
	if err := os.WriteFile(limited, script, 0o600); err != nil {
		t.Fatal(err)
	}
	addr := startCommand(t, []string{"sh", limited}, "--posts-per-minute", "0").HTTP
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	me, err := client.New("http://"+addr).SignUp(ctx, newcomer())
	if err != nil {
		t.Fatal(err)
	}
	for range clients { // these send one request and stay connected
		conn, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		fmt.Fprint(conn, "GET /healthz HTTP/1.1\r\nHost: node\r\n\r\n")
	}
	var all errgroup.Group
	for range clients { // these write more than the first journal holds
		own := &http.Transport{}
		defer own.CloseIdleConnections()
		c := client.New("http://"+addr, client.WithHTTPClient(&http.Client{Transport: own}), client.WithToken(me.Session.Token))
		all.Go(func() (err error) {
			for i := 0; i < 15 && err == nil; i++ {
				_, err = c.Post(ctx, client.NewPost{Text: strings.Repeat(rand.Text(), 18)})
			}
			return err
		})
	}
	if err := all.Wait(); err != nil {
		t.Error(err)
	}
}
