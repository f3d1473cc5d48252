package main

import (
	"fmt"
	"io"
	"net"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/acmetest"
	"grapevine/testnet/testenv"
)

// TestTheManualLeadsFromEmptyMachinesToAPublicCommunity runs the blocks of docs/going-public.md on three hosts
// in network namespaces. It fills in the placeholders, and stands in for apt, systemd and the authority.
func TestTheManualLeadsFromEmptyMachinesToAPublicCommunity(t *testing.T) {
	if !isolated(t, "weed", "aws", "curl") {
		return
	}
	blocks := shellBlocksOf(t, "docs/going-public.md")
	if len(blocks) != 3 {
		t.Fatalf("the page has %d blocks", len(blocks))
	}
	lan, ca := thisHost(t), acmetest.Start(t, 90*24*time.Hour)
	ca.Route("10.0.0.11:80", "10.0.0.11:443")
	directory := testenv.Must(url.Parse(ca.Directory))
	forward(t, "10.0.0.1:443", directory.Host)
	var hosts []*manualHost
	for i := range 3 {
		h := lan.addHost(fmt.Sprint("10.0.0.1", i+1), "8g")
		h.env = append(h.env, "SSL_CERT_FILE="+ca.RootFile, "GRAPEVINE_ACME_DIRECTORY=https://example.com"+directory.Path)
		hosts = append(hosts, h)
	}
	lan.startS3(hosts...)

	first := hosts[0]
	first.run("set -e\n" + strings.Replace(blocks[0], "BUCKET", "tea", 1))
	first.env = append(first.env, "GRAPEVINE_DATA=/var/lib/grapevine") // it is the same shell
	first.until("grapevine status")
	for _, h := range hosts[1:] {
		h.run("set -e\n" + strings.Replace(blocks[1], "TOKEN", first.joinToken(), 1))
		h.until("grapevine backup list" + packageData + " | grep 'verified  *yes'") // with the keys that the cluster has given it
		h.run("grapevine config print" + packageData + " | grep '^smtp .* cluster ' && ! grep -r 'PASSWORD\\|gvj1_' /var/lib/grapevine/*.json")
	}
	first.until("set -e\n" + blocks[2])
	out := first.output(blocks[2])
	link := regexp.MustCompile(`https://social.example.org/#/join/(\w+)`).FindStringSubmatch(out)
	if link == nil {
		t.Fatalf("there is no link to the public URL in:\n%s", out)
	}
	api := client.New("https://social.example.org", client.WithHTTPClient(ca.Client("10.0.0.13:443")))
	ada, err := api.SignUp(t.Context(), client.SignUp{Username: "ada", Password: "correct horse", Invite: link[1]})
	if err != nil {
		t.Fatal(err)
	}
	settings, err := api.With(client.WithToken(ada.Session.Token)).ChangeSettings(t.Context(), social.SettingsPatch{NewcomerDays: new(1)})
	if err != nil || settings.SignUp != social.SignUpApproval {
		t.Errorf("the admin changes a setting over HTTPS: %+v, %v", settings, err)
	}
	hosts[1].run("systemctl restart grapevine") // with its used token
	hosts[1].until("grapevine status" + packageData)
}

// forward passes TCP connections on, until the process ends.
func forward(t *testing.T, from, to string) {
	l := testenv.Must(net.Listen("tcp", from))
	t.Cleanup(func() { _ = l.Close() })
	pipe := func(out, in net.Conn) {
		_, _ = io.Copy(out, in)
		_ = out.Close()
	}
	go func() {
		for in, err := l.Accept(); err == nil; in, err = l.Accept() {
			if out, err := net.Dial("tcp", to); err == nil {
				go pipe(out, in)
				go pipe(in, out)
			}
		}
	}()
}
