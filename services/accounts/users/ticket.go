package users

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"grapevine/services/platform/secrets"
	"grapevine/services/social"
	"grapevine/store"
)

// A ticket says that an account's owner has just authenticated with a passkey or by single sign-on. It goes where a password or a
// two-factor code would, so everything that asks for those needs no other code path. Like a code, it is signed and not stored.

// TicketLife is the lifetime of a ticket, and of each step that leads to one.
const TicketLife = 10 * time.Minute

// method is how the owner of a ticket has authenticated.
type method byte

const (
	byPassword    method = iota // there is no ticket
	byProvider                  // it replaces the password
	bySecurityKey               // it replaces the code
	byPasskey                   // it replaces both
	byMailedCode                // a code that resets the password; there is no ticket
	byStaffCode                 // likewise, from a moderator or the operator
	byApplication               // the key of the application that created the account; there is no ticket
)

const (
	ticketPrefix = "gvt_"
	ticketSigned = 1 + 4 + 4 + 4 // bytes of the method, the expiry, the time of authentication and a nonce
)

// newTicket returns a ticket for an owner who authenticated at a time, which is zero if it is not known.
func (s *Service) newTicket(a account, m method, at time.Time) social.Ticket {
	signed := make([]byte, ticketSigned)
	rand.Read(signed)
	signed[0] = byte(m)
	binary.BigEndian.PutUint32(signed[1:], uint32(s.now().Add(TicketLife).Unix()))
	binary.BigEndian.PutUint32(signed[5:], uint32(max(at.Unix(), 0)))
	return social.Ticket{Ticket: signTicket(s.secrets.Load().Current(), signed, a), Username: a.user.Username}
}

func signTicket(secret secrets.Secret, signed []byte, a account) string {
	mac := hmac.New(sha256.New, secret.Key("ticket key v1"))
	mac.Write(fmt.Appendf(nil, "%x %q %q", signed, a.user.ID, a.Generation))
	return ticketPrefix + base64.RawURLEncoding.EncodeToString(slices.Concat(signed, mac.Sum(nil)[:20]))
}

// proofOf returns the proof in an account's valid ticket, and that of a password for any other text.
func (s *Service) proofOf(a account, text string) proof {
	password := proof{method: byPassword, isRecent: true}
	b, _ := base64.RawURLEncoding.DecodeString(strings.TrimPrefix(text, ticketPrefix))
	if len(b) < ticketSigned || s.now().Unix() >= int64(binary.BigEndian.Uint32(b[1:])) {
		return password
	}
	for _, secret := range s.secrets.Load().Accepted() {
		if hmac.Equal([]byte(text), []byte(signTicket(secret, b[:ticketSigned], a))) {
			age := s.now().Sub(time.Unix(int64(binary.BigEndian.Uint32(b[5:])), 0))
			return proof{method: method(b[0]), isRecent: method(b[0]) != byProvider || age.Abs() < TicketLife}
		}
	}
	return password
}

func (m method) replacesPassword() bool { return m == byProvider || m == byPasskey }
func (m method) replacesCode() bool     { return m == bySecurityKey || m == byPasskey }

var errReplayed = social.Errorf(social.Unauthenticated, "this login has expired, or was completed before; start again").
	WithCode(social.CodeLoginExpired)

// spend fails with errReplayed if a ticket or a challenge was used before, on any node. It writes further mutations with it.
func (s *Service) spend(ctx context.Context, a account, secret string, further ...store.Mutation) error {
	w, err := s.useOnce(ctx, a.user.ID, a.user.CreatedAt, secret)
	if err == nil {
		w.Mutations = append(w.Mutations, further...)
		_, err = s.rows.Write(ctx, w)
	}
	if errors.Is(err, store.ErrExists) {
		return errReplayed
	}
	return err
}

// spendPassword spends the password of a login if it is a ticket.
func (s *Service) spendPassword(ctx context.Context, a account, password string) error {
	if a.proof.method == byPassword {
		return nil
	}
	return s.spend(ctx, a, password)
}
