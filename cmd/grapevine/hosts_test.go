package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"grapevine/testnet/testenv"
)

// isolated runs the test again in namespaces of its own, where it is root and has only the network 10.0.0.0/24, at 10.0.0.1.
// It returns true in that run. All its processes end with it.
func isolated(t *testing.T, programs ...string) bool {
	t.Helper()
	const variable = "TEST_IS_ISOLATED"
	if os.Getenv(variable) != "" {
		thisHost(t).run("ip link set lo up; ip link add lan type bridge; ip addr add 10.0.0.1/24 dev lan; ip link set lan up")
		return true
	}
	for _, name := range append(programs, "unshare", "nsenter", "ip") {
		testenv.Program(t, name)
	}
	t.Parallel()
	flags := strings.Fields("--user --map-root-user --net --mount --pid --kill-child --mount-proc")
	if out, err := exec.Command("unshare", append(flags, "ip", "link", "add", "lan", "type", "bridge")...).CombinedOutput(); err != nil {
		t.Skipf("this machine forbids namespaces: %v %s", err, out)
	}
	again := exec.CommandContext(t.Context(), "unshare", append(flags, testenv.Must(os.Executable()), "-test.run=^"+t.Name()+"$", "-test.timeout=8m")...)
	again.Env = []string{variable + "=1", "PATH=" + os.Getenv("PATH"), "TMPDIR=" + t.TempDir()}
	if out, err := again.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return false
}

func thisHost(t *testing.T) *manualHost {
	dir := testenv.Must(os.MkdirTemp("", "")) // the outer run removes it, when no process is left
	return &manualHost{t: t, dir: dir, env: []string{"PATH=" + dir + ":" + os.Getenv("PATH"), "HOME=" + dir, "GRAPEVINE_PARTITION_BITS=4", "GRAPEVINE_DRAIN_SECONDS=0"}}
}

// standIns replace the system's programs. systemctl runs the command of the package's unit, without the caller's credentials.
var standIns = map[string]string{
	"apt":        `mkdir -p /etc/grapevine && grapevine config example > /etc/grapevine/grapevine.yaml`,
	"journalctl": `cat log`,
	"systemctl": `if [ -e pid ]; then kill "$(cat pid)"; flock lock rm pid; fi
		[ "$1" = stop ] && exit
		unset AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY
		export $(sed -n 's|%S|/var/lib|; s/^Environment=//p' "$UNIT")
		flock -F lock $(sed -n 's/^ExecStart=//p' "$UNIT") >> log 2>&1 &
		echo $! > pid`,
}

// addHost returns a machine with its own network, /etc, and a /var/lib of some size. It is connected to the bridge lan of s.
func (s *manualHost) addHost(addr, disk string) *manualHost {
	s.t.Helper()
	h := thisHost(s.t)
	h.env = append(h.env, "UNIT="+testenv.Must(filepath.Abs("packaging/grapevine.service")))
	for name, script := range standIns {
		if err := os.WriteFile(filepath.Join(h.dir, name), []byte("#!/bin/sh\n"+script+"\n"), 0o700); err != nil {
			s.t.Fatal(err)
		}
	}
	pid := strings.TrimSpace(s.output(`unshare --net --mount --uts sh -c 'echo $$; exec sleep 1h > /dev/null 2>&1' &`))
	h.enter = []string{"nsenter", "--target", pid, "--net", "--mount", "--uts", "--wd=" + h.dir}
	s.run(fmt.Sprintf("ip link add v%s type veth peer name eth0 netns %[1]s && ip link set v%[1]s master lan up", pid))
	h.run(fmt.Sprintf(`set -e; hostname host-%s; ip link set lo up; ip addr add %s/24 dev eth0; ip link set eth0 up
		mount -t tmpfs -o size=%s disk /var/lib; mount -t tmpfs etc /etc; echo 10.0.0.1 example.com > /etc/hosts`, strings.ReplaceAll(addr, ".", "-"), addr, disk))
	s.t.Cleanup(func() {
		if log, _ := h.try("grep -v level=INFO log | tail"); s.t.Failed() {
			s.t.Logf("%s:\n%s", addr, log)
		}
	})
	return h
}

const packageData = " --data /var/lib/grapevine"

// install starts the package's service with some lines of settings, and waits until it serves.
func (s *manualHost) install(settings ...string) *manualHost {
	s.t.Helper()
	s.run("apt; echo '" + strings.Join(settings, "\n") + "' >> /etc/grapevine/grapevine.yaml; : > log; systemctl restart")
	s.until(`grep '"event":"ready"' log`)
	return s
}

func (s *manualHost) joinToken() string {
	s.t.Helper()
	return strings.TrimPrefix(strings.TrimSpace(s.output("grapevine join-token 2> /dev/null"+packageData)), "grapevine node --join-token ")
}

// startS3 starts SeaweedFS with the bucket tea, which has Object Lock, and gives s and other hosts its address. Only s gets the keys.
func (s *manualHost) startS3(others ...*manualHost) {
	s.t.Helper()
	// Its parts talk through sockets with fixed names in /tmp, so each server needs its own.
	s.run(`echo '{"identities":[{"name":"a","credentials":[{"accessKey":"KEY","secretKey":"SECRET"}],"actions":["Admin","Read","Write","List"]}]}' > s3.json
		unshare --mount sh -c 'mount -t tmpfs weed /tmp && cp s3.json /tmp && cd /tmp &&
		TMPDIR=/tmp weed server -dir . -ip 10.0.0.1 -master.peers none -master.volumeSizeLimitMB 16 -volume.max 50 -s3 -s3.config s3.json' > weed.log 2>&1 &`)
	for _, h := range append(others, s) {
		h.env = append(h.env, "AWS_ENDPOINT_URL=http://10.0.0.1:8333")
	}
	s.env = append(s.env, "AWS_ACCESS_KEY_ID=KEY", "AWS_SECRET_ACCESS_KEY=SECRET", "AWS_DEFAULT_REGION=us-east-1", "AWS_EC2_METADATA_DISABLED=true")
	s.until("curl -s $AWS_ENDPOINT_URL")
	s.run(s3api + "create-bucket --bucket tea --object-lock-enabled-for-bucket")
	s.until(s3api + "put-object --bucket tea --key ready --body s3.json")
}

