package s3_test

import (
	"log/slog"
	"net"
	"os"
	"os/exec"
	"testing"

	"grapevine/node/front/s3"
	"grapevine/services/objects"
	"grapevine/services/platform/files"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/services/users"
)

// stand is a gateway over a store in memory. The library allows one at a time in a process, so
// tests that have one are not parallel.
type stand struct {
	t       *testing.T
	rows    *servicetest.Store
	users   *users.Service
	objects *objects.Service
	url     string
	env     []string // of programs, besides the keys
}

func newStand(t *testing.T) *stand {
	t.Helper()
	rows := servicetest.New(nil)
	accounts, err := users.New(users.Config{Rows: rows, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1}})
	if err != nil {
		t.Fatal(err)
	}
	kept := objects.New(objects.Config{Rows: rows, Users: accounts, Files: files.New(files.Config{Rows: rows, Blocks: &servicetest.Blocks{}}), Key: []byte("key")})
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	g := s3.New(s3.Config{Objects: kept, Log: slog.New(slog.NewTextHandler(t.Output(), nil)), MaxConnections: 64})
	served := make(chan error)
	go func() { served <- g.Serve(l) }()
	t.Cleanup(func() {
		if err := g.Close(); err != nil {
			t.Error(err)
		}
		if err := <-served; err != nil {
			t.Error(err)
		}
	})
	return &stand{t, rows, accounts, kept, "http://" + l.Addr().String(), nil}
}

// key makes an account with an access key.
func (s *stand) key(name string) social.AccessKey {
	s.t.Helper()
	session, err := s.users.Create(s.t.Context(), social.NewUser{Username: name, Password: "correct horse"})
	if err != nil {
		s.t.Fatal(err)
	}
	k, err := s.objects.NewKey(s.t.Context(), social.Identity{User: session.User.ID, TokenID: "token"}, session.User.ID, "", "")
	if err != nil {
		s.t.Fatal(err)
	}
	return k
}

// run runs a program with the keys in its environment, as all clients of S3 take them.
func (s *stand) run(k social.AccessKey, program string, args ...string) string {
	s.t.Helper()
	cmd := exec.CommandContext(s.t.Context(), program, args...)
	cmd.Dir = s.t.TempDir()
	cmd.Env = append(os.Environ(), "AWS_ACCESS_KEY_ID="+k.AccessKey, "AWS_SECRET_ACCESS_KEY="+k.SecretKey,
		"AWS_ENDPOINT_URL="+s.url, "AWS_DEFAULT_REGION="+s3.Region, "AWS_EC2_METADATA_DISABLED=true", "HOME="+cmd.Dir)
	cmd.Env = append(cmd.Env, s.env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.t.Errorf("%s %v: %v\n%s", program, args, err, out)
	}
	return string(out)
}
