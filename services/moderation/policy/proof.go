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

// A challenge is signed for one username, which can be taken only once. So no node has to remember which were used.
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

func (s *Service) checkProof(n social.NewUser) error {
	if n.Proof == "" {
		return social.Errorf(social.Forbidden, "this community requires a proof of work; sign up in its web app at %s/join, or send the solution of a challenge as proof", strings.TrimSuffix(s.PublicURL, "/"))
	}
	var solution altcha.Payload
	plain, _ := base64.StdEncoding.DecodeString(n.Proof) // what is malformed has no expiry
	_ = json.Unmarshal(plain, &solution)
	expires, _ := strconv.ParseInt(altcha.ExtractParams(solution).Get("expires"), 10, 64)
	if solved, _ := altcha.VerifySolutionSafe(n.Proof, challengeKey(s.Secrets.Load().Current(), n.Username), false); !solved || s.Now().Unix() > expires {
		return &social.Error{Kind: social.Forbidden, Field: "proof", Detail: "is wrong, has expired, or is for another username; solve a new challenge"}
	}
	return nil
}
