package client

import (
	"bytes"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
)

// StatusOf returns the HTTP status of a *Problem, or 0 for any other error.
func StatusOf(err error) int {
	var p *Problem
	if errors.As(err, &p) {
		return p.Status
	}
	return 0
}

// CodeOf returns the code of a *Problem. It is empty for any other error, and for the reply of a proxy.
func CodeOf(err error) Code {
	if p, ok := errors.AsType[*Problem](err); ok {
		return p.Code
	}
	return ""
}

// parseProblem converts any error reply to a Problem, including one from a proxy.
func parseProblem(resp *http.Response, body []byte) *Problem {
	p := &Problem{}
	body = bytes.ToValidUTF8(body, []byte("?")) // the decoder would make three bytes of each invalid one
	if json.Unmarshal(body, p) != nil || p.Title == "" {
		p = &Problem{Title: http.StatusText(resp.StatusCode), Detail: firstLine(body)}
	}
	p.Status = resp.StatusCode
	p.RetryAfter = RetryAfter(resp.Header)
	return p
}

func firstLine(body []byte) string {
	line, _, _ := strings.Cut(strings.TrimSpace(string(body)), "\n")
	return line[:min(len(line), 200)]
}
