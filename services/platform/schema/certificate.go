package schema

import (
	"fmt"

	"grapevine/services/social"
	"grapevine/store"
)

// The rows of FamilyCertificate belong to node/certs, which encrypts their values. A scope stands
// for a host name and a certificate authority.
const (
	partCertificate = "certificate"
	partOrder       = "order"
)

// Certificate is the key of the TLS certificate of a scope, with its private key.
func Certificate(scope string) store.Key {
	return pair(FamilyCertificate, social.Operators, partCertificate+separator+scope)
}

// CertificateOrder is the key of an attempt to get that certificate. Keys sort by number.
func CertificateOrder(scope string, number uint64) store.Key {
	return pair(FamilyCertificate, social.Operators, fmt.Sprintf("%s%s%s%s%016x", partOrder, separator, scope, separator, number))
}

// CertificateOrders selects up to limit rows of CertificateOrder, the highest number first. The
// scope "" selects those of all scopes.
func CertificateOrders(scope string, limit int) store.Range {
	r := Of(FamilyCertificate, social.Operators, "", true, limit)
	r.Prefix += partOrder + separator + scope
	return r
}

// Keyring is the key of the secrets that came before the cluster secret with an ID. node/rotation encrypts its value.
func Keyring(secretID string) store.Key { return pair(FamilyKeyring, social.Operators, secretID) }
