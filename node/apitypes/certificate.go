package apitypes

import "time"

// The values of Certificate.Source.
const (
	CertificateFile = "file" // --tls-cert
	CertificateACME = "acme" // --acme
)

// Certificate is the state of a node's TLS certificate.
type Certificate struct {
	Source    string    `json:"source" enum:"file,acme" doc:"file for --tls-cert, acme for --acme."`
	Host      string    `json:"host,omitempty" doc:"The host that the certificate is ordered for. Only with acme."`
	Serial    string    `json:"serial,omitempty" doc:"The serial number of the certificate, in hex. Only with acme."`
	NotBefore time.Time `json:"not_before,omitzero" doc:"Absent if the node has no certificate."`
	NotAfter  time.Time `json:"not_after,omitzero" doc:"When the certificate expires. Absent if the node has none."`
	NextOrder time.Time `json:"next_order,omitzero" doc:"When the next certificate will be ordered. Only with acme, and absent during an order."`
	Failing   bool      `json:"failing,omitempty" doc:"Whether a new certificate is needed, and the last attempt to order or load it failed."`
	Error     string    `json:"error,omitempty" doc:"Why it failed. Only for the operator."`
	Do        string    `json:"do,omitempty" doc:"How to fix it. Only for the operator."`
}
