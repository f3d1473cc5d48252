package people

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"grapevine/node/client"
	"grapevine/services/social"
)

func TestLostOrChangedAudioIsDetected(t *testing.T) {
	t.Parallel()
	served := map[string][]byte{"/whole": SoundOf("a song"), "/changed": SoundOf("another")}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if served[r.URL.Path] == nil {
			w.WriteHeader(http.StatusNotFound)
		}
		_, _ = w.Write(served[r.URL.Path]) // the client notices
	}))
	defer server.Close()
	for path, sound := range map[string]bool{"/whole": true, "/changed": false, "/gone": false} {
		post := social.Post{Media: []social.Media{{ID: "m", URL: path, Description: "a song"}}}
		if wrong, err := checkSounds(t.Context(), client.New(server.URL), post); err != nil || (wrong == "") != sound {
			t.Errorf("%s: %q, %v", path, wrong, err)
		}
	}
}
