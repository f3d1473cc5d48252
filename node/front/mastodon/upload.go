package mastodon

import (
	"bufio"
	"context"
	"io"
	"mime"
	"mime/multipart"
	"net/http"

	"grapevine/services/social"
)

// boundaryOf returns the boundary of a request's multipart form, or "".
func boundaryOf(r *http.Request) string {
	if kind, options, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); kind == "multipart/form-data" {
		return options["boundary"]
	}
	return ""
}

// readFiles reads the form of a route that takes files, if the request has one. It streams each
// file to the function for its name, skips empty ones, and adds the other fields to the parameters.
func (c *call) readFiles(handlers map[string]func(io.Reader) error) error {
	boundary := boundaryOf(c.Request)
	if boundary == "" {
		return nil
	}
	c.ctx = context.WithoutCancel(c.ctx) // an upload may continue as long as its client keeps sending
	taken := map[string]bool{}
	return c.Upload(c.f.Media.MaxBytes()+maxBody, func(body io.Reader) error {
		return parseMultipart(c.params, multipart.NewReader(body, boundary), func(part *multipart.Part) (bool, error) {
			name := part.FormName()
			take, ok := handlers[name]
			if !ok {
				return false, nil
			}
			if taken[name] {
				return true, social.InvalidField(name, "appears twice; upload one file at a time")
			}
			taken[name] = true
			file := bufio.NewReader(part)
			if _, err := file.Peek(1); err != nil {
				return true, nil // it is empty, or reading the next part fails too
			}
			return true, take(file)
		})
	})
}
