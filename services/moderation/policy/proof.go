package policy

import (
	"encoding/base64"
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"github.com/altcha-org/altcha-lib-go"

	"grapevine/services/platform/secrets"
	"grapevine/services/social"
)

// A challenge is signed for one username, and not stored. The accounts service records its use.
const (
	challengeLife = 20 * time.Minute
	// maxGuesses takes a phone a few seconds.
	maxGuesses = 200_000
)

func challengeKey(secret secrets.Secret, username string) string {
	return string(secret.Key("proof of work")) + strings.TrimPrefix(social.FoldName(username), "@")
}

// Challenge returns a proof of work for signing up with a username.
func (s *Service) Challenge(username string) (social.Challenge, error) {
	c, err := altcha.CreateChallenge(altcha.ChallengeOptions{
		HMACKey: challengeKey(s.Secrets.Load().Current(), username), MaxNumber: maxGuesses, Expires: new(s.Now().Add(challengeLife)),
	})
	return social.Challenge(c), err
}

// checkProof returns the challenge that a sign-up has solved, and its expiry.
func (s *Service) checkProof(n social.NewUser) (challenge string, expires time.Time, _ error) {
	if n.Proof == "" {
		return "", expires, social.Errorf(social.Forbidden,
			"this community requires a proof of work; "+
				"sign up in its web app at %s/join, or send the solution of a challenge as proof",
			strings.TrimSuffix(s.PublicURL, "/")).WithCode(social.CodeProofRequired)
	}
	var solution altcha.Payload
	plain, _ := base64.StdEncoding.DecodeString(n.Proof) // what is malformed has no expiry
	_ = json.Unmarshal(plain, &solution)
	seconds, _ := strconv.ParseInt(altcha.ExtractParams(solution).Get("expires"), 10, 64)
	expires = time.Unix(seconds, 0)
	// Digits that are moved from the number to the salt leave the solution valid, and would extend its life.
	isCurrent := !s.Now().After(expires) && expires.Sub(s.Now()) < 2*challengeLife
	solved, _ := altcha.VerifySolutionSafe(n.Proof, challengeKey(s.Secrets.Load().Current(), n.Username), false)
	if !solved || !isCurrent {
		return "", expires, &social.Error{
			Kind: social.Forbidden, Code: social.CodeProofInvalid, Field: "proof",
			Detail: "is wrong, has expired, or is for another username; solve a new challenge",
		}
	}
	return solution.Challenge, expires, nil
}
