package certs

import (
	"crypto/tls"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"

	"golang.org/x/crypto/acme"

	"grapevine/node/apitypes"
)

const (
	// maxErrorLength is the number of characters that are kept of an error.
	maxErrorLength = 600
	// maxRetryAfter is the longest wait that an authority can ask for. Let's Encrypt's limits span a week.
	maxRetryAfter = 7 * 24 * time.Hour
)

var errExpired = errors.New("it has already expired by this node's clock")

// storeError is an error of the cluster, not of the authority.
type storeError struct{ error }

func (e storeError) Unwrap() error { return e.error }

// fail records why the order failed, and what the next one does differently.
func (o *order) fail(err error) {
	o.Failures++
	o.Error, o.Advice = oneLine(err), adviceFor(err, o.Host)
	if problem, ok := errors.AsType[*acme.Error](err); ok {
		o.RetryAfter = o.Ended.Add(min(apitypes.RetryAfter(problem.Header), maxRetryAfter))
	}
	if is[*acme.AuthorizationError](err) {
		o.ALPN = !o.ALPN
	}
}

// oneLine makes an error safe to print. The authority quotes what it received from the host.
func oneLine(err error) string {
	words := strings.FieldsFunc(err.Error(), func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) })
	return fmt.Sprintf("%.*s", maxErrorLength, strings.Join(words, " "))
}

// problemOf returns the type of the authority's error (RFC 8555, section 6.7), or "" for other errors.
func problemOf(err error) string {
	if failed, ok := errors.AsType[*acme.AuthorizationError](err); ok {
		err = errors.Join(failed.Errors...)
	}
	if problem, ok := errors.AsType[*acme.Error](err); ok {
		return strings.TrimPrefix(problem.ProblemType, "urn:ietf:params:acme:error:")
	}
	return ""
}

func adviceFor(err error, host string) string {
	switch problem := problemOf(err); {
	case is[storeError](err):
		return "start the nodes that are down, or fix the network to them"
	case errors.Is(err, errExpired):
		return "synchronize the clocks of the nodes"
	case problem == "rateLimited":
		return "wait for the authority's rate limit to end"
	case problem == "caa":
		return "allow the authority in the CAA records of " + host
	case problem == "dns":
		return "give " + host + " A or AAAA records with the public addresses of the nodes"
	case problem == "invalidContact" || problem == "unsupportedContact":
		return "correct or remove --acme-email, and restart the nodes"
	case problem == "rejectedIdentifier":
		return "set --public-url to a host name that the authority accepts, and restart the nodes"
	case is[*acme.AuthorizationError](err):
		return "check that every A and AAAA record of " + host + " leads to a running node with --acme, and that ports 80 and 443 are open to the internet"
	case is[*tls.CertificateVerificationError](err):
		return "install the system's CA certificates or, for a private authority, name its root certificate in SSL_CERT_FILE; then restart the nodes"
	}
	return "check --acme-directory, that the nodes can reach it, and that the authority is up"
}

func is[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}
