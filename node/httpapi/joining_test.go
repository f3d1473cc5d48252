package httpapi

import (
	"bytes"
	"crypto/rand"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"
)

func TestAJoinedReplyArrivesWholeWhateverItsLength(t *testing.T) {
	t.Parallel()
	body := make([]byte, 5*serverBuffer)
	rand.Read(body)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		size, _ := strconv.Atoi(r.URL.RawQuery)
		if size%2 == 0 { // the others are chunked
			w.Header().Set("Content-Length", r.URL.RawQuery)
		}
		if n, err := writeJoined(w, r, body[:size]); n != size || err != nil {
			t.Errorf("wrote %d of %d: %v", n, size, err)
		}
	}))
	server.Listener, server.Config.ConnContext = Joining(server.Listener.(*net.TCPListener)), withConnection
	server.Start()
	defer server.Close()
	for size := 0; size < len(body); size += 257 {
		request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL+"?"+strconv.Itoa(size), nil)
		reply, err := server.Client().Do(request)
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(reply.Body)
		if reply.Body.Close(); err != nil || !bytes.Equal(got, body[:size]) {
			t.Errorf("got %d bytes of %d: %v", len(got), size, err)
		}
	}
}
