package httpapi

import (
	"bytes"
	"context"
	"io"
	"mime/multipart"
	"strings"
	"testing"

	"grapevine/services/content/media"
	"grapevine/services/social"
	"grapevine/store"
)

// fakeMedia stores nothing. It describes an upload by its content.
type fakeMedia struct{ *fakeBackend }

func (f fakeMedia) Upload(ctx context.Context, who social.Identity, file io.Reader, description string) (social.Media, error) {
	b, err := io.ReadAll(file)
	if err != nil {
		return social.Media{}, err
	}
	return social.Media{ID: postID, Type: "image/png", Size: int64(len(b)), URL: string(b), Description: description}, f.write(ctx, who)
}
func (f fakeMedia) Get(ctx context.Context, who social.Identity, id string) (social.Media, error) {
	return social.Media{ID: postID}, f.recordRefs(id).do(ctx, who, social.PageRequest{})
}
func (f fakeMedia) Duplicate(ctx context.Context, who social.Identity, id string) (social.Media, error) {
	return social.Media{ID: postID}, f.recordRefs(id).write(ctx, who)
}
func (f fakeMedia) Update(ctx context.Context, who social.Identity, id string, change social.MediaChange) (social.Media, error) {
	m := social.Media{ID: postID, Focus: change.Focus}
	if change.Description != nil {
		m.Description = *change.Description
	}
	return m, f.recordRefs(id).write(ctx, who)
}
func (f fakeMedia) OpenVideo(ctx context.Context, id string) (media.Content, error) {
	return f.Open(ctx, id, false)
}
func (f fakeMedia) OpenIcon(ctx context.Context, id string, _ social.IconForm) (media.Content, error) {
	return f.Open(ctx, id, false)
}
func (f fakeMedia) OpenRendition(ctx context.Context, id string) (media.Content, error) {
	return f.Open(ctx, id, false)
}
func (f fakeMedia) Delete(ctx context.Context, who social.Identity, id string) error {
	return f.recordRefs(id).write(ctx, who)
}
func (f fakeMedia) Open(ctx context.Context, id string, preview bool) (media.Content, error) {
	content := "original"
	if preview {
		content = "preview"
	}
	return media.Content{ReadSeekCloser: opened{strings.NewReader(content)}, ID: id, Type: "image/png"}, f.recordRefs(id).do(ctx, social.Identity{}, social.PageRequest{})
}
func (f fakeMedia) Inspect(ctx context.Context, id string, preview bool) (media.Content, error) {
	return f.Open(ctx, id, preview)
}
func (f fakeMedia) SetPicture(ctx context.Context, who social.Identity, user social.User, place media.Place, file io.Reader) (social.User, error) {
	b, err := io.ReadAll(file)
	if err != nil {
		return user, err
	}
	user.Bio = place.Name + " " + string(b)
	return user, f.write(ctx, who)
}
func (f fakeMedia) RemovePicture(ctx context.Context, who social.Identity, _ social.User, _ media.Place) error {
	return f.write(ctx, who)
}
func (f fakeMedia) MaxBytes() int64 { return 1 << 20 }

type opened struct{ *strings.Reader }

func (opened) Close() error { return nil }

func TestUploadAcceptsFormOrRawBytes(t *testing.T) {
	t.Parallel()
	a, w := newAPI(t, nil)
	form := func(parts ...string) (body, kind string) {
		var b bytes.Buffer
		m := multipart.NewWriter(&b)
		for i := 0; i < len(parts); i += 2 {
			if err := m.WriteField(parts[i], parts[i+1]); err != nil {
				t.Fatal(err)
			}
		}
		m.Close()
		return b.String(), m.FormDataContentType()
	}
	for name, c := range map[string]struct {
		query  string
		parts  []string // of a form, or the raw bytes
		status int
		want   string
	}{
		"bytes":                     {"?description=a+cat", []string{"\xff\x00"}, 201, `"description":"a cat"`},
		"description before":        {"", []string{"description", "a cat", "file", "f"}, 201, `"url":"f","description":"a cat"`},
		"description after":         {"", []string{"file", "f", "description", "a cat"}, 201, `"description":"a cat"`},
		"no file":                   {"", []string{"description", "a cat"}, 422, `"field":"file"`},
		"two files":                 {"", []string{"file", "f", "file", "g"}, 422, `"field":"file"`},
		"more than may be uploaded": {"", []string{strings.Repeat("x", 2<<20)}, 413, "1048576 bytes"},
		"a form that ends early":    {"", nil, 422, `"field":"file"`},
	} {
		body, kind := "--x\r\nContent-Disposition: form-data; name=file", "multipart/form-data; boundary=x"
		if len(c.parts) == 1 {
			body, kind = c.parts[0], "image/png"
		} else if len(c.parts) > 1 {
			body, kind = form(c.parts...)
		}
		rec := send(a, "POST", "/v1/media"+c.query, body, append(asAlice, "Content-Type", kind)...)
		if rec.Code != c.status || !strings.Contains(rec.Body.String(), c.want) {
			t.Errorf("%s: %d %s, want %d with %s", name, rec.Code, rec.Body, c.status, c.want)
		}
	}
	body, kind := form("file", "half and half")
	body, _, _ = strings.Cut(body, " and")
	if rec := send(a, "POST", "/v1/media", body, append(asAlice, "Content-Type", kind)...); rec.Code != 400 {
		t.Errorf("a form that ends within its file: %d %s", rec.Code, rec.Body)
	}
	if w.who.User != aliceID {
		t.Errorf("uploaded by %q", w.who.User)
	}
}

func TestFileSupportsRangeAndConditionalRequests(t *testing.T) {
	t.Parallel()
	a, w := newAPI(t, nil)
	path := "/v1/media/" + postID + "/original"
	whole := send(a, "GET", path, "")
	if whole.Body.String() != "original" || whole.Header().Get("Content-Type") != "image/png" || whole.Header().Get("X-Content-Type-Options") != "nosniff" {
		t.Errorf("%d %q with %v", whole.Code, whole.Body, whole.Header())
	}
	if part := send(a, "GET", path, "", "Range", "bytes=2-4"); part.Code != 206 || part.Body.String() != "igi" {
		t.Errorf("a range is %d %q", part.Code, part.Body)
	}
	if again := send(a, "GET", path, "", "If-None-Match", whole.Header().Get("ETag")); again.Code != 304 || again.Body.Len() > 0 {
		t.Errorf("what the client has is %d, %d bytes", again.Code, again.Body.Len())
	}
	w.onCall = func(context.Context) error { return store.ErrNotFound }
	if gone := send(a, "GET", path, ""); gone.Code != 404 || strings.Contains(gone.Header().Get("Cache-Control"), "public") {
		t.Errorf("a deleted file is %d, to be kept %q", gone.Code, gone.Header().Get("Cache-Control"))
	}
}
