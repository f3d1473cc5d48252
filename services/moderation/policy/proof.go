package policy

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math/big"
	"strconv"
	"strings"
	"time"

	"grapevine/services/social"
)

// A challenge is signed for one username, and not stored. The accounts service records its use.
// It has ALTCHA's first format, which other people's forms solve. Version 2 of ALTCHA's library has only the second.
const (
	challengeLife = 20 * time.Minute
	// maxGuesses takes a phone a few seconds.
	maxGuesses = 200_000
)

// challengeOf returns the signed challenge that a number solves.
func (s *Service) challengeOf(username, salt string, number int64) social.Challenge {
	sum := sha256.Sum256(strconv.AppendInt([]byte(salt), number, 10))
	challenge := hex.EncodeToString(sum[:])
	name := strings.TrimPrefix(social.FoldName(username), "@")
	mac := hmac.New(sha256.New, append(s.Secrets.Load().Current().Key("proof of work"), name...))
	mac.Write([]byte(challenge))
	return social.Challenge{
		Algorithm: "SHA-256", Challenge: challenge, MaxNumber: maxGuesses, Salt: salt,
		Signature: hex.EncodeToString(mac.Sum(nil)),
	}
}

// Challenge returns a proof of work for signing up with a username.
func (s *Service) Challenge(username string) (social.Challenge, error) {
	number, err := rand.Int(rand.Reader, big.NewInt(maxGuesses+1))
	if err != nil {
		return social.Challenge{}, fmt.Errorf("choose the solution of a challenge: %w", err)
	}
	// Without the "&", digits could be moved from the number to the expiry, and the hash would stay the same.
	salt := fmt.Sprintf("%s?expires=%d&", rand.Text(), s.Now().Add(challengeLife).Unix())
	return s.challengeOf(username, salt, number.Int64()), nil
}

// checkProof returns the challenge that a sign-up has solved, and its expiry.
func (s *Service) checkProof(n social.NewUser) (challenge string, expires time.Time, _ error) {
	if n.Proof == "" {
		return "", expires, social.Errorf(social.Forbidden,
			"this community requires a proof of work; "+
				"sign up in its web app at %s/join, or send the solution of a challenge as proof",
			strings.TrimSuffix(s.PublicURL, "/")).WithCode(social.CodeProofRequired)
	}
	var solution struct {
		Salt      string `json:"salt"`
		Number    int64  `json:"number"`
		Signature string `json:"signature"`
	}
	plain, _ := base64.StdEncoding.DecodeString(n.Proof) // what is malformed has no expiry
	_ = json.Unmarshal(plain, &solution)
	_, expiry, _ := strings.Cut(solution.Salt, "?expires=")
	seconds, _ := strconv.ParseInt(strings.TrimSuffix(expiry, "&"), 10, 64)
	expires = time.Unix(seconds, 0)
	isCurrent := !s.Now().After(expires) && expires.Sub(s.Now()) < 2*challengeLife
	solved := s.challengeOf(n.Username, solution.Salt, solution.Number)
	if !hmac.Equal([]byte(solution.Signature), []byte(solved.Signature)) || !isCurrent {
		return "", expires, &social.Error{
			Kind: social.Forbidden, Code: social.CodeProofInvalid, Field: "proof",
			Detail: "is wrong, has expired, or is for another username; solve a new challenge",
		}
	}
	return solved.Challenge, expires, nil
}
