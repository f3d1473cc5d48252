//go:build full

package browsertest

import (
	"bytes"
	"encoding/json"
	"image"
	"image/jpeg"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	"grapevine/services/social"
)

// Account is a user who acts through the API.
type Account struct {
	T               testing.TB
	URL             string
	ID, Name, Token string
}

// Call sends a JSON request that must succeed, and returns the reply.
func (a *Account) Call(method, path string, body any) map[string]any {
	a.T.Helper()
	content, err := json.Marshal(body)
	if err != nil {
		a.T.Fatal(err)
	}
	return a.Send(method, path, "application/json", content)
}

// Send is like Call, for any content.
func (a *Account) Send(method, path, contentType string, content []byte) map[string]any {
	a.T.Helper()
	r, err := http.NewRequestWithContext(a.T.Context(), method, a.URL+path, bytes.NewReader(content))
	if err != nil {
		a.T.Fatal(err)
	}
	r.Header.Set("Content-Type", contentType)
	if a.Token != "" {
		r.Header.Set("Authorization", "Bearer "+a.Token)
	}
	reply, err := http.DefaultClient.Do(r)
	if err != nil {
		a.T.Fatal(err)
	}
	defer reply.Body.Close()
	var out map[string]any
	if err := json.NewDecoder(reply.Body).Decode(&out); reply.StatusCode >= 300 || (err != nil && reply.StatusCode != http.StatusNoContent) {
		a.T.Fatalf("%s %s: %d %v %v", method, path, reply.StatusCode, out, err)
	}
	return out
}

// Post publishes a post and returns its id. More holds further JSON members, as name, value pairs.
func (a *Account) Post(text string, more ...string) string {
	a.T.Helper()
	body := map[string]any{"text": text}
	for i := 0; i < len(more); i += 2 {
		body[more[i]] = more[i+1]
	}
	return a.Call("POST", "/v1/posts", body)["id"].(string)
}

// Follow follows another account.
func (a *Account) Follow(other *Account) {
	a.T.Helper()
	a.Call("PUT", "/v1/users/"+a.ID+"/following/"+other.ID, nil)
}

// PostFile publishes a post with a file, and with more JSON members.
func (a *Account) PostFile(text string, file []byte, more map[string]any) {
	a.T.Helper()
	body := map[string]any{"text": text, "media": []any{a.Send("POST", "/v1/media?description=A+dark+square", "application/octet-stream", file)["id"]}}
	maps.Copy(body, more)
	a.Call("POST", "/v1/posts", body)
}

// PostPicture publishes a post with an image.
func (a *Account) PostPicture(text string, more map[string]any) {
	a.T.Helper()
	var file bytes.Buffer
	if err := jpeg.Encode(&file, image.NewGray(image.Rect(0, 0, 300, 200)), nil); err != nil {
		a.T.Fatal(err)
	}
	a.PostFile(text, file.Bytes(), more)
}

// Posts returns the account's posts, the newest first.
func (a *Account) Posts() (all []social.Post) {
	a.T.Helper()
	content, err := json.Marshal(a.Call("GET", "/v1/users/me/posts", nil)["items"])
	if err == nil {
		err = json.Unmarshal(content, &all)
	}
	if err != nil {
		a.T.Fatal(err)
	}
	return all
}

// Newest returns the account's newest post.
func (a *Account) Newest() social.Post {
	a.T.Helper()
	return a.Posts()[0]
}

// Finds waits until a search has a result, since the index is updated asynchronously.
func (a *Account) Finds(kind, word string) {
	a.T.Helper()
	for begun := time.Now(); len(a.Call("GET", "/v1/search?type="+kind+"&q="+word, nil)["items"].([]any)) == 0; time.Sleep(20 * time.Millisecond) {
		if time.Since(begun) > WaitTimeout {
			a.T.Fatalf("%s: no %s found", word, kind)
		}
	}
}

// GetsNoMessage checks that the reader's newest direct post mentions a in its text, but is not
// addressed to a.
func (a *Account) GetsNoMessage(t *testing.T, reader *Account) {
	t.Helper()
	last := reader.Call("GET", "/v1/conversations", nil)["items"].([]any)[0].(map[string]any)["last_post"].(map[string]any)
	if readers := last["mentions"].([]any); !strings.Contains(last["text"].(string), "@"+a.Name) || len(readers) != 1 || readers[0] != reader.ID {
		t.Errorf("the message is %v, want it for %s alone", last, reader.ID)
	}
}
