package http1

import (
	"bytes"
	"net/http"
	"net/textproto"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"
)

// request is the memory of one request after another.
type request struct {
	http.Request
	header http.Header
	values []string // of header
	body   body
}

type body struct{ bytes.Reader }

func (*body) Close() error { return nil }

// parse reads the request with which b begins, and returns its size, or 0 if some of it is missing.
// It mends and refuses nothing: whatever two parsers might read differently is not plain.
func (r *request) parse(b []byte) (size int, plain bool) {
	end := bytes.Index(b, []byte("\r\n\r\n"))
	if end < 0 {
		return 0, !bytes.Contains(b, []byte("\n\n"))
	}
	clear(r.header)
	r.Request = http.Request{Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1, Header: r.header, Body: http.NoBody}
	// Two strings, so that a part of the path in some cache does not hold the fields.
	line, fields, _ := bytes.Cut(b[:end+2], []byte("\r\n"))
	if !r.parseLine(string(line)) || !r.parseFields(string(fields)) || !isPlain(&r.Request) {
		return 0, false
	}
	if size = end + 4 + int(r.ContentLength); size > len(b) {
		return 0, size <= maxRequest
	}
	if r.ContentLength > 0 {
		r.body.Reset(b[end+4 : size])
		r.Body = &r.body
	}
	return size, true
}

func (r *request) parseLine(line string) bool {
	var proto string
	var err error
	r.Method, line, _ = strings.Cut(line, " ")
	r.RequestURI, proto, _ = strings.Cut(line, " ")
	r.URL, err = url.ParseRequestURI(r.RequestURI)
	return err == nil && proto == r.Proto
}

func (r *request) parseFields(fields string) bool {
	r.values = r.values[:0]
	for line := range strings.Lines(fields) {
		line, ended := strings.CutSuffix(line, "\r\n")
		name, value, named := strings.Cut(line, ":")
		if !ended || !named || !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(value) {
			return false
		}
		if !r.add(http.CanonicalHeaderKey(name), textproto.TrimString(value)) {
			return false
		}
	}
	return r.Host != ""
}

func (r *request) add(name, value string) bool {
	switch name {
	case "Host":
		first := r.Host == ""
		r.Host = value
		return first && value != "" && httpguts.ValidHostHeader(value)
	case "Content-Length":
		n, err := strconv.ParseUint(value, 10, 16)
		if r.ContentLength = int64(n); err != nil {
			return false
		}
	case "Transfer-Encoding", "Trailer", "Pragma":
		return false
	}
	known := len(r.header)
	r.values = append(r.values, value)
	r.header[name] = slices.Clip(r.values[known:])
	return len(r.header) > known
}

// isPlain reports whether a request wants one reply with a body, on a connection that stays as it is.
func isPlain(r *http.Request) bool {
	switch r.Method {
	case http.MethodGet, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete, http.MethodOptions:
	default:
		return false
	}
	connection := r.Header["Connection"]
	return r.Proto == "HTTP/1.1" && strings.HasPrefix(r.RequestURI, "/") && r.Header["Expect"] == nil &&
		(connection == nil || len(connection) == 1 && strings.EqualFold(connection[0], "keep-alive"))
}