const s3api = "aws --endpoint-url $AWS_ENDPOINT_URL s3api "

func TestANodeBehindANATUsesTheAddressThatItsPeersSeeOrSaysWhatToSet(t *testing.T) {
	if !isolated(t, "nft") {
		return
	}
	lan := thisHost(t)
	first, router := lan.addHost("10.0.0.11", "8g").install(), lan.addHost("10.0.0.2", "1m")
	router.run(`set -e; ip link add lan type bridge; ip addr add 192.168.1.1/24 dev lan; ip link set lan up; echo 1 > /proc/sys/net/ipv4/ip_forward
		nft 'table ip nat { chain out { type nat hook postrouting priority 100; oifname "eth0" masquerade; }; chain in { type filter hook input priority 0; policy drop; }; }'`)
	home := router.addHost("192.168.1.5", "8g")
	home.run("ip route add default via 192.168.1.1")
	token := "join-token: " + first.joinToken()
	const works = "grapevine peers -o json" + packageData + " | grep 10.0.0.2:7402 && grapevine doctor" + packageData + " | grep '✓ status'"

	home.install(token)
	first.until(works)
	home.run("echo 'advertise: 192.168.1.5' >> /etc/grapevine/grapevine.yaml; systemctl restart")
	home.until("grapevine status" + packageData + " | grep 'restart it with --advertise 10.0.0.2'")
	home.install(token, "advertise: 10.0.0.2")
	first.until(works)
}

func TestAFullNodeLetsAnotherJoinAndHandsItsDataOver(t *testing.T) {
	if !isolated(t, "curl") {
		return
	}
	lan := thisHost(t)
	first := lan.addHost("10.0.0.11", "8g").install("weight: auto")
	lan.addHost("10.0.0.12", "16g").install("weight: auto", "join-token: "+first.joinToken())
	full := lan.addHost("10.0.0.13", "400m").install("join-token: " + first.joinToken())
	// Take only what is free now. A program that writes until it fails may also take the space of the ballast,
	// which the node gives up just before.
	full.run("head -c $(df -B1 --output=avail /var/lib | tail -n 1) /dev/zero > /var/lib/log; test -s /var/lib/log")
	first.run(`curl -fsS 127.0.0.1:7400/v1/users -H 'Content-Type: application/json' -d '{"username":"ada","password":"correct horse"}'`)
	first.until("grapevine status" + packageData + " | grep 'join-token.*--weight 0'")

	lan.addHost("10.0.0.14", "8g").install("weight: auto", "join-token: "+full.joinToken()).until("curl -fs 127.0.0.1:7400/readyz")
	full.install("weight: 0")
	first.until("grapevine status" + packageData)
	ring := first.output("grapevine ring -o json" + packageData + " | tr -d ' '")
	weights := regexp.MustCompile(`"weight": *\d+`).FindAllString(ring, -1)
	if slices.Sort(weights); strings.Join(weights, " ") != `"weight":0 "weight":16 "weight":8 "weight":8` {
		t.Errorf("the ring has %v", weights)
	}
	full.run("grapevine backup all.gvb" + packageData) // it reaches no other node's API
	full.run("grapevine leave" + packageData)
	first.run("curl -fsS 127.0.0.1:7400/v1/users/@ada")
}

func TestOldBackupsStayReadableUnderObjectLockAndGoWhenItEnds(t *testing.T) {
	if !isolated(t, "weed", "aws", "curl") {
		return
	}
	s := thisHost(t)
	s.startS3()
	s.start("--data d --backup-to s3://tea/p --backup-keep 1")
	s.until("grapevine backup list --data d | grep verified")
	name := regexp.MustCompile(`grapevine-\S+\.gvb`).FindString(s.output("grapevine backup list s3://tea/p"))
	object := " --bucket tea --key p/" + name
	version := " --version-id " + strings.TrimSpace(s.output(s3api+"head-object --query VersionId --output text"+object))
	s.run(s3api + "put-object-legal-hold --legal-hold Status=ON" + object + version)

	s.run("grapevine config set --backup-every 2s --data d")
	s.until("grapevine backup list --data d | grep -o 'grapevine-.*gvb$' >> seen; [ $(sort -u seen | wc -l) -gt 2 ]")
	if markers := s.output(s3api + "list-object-versions --bucket tea --query DeleteMarkers"); strings.Contains(markers, "Key") {
		t.Errorf("deletions have left markers: %s", markers)
	}
	s.run(s3api + "delete-object" + object) // as an intruder or the previous release would
	s.run("grapevine backup verify s3://tea/p/" + name + " --data d")
	s.run("grapevine backup list s3://tea/p | grep 'verified.*" + name + "'")

	s.run(s3api + "put-object-legal-hold --legal-hold Status=OFF" + object + version)
	s.until(s3api + "list-object-versions --bucket tea > all && ! grep " + name + " all")
}
