package main

import (
	"net"
	"os"
	"strings"
	"testing"

	"grapevine/node/config"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func TestARotationSendsNoSecretOverPlainHTTPToAnotherMachine(t *testing.T) {
	t.Parallel()
	onSite(t, simcluster.Layout{Nodes: 1}, func(s *simulatedSite) {
		if out, ok := s.try("secret rotate"); ok || !strings.Contains(out, "unencrypted, to http://node-a:7400") {
			s.T.Errorf("over HTTP: %s", out)
		}
		s.says("secret", `^secret: +`+config.Secret{1}.ID()+`\n$`)
		s.says("secret rotate --node https://node-a:7400", "The cluster secret is changed")
	})
}

func TestAConnectionIsPrivateIfItIsEncryptedOrStaysOnThisMachine(t *testing.T) {
	t.Parallel()
	want := map[string]bool{
		"https://social.example.org": true, "http://localhost:7400": true, "http://[::1]:7400": true,
		"http://social.example.org": false, "http://203.0.113.7:7400": false, "http://%": false,
	}
	for _, own := range testenv.Must(net.InterfaceAddrs()) {
		ip, _, _ := net.ParseCIDR(own.String())
		if ip.IsGlobalUnicast() && os.Getenv("HTTP_PROXY")+os.Getenv("http_proxy") == "" {
			want["http://"+net.JoinHostPort(ip.String(), "7400")] = true
		}
	}
	for base, isPrivate := range want {
		if isPrivateConnection(base) != isPrivate {
			t.Errorf("%s: want %t", base, isPrivate)
		}
	}
}
