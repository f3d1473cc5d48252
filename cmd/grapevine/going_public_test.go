package main

import (
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/testenv"
)

// TestTheManualLeadsFromEmptyMachinesToAPublicCommunity runs the blocks of docs/going-public.md. Each
// machine is a directory. The test stands in for apt, systemd, the authority and the bucket.
func TestTheManualLeadsFromEmptyMachinesToAPublicCommunity(t *testing.T) {
	testenv.Program(t, "openssl")
	s := newACMESite(t, 90*24*time.Hour)
	blocks := shellBlocksOf(t, "docs/going-public.md")
	if len(blocks) != 4 {
		t.Fatalf("the page has %d blocks", len(blocks))
	}
	prepare, install, invite, appoint := blocks[0], blocks[1], blocks[2], blocks[3]
	smtp, err := net.Listen("tcp", "127.0.0.1:0") // nothing is sent
	s.check(err)
	defer smtp.Close()
	bucket := t.TempDir()
	run := func(machine, script string) string {
		t.Helper()
		script = strings.NewReplacer("/var/lib/grapevine", machine+"/data", "/etc/grapevine", machine+"/etc", "social.example.org", publicHost,
			"mail.example.org:587", smtp.Addr().String(), "s3://BUCKET/grapevine", bucket,
			"AGE-PUBLIC-KEY", "age17rscaf60kr2t20j48fs6glq6xmtn5xff6uwunf44xan88p2fzfdq653rea").Replace(script)
		host := &manualHost{t: t, dir: machine, env: []string{"PATH=" + os.Getenv("PATH"), "XDG_CONFIG_HOME=" + machine}}
		out, err := host.try("set -eu; apt() { mkdir etc; }; systemctl() { :; }\n" + script)
		if err != nil {
			t.Fatalf("%v: %s\n%s", err, out, script)
		}
		return string(out)
	}

	var nodes []started
	first := t.TempDir()
	for i := range 3 {
		machine, files, join := first, prepare, ""
		if i > 0 { // only the first node's port is known in advance
			machine, files, join = t.TempDir(), prepare+"cp "+first+"/secret secret\n", strconv.Quote(nodes[0].Gossip)
		}
		run(machine, regexp.MustCompile(`join: .*`).ReplaceAllString(files, "join: ["+join+"]")+install)
		nodes = append(nodes, startCommand(t, []string{"env", "SSL_CERT_FILE=" + s.ca.RootFile, s.program},
			"--config", filepath.Join(machine, "etc", "grapevine.yaml"), "--data", filepath.Join(machine, "data"), "--acme-directory", s.ca.Directory,
			"--public-https", "127.0.0.1:0", "--public-http", "127.0.0.1:0", "--partition-bits", "2", "--drain-seconds", "0", "--cache-mb", "16"))
	}
	s.ca.Route(nodes[2].PublicHTTP, nodes[2].PublicHTTPS)
	s.awaitCertificate(nodes, nil)

	out := run(first, invite)
	link := regexp.MustCompile(`(?m)^` + publicURL + `/#/join/(\w+)$`).FindStringSubmatch(out)
	if link == nil {
		t.Fatalf("there is no link to the public URL in:\n%s", out)
	}
	web := s.ca.Client(nodes[1].PublicHTTPS)
	api := client.New(publicURL, client.WithHTTPClient(web))
	var ada client.SignedUp
	s.await("the invitation works on another node", func() bool {
		ada, err = api.SignUp(t.Context(), client.SignUp{Username: "ada", Password: "correct horse", Invite: link[1]})
		return err == nil
	})
	s.await("the first node has the account", func() bool {
		reply, _ := s.get(s.ca.Client(""), nodes[0].URL+"/v1/users/@ada")
		return reply.StatusCode == http.StatusOK
	})

	// On a machine that is busy with other tests, doctor may rightly find slow disks or links.
	out = run(first, "export GRAPEVINE_DATA=/var/lib/grapevine\n"+strings.Replace(appoint, "grapevine doctor", "grapevine doctor || true", 1))
	for _, check := range []string{"public access", "certificates", "settings", "configuration"} {
		if !strings.Contains(out, "✓ "+check+"\n") {
			t.Errorf("the check of %s fails:\n%s", check, out)
		}
	}
	s.await("the admin changes a setting over HTTPS", func() bool {
		settings, err := api.With(client.WithToken(ada.Session.Token)).ChangeSettings(t.Context(), social.SettingsPatch{NewcomerDays: new(1)})
		return err == nil && settings.SignUp == social.SignUpApproval
	})
	s.await("a visitor reads about the community", func() bool {
		reply, page := s.get(web, publicURL+"/about")
		return reply.StatusCode == http.StatusOK && strings.Contains(page, "All about tea.") && strings.Contains(page, `href="/@ada"`)
	})
}
