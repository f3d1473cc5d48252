package outbound

import "net/http"

// maxTrustedReply limits the replies of NewTrusted, in bytes.
const maxTrustedReply = 1 << 20

// NewTrusted returns a client for a service that the operator has named, and that may therefore be at a private address. It keeps no connections.
func NewTrusted() *http.Client {
	over := transport(nil)
	over.DisableKeepAlives, over.Proxy = true, http.ProxyFromEnvironment
	return &http.Client{Transport: limitedReplies{over}, Timeout: 2 * dialTime}
}

type limitedReplies struct{ http.RoundTripper }

func (l limitedReplies) RoundTrip(r *http.Request) (*http.Response, error) {
	reply, err := l.RoundTripper.RoundTrip(r)
	if err == nil {
		reply.Body = http.MaxBytesReader(nil, reply.Body, maxTrustedReply)
	}
	return reply, err
}
