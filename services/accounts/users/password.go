package users

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"runtime"
	"strings"

	"golang.org/x/crypto/argon2"
	"golang.org/x/crypto/bcrypt"

	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// Cost is the work of one Argon2id hash.
type Cost struct {
	Memory  uint32 // KiB, 8 to 65536 and at least 8 for each thread
	Time    uint32 // passes, 1 to 10
	Threads uint8  // 1 to 4
}

// DefaultCost is OWASP's recommendation for Argon2id: 19 MiB, 2 passes.
var DefaultCost = Cost{Memory: 19 << 10, Time: 2, Threads: 1}

func (c Cost) verify() error {
	if c.Threads < 1 || c.Threads > 4 || c.Time < 1 || c.Time > 10 || c.Memory < 8*uint32(c.Threads) || c.Memory > 64<<10 {
		return fmt.Errorf("argon2id cost out of range: %+v", c)
	}
	return nil
}

const (
	saltBytes      = 16
	hashBytes      = 32
	defaultWaiting = 256
)

// hasher limits the number of concurrent and of waiting password hashes, since each takes tens of
// milliseconds of CPU time and megabytes of memory.
type hasher struct {
	cost    Cost
	waiting chan struct{}
	running chan struct{}
}

func newHasher(cfg Config) (*hasher, error) {
	if cfg.HashParallel == 0 {
		cfg.HashParallel = min(runtime.GOMAXPROCS(0), runtime.NumCPU())
	}
	if cfg.HashWaiting == 0 {
		cfg.HashWaiting = defaultWaiting
	}
	if cfg.HashCost == (Cost{}) {
		cfg.HashCost = DefaultCost
	}
	if cfg.HashParallel < 0 || cfg.HashWaiting < 0 {
		return nil, errors.New("password hashing limits must be positive")
	}
	return &hasher{
		cost:    cfg.HashCost,
		waiting: make(chan struct{}, cfg.HashWaiting+cfg.HashParallel),
		running: make(chan struct{}, cfg.HashParallel),
	}, cfg.HashCost.verify()
}

// derive computes an Argon2id hash.
func (h *hasher) derive(ctx context.Context, password string, salt []byte, c Cost, size uint32) (hash []byte, err error) {
	err = h.runLimited(ctx, func() { hash = argon2.IDKey([]byte(password), salt, c.Time, c.Memory, c.Threads, size) })
	return hash, err
}

// runLimited waits for a free slot and calls compute. It fails with Overloaded if too many calls
// are waiting.
func (h *hasher) runLimited(ctx context.Context, compute func()) error {
	select {
	case h.waiting <- struct{}{}:
	default:
		return social.Errorf(social.Overloaded, "too many logins are waiting; try again shortly")
	}
	defer func() { <-h.waiting }()
	select {
	case h.running <- struct{}{}:
	case <-ctx.Done():
		return fmt.Errorf("wait to hash a password: %w", ctx.Err())
	}
	defer func() { <-h.running }()
	compute()
	return nil
}

// hash returns a password's hash in PHC string format.
func (h *hasher) hash(ctx context.Context, password string) (string, error) {
	salt := make([]byte, saltBytes)
	rand.Read(salt)
	hash, err := h.derive(ctx, text.Password(password), salt, h.cost, hashBytes)
	if err != nil {
		return "", err
	}
	return phcOf(h.cost, salt, hash), nil
}

func phcOf(c Cost, salt, hash []byte) string {
	b64 := base64.RawStdEncoding
	return fmt.Sprintf("$argon2id$v=%d$m=%d,t=%d,p=%d$%s$%s", argon2.Version, c.Memory, c.Time, c.Threads, b64.EncodeToString(salt), b64.EncodeToString(hash))
}

// Hash returns a password's hash in PHC string format, for imported accounts.
func Hash(password string, c Cost) string {
	salt := make([]byte, saltBytes)
	rand.Read(salt)
	return phcOf(c, salt, argon2.IDKey([]byte(text.Password(password)), salt, c.Time, c.Memory, c.Threads, hashBytes))
}

// verify reports whether a password matches a PHC or bcrypt string. An empty string matches none,
// but takes as long as a wrong password. It tries all of passwordForms, or a right password would
// overtake parallel wrong ones before they are counted.
func (h *hasher) verify(ctx context.Context, password, phc string) (ok bool, err error) {
	if !possiblePassword(password) {
		return false, nil
	}
	for _, typed := range passwordForms(password) {
		match, err := h.matches(ctx, typed, phc)
		if err != nil {
			return false, err
		}
		ok = ok || match
	}
	return ok, nil
}

func (h *hasher) matches(ctx context.Context, password, phc string) (bool, error) {
	if phc == "" {
		_, err := h.derive(ctx, password, make([]byte, saltBytes), h.cost, hashBytes)
		return false, err
	}
	if isBcrypt(phc) {
		var mismatch error
		err := h.runLimited(ctx, func() { mismatch = bcrypt.CompareHashAndPassword([]byte(phc), []byte(password)) })
		return err == nil && mismatch == nil, err
	}
	cost, salt, want, err := parsePHC(phc)
	if err != nil {
		return false, err
	}
	got, err := h.derive(ctx, password, salt, cost, uint32(len(want)))
	if err != nil {
		return false, err
	}
	return subtle.ConstantTimeCompare(got, want) == 1, nil
}

// bcryptHash matches the hashes that imported accounts may have. Their cost is 4 to 15: checking a
// password takes two seconds at 15, and twice as long with each step.
var bcryptHash = regexp.MustCompile(`^\$2[aby]\$(0[4-9]|1[0-5])\$[./A-Za-z0-9]{53}$`)

func isBcrypt(hash string) bool { return bcryptHash.MatchString(hash) }

// parsePHC parses an Argon2id PHC string and checks its parameters, which determine the
// work of a verification.
func parsePHC(phc string) (c Cost, salt, hash []byte, err error) {
	parts := strings.Split(phc, "$")
	if len(parts) != 6 || parts[0] != "" || parts[1] != "argon2id" || parts[2] != fmt.Sprintf("v=%d", argon2.Version) {
		return c, nil, nil, errors.New("not an argon2id PHC string")
	}
	if _, err := fmt.Sscanf(parts[3], "m=%d,t=%d,p=%d", &c.Memory, &c.Time, &c.Threads); err != nil {
		return c, nil, nil, fmt.Errorf("PHC parameters: %w", err)
	}
	if err := c.verify(); err != nil {
		return c, nil, nil, err
	}
	if salt, err = base64.RawStdEncoding.Strict().DecodeString(parts[4]); err != nil {
		return c, nil, nil, fmt.Errorf("PHC salt: %w", err)
	}
	if hash, err = base64.RawStdEncoding.Strict().DecodeString(parts[5]); err != nil {
		return c, nil, nil, fmt.Errorf("PHC hash: %w", err)
	}
	if len(salt) < 8 || len(salt) > 64 || len(hash) < 16 || len(hash) > 64 {
		return c, nil, nil, errors.New("PHC salt or hash length out of range")
	}
	return c, salt, hash, nil
}
