package schema

import (
	"cmp"
	"strconv"
	"time"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// PasskeyRecord is the value of a passkey's row.
type PasskeyRecord struct {
	Name           string    `json:"name"`
	CreatedAt      time.Time `json:"created_at"`
	CredentialID   []byte    `json:"credential_id"`
	PublicKey      []byte    `json:"public_key"` // in COSE
	Transports     []string  `json:"transports,omitempty"`
	VerifiesUser   bool      `json:"verifies_user,omitempty"` // it asked for a PIN or a fingerprint when it was added
	BackupEligible bool      `json:"backup_eligible,omitempty"`
	// IsImported means that another server has registered it, which kept no flags and gave it another user handle.
	IsImported bool `json:"imported,omitempty"`
}

// PasskeyID returns the id of the passkey with a credential ID, which can be too long for a key.
func PasskeyID(credentialID []byte) string {
	return social.DerivedID(0, time.UnixMilli(0), "passkey", string(credentialID))
}

// Passkey is the key of one of a user's passkeys.
func Passkey(user, id string) store.Key { return pair(FamilyPasskey, user, id) }

// Put returns the mutation that gives a user the passkey. The credential needs FieldLastPasskey with it.
func (p PasskeyRecord) Put(user string, signCount uint32, further ...store.FieldValue) store.Mutation {
	return store.Mutation{Key: Passkey(user, PasskeyID(p.CredentialID)), Op: store.Put, Value: Document(p), Fields: append(further, SignCount(signCount))}
}

// SignCount returns a FieldSignCount.
func SignCount(n uint32) store.FieldValue {
	return Text(FieldSignCount, strconv.FormatUint(uint64(n), 10))
}

// SignCountOf reads FieldSignCount.
func SignCountOf(row crdt.Row) uint32 {
	n, _ := strconv.ParseUint(TextOf(row, FieldSignCount), 10, 32)
	return uint32(n)
}

// SubjectClaim is the claim that identifies a person at an OpenID provider.
const SubjectClaim = "sub"

// IdentityID returns the id of the person for whom a claim of an OpenID provider has a value.
func IdentityID(issuer, claim, value string) string {
	return social.DerivedID(social.NameSlot(value), time.UnixMilli(0), "identity", issuer, claim, value)
}

// Identity is the key of the link between a user and an IdentityID. Its value is the issuer.
func Identity(user, id string) store.Key { return pair(FamilyIdentity, user, id) }

const providerSetting = "single_sign_on"

// ProviderSetting is the key of the Provider.
func ProviderSetting() store.Key { return Setting(providerSetting) }

// Provider is the community's OpenID provider as it is stored. The zero value is none.
type Provider struct {
	social.Provider                  // without the secret
	SealedSecret    []byte           `json:"sealed_secret,omitempty"`
	Imported        ImportedProvider `json:"imported,omitzero"`
	// Moves has, for each issuer that has taken over the links of an earlier one, that one. It outlasts a removal.
	Moves map[string]string `json:"moves,omitempty"`
	// MovedAt has the time of each of Moves. Later links may be of people whom only the new issuer knows.
	MovedAt map[string]time.Time `json:"moved_at,omitempty"`
}

// LinkIssuer returns the issuer under which the provider's links are stored.
func (p Provider) LinkIssuer() string { return cmp.Or(p.Moves[p.Issuer], p.Issuer) }

// ImportedProvider is what only a server that was taken over has configured.
type ImportedProvider struct {
	// Claim is the one by which that server knew its members.
	Claim string `json:"claim,omitempty"`
	// TrustsEmail counts every address as verified.
	TrustsEmail bool `json:"trusts_email,omitempty"`
	// These are for a provider without a discovery document.
	AuthURL     string `json:"auth_url,omitempty"`
	TokenURL    string `json:"token_url,omitempty"`
	UserInfoURL string `json:"user_info_url,omitempty"`
	KeysURL     string `json:"keys_url,omitempty"`
}
