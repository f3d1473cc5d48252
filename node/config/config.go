// Package config holds a node's settings and their validation, and the cluster secret with the keys
// derived from it. The command line, the testnet and tests all start nodes from a Config.
package config

import (
	"fmt"
	"io"
	"log/slog"
	"math"
	"net"
	"os"
	"strings"
	"time"

	"grapevine/p2p"
)

// Config holds the settings of a node. Its tags define one table (settings.go), which is used to
// read the command line, the environment (GRAPEVINE_DATA for --data) and the --config file.
type Config struct {
	Data   string `name:"data" placeholder:"DIR" help:"Directory for the node's data. It is created if missing. With --join-token it defaults to grapevine-data."`
	Name   string `name:"name" placeholder:"NAME" help:"Name of this node. Defaults to the host name."`
	HTTP   string `name:"http" default:"127.0.0.1:7400" placeholder:"HOST:PORT" help:"Address of the HTTP API. It is not encrypted unless --tls-cert is set: without that, keep it on loopback or behind a TLS proxy."`
	Admin  string `name:"admin" placeholder:"HOST:PORT" help:"Separate API address for operators, such as 127.0.0.1:7403. Cluster operations are then served only there: /v1/cluster, /metrics, /debug and the web app's cluster page. Whoever reaches it reads the metrics and the state of the nodes without a token, so keep it private. By default --http serves everything, to those who have a token."`
	P2P    string `name:"p2p" default:"0.0.0.0:7401" placeholder:"HOST:PORT" help:"Address for data between nodes, encrypted. 0.0.0.0 means all addresses, IPv4 and IPv6."`
	Gossip string `name:"gossip" default:"0.0.0.0:7402" placeholder:"HOST:PORT" help:"Address for failure detection between nodes, TCP and UDP, encrypted."`

	S3 string `name:"s3" placeholder:"HOST:PORT" help:"Address of the S3-compatible object store. Clients use it as their endpoint, with path-style addressing and an account's access key. It uses the certificate from --acme or --tls-cert. Off by default."`

	Advertise  string   `name:"advertise" placeholder:"HOST" help:"Host name or address at which other nodes reach this one. Defaults to the listen address or, if that is 0.0.0.0, the machine's first private IPv4 address, or else its first public one, or else an IPv6 address. Behind a NAT, it becomes the address that the other nodes see."`
	Join       []string `name:"join" placeholder:"HOST:PORT,…" help:"Gossip addresses of existing nodes to join. Nodes that start together with the same list form a new cluster. Without it, a new node starts a new cluster."`
	JoinToken  string   `name:"join-token" placeholder:"TOKEN" help:"Join a cluster with a token from grapevine join-token, instead of --join and a copy of the secret. It is used once, and may stay in the settings afterwards."`
	SecretFile string   `name:"secret-file" placeholder:"FILE" help:"File with the cluster secret, 64 hex digits. Defaults to DIR/secret, which the first node of a cluster creates."`

	Zone   string `name:"zone" placeholder:"NAME" help:"Failure domain of this node, such as a rack or a site. Copies are spread across zones. Restart the node to change it."`
	Weight uint32 `name:"weight" default:"100" placeholder:"N" help:"The node's share of the data: 100 is the default, and 0 stores none. With auto it follows the size of the disk, 1 for each GiB; use that on all nodes or none. Restart the node to change it."`
	Edge   bool   `name:"edge" help:"Run as an edge node, which serves all requests but stores only caches. It can be stopped at any time. Requires --join or --join-token."`
	Copies int    `name:"copies" default:"3" placeholder:"N" help:"Number of nodes that store each piece of data. The first node sets it for the whole cluster; grapevine ring set changes it."`

	MinCopies int `name:"min-copies" default:"2" placeholder:"N" help:"Number of disks that must have a write before it is confirmed: 2 or 1. With 1, a node that reaches no other accepts writes, which are lost with its disk. A cluster of one or two nodes, or with one copy, always does."`

	ReplaceAfter time.Duration `name:"replace-after" default:"1h" placeholder:"TIME" help:"When another node has been down for this long, the rest make up its copies. It can still return. 0 means never. The shortest time of all nodes applies."`

	PartitionBits int `name:"partition-bits" default:"8" placeholder:"B" help:"The data is split into 2^B partitions. The first node sets this for the whole cluster, and it cannot be changed."`
	MaxInFlight   int `name:"max-in-flight" default:"2048" placeholder:"N" help:"Maximum number of concurrent requests; more are asked to retry later."`
	MaxStreams    int `name:"max-streams" default:"16384" placeholder:"N" help:"Maximum number of open live streams; more are sent to other nodes."`

	DrainSeconds int  `name:"drain-seconds" default:"2" placeholder:"N" help:"How long a stopping node keeps serving while /readyz and DNS report it as not ready, so that clients can move to other nodes. Set it higher than your load balancer's health check interval. A node without peers stops immediately."`
	HoldUpgrade  bool `name:"hold-upgrade" help:"Do not finalize an upgrade until grapevine upgrade finalize is run. Until then any node can go back to the previous release, and new features stay off."`

	CacheMB   int `name:"cache-mb" default:"0" placeholder:"N" help:"Memory for all caches together, in MiB. A busy node with full caches takes about twice as much, plus 200 MiB. 0 means a quarter of the memory that the machine, container or service allows."`
	FileCache int `name:"file-cache" default:"1024" placeholder:"MIB" help:"Disk space for caching files that are stored on other nodes, in MiB. 0 disables the cache."`

	SignUpsPerMinute int `name:"signups-per-minute" default:"auto" placeholder:"N" help:"Maximum number of new accounts per minute from one client address; 0 means no limit. With auto it is 30 for addresses on the internet, and there is none for loopback and private ones."`
	PostsPerMinute   int `name:"posts-per-minute" default:"6000" placeholder:"N" help:"Maximum number of posts, reposts and messages per minute by one account on this node; 0 means no limit. Imported posts are not counted; imported scheduled posts have a limit of the same size."`

	MaxUploadMB   int `name:"max-upload-mb" default:"100" placeholder:"N" help:"Maximum size of a video or audio upload, in MiB. Images are also limited to 40 MiB."`
	RemoteMediaMB int `name:"remote-media-mb" default:"1024" placeholder:"N" help:"Disk space for this node's share of the cache of other servers' media, in MiB."`
	MaxMegapixels int `name:"max-megapixels" default:"50" placeholder:"N" help:"Maximum size of an image, in megapixels. Concurrent image processing shares about 10 MB of memory per megapixel of this limit."`

	WebhookAllowPrivate bool `name:"webhook-allow-private" help:"Allow webhooks, push messages, link previews and federation to reach loopback and private network addresses. By default only public addresses are allowed."`
	LinkPreviews        bool `name:"link-previews" help:"Enable link previews: the cluster fetches the title, description and image of the page that a new post links to. Off by default."`

	SMTP             string `name:"smtp" placeholder:"URL" help:"SMTP server for email such as password resets: smtp://USER@HOST:587, which must support STARTTLS unless it is local and has no USER, or smtps://USER@HOST:465. Without it no email is sent, and only grapevine user reset resets a password."`
	SMTPPasswordFile string `name:"smtp-password-file" placeholder:"FILE" help:"File with the password of the user in --smtp."`
	MailFrom         string `name:"mail-from" placeholder:"ADDRESS" help:"Sender of email, such as 'Our Town <hello@example.org>'."`
	MailTemplates    string `name:"mail-templates" placeholder:"DIR" help:"Directory with custom email templates: confirm.txt, reset.txt, moderated.txt, security.txt or staff.txt. Each is a Go template whose first line is the subject."`
	PublicURL        string `name:"public-url" placeholder:"URL" help:"Public URL of the cluster, such as https://social.example.org, used for links in email and in the Mastodon API. Without it, emails contain only codes."`

	BackupTo           string        `name:"backup-to" placeholder:"DIR" help:"Back up the cluster on a schedule, to this directory or to s3://BUCKET/PREFIX. One of the nodes takes each backup. Only the cluster secret opens them, so keep a copy of it elsewhere. Bucket credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or from ~/.aws/credentials. For providers other than Amazon, add ?endpoint=URL. Off by default."`
	BackupEvery        time.Duration `name:"backup-every" default:"24h" placeholder:"TIME" help:"Time between backups, such as 24h or 30m. The first is taken immediately."`
	BackupKeep         int           `name:"backup-keep" default:"7" placeholder:"N" help:"Number of backups to keep; 0 keeps all. Older ones are deleted after each new one, with the blocks that only they used. Other files are left alone."`
	BackupWithoutFiles bool          `name:"backup-without-files" help:"Exclude the contents of media and other files from scheduled backups."`
	BackupRecipients   []string      `name:"backup-recipients" placeholder:"KEY,…" help:"Encrypt scheduled backups to these age public keys (age1…), instead of with the cluster secret. Restoring needs one of the private keys; the nodes do not."`
	BackupUnencrypted  bool          `name:"backup-unencrypted" help:"Do not encrypt scheduled backups. Anyone who can read them can then read direct messages."`

	ACME          bool   `name:"acme" help:"Serve HTTPS at --public-url, on ports 443 and 80, with a certificate that the cluster gets and renews by itself. Set it on all nodes. Using it accepts the terms of service of the certificate authority."`
	ACMEDirectory string `name:"acme-directory" default:"https://acme-v02.api.letsencrypt.org/directory" placeholder:"URL" help:"ACME directory of the certificate authority for --acme; the default is Let's Encrypt. For a private authority, name its root certificate in the environment variable SSL_CERT_FILE."`
	ACMEEmail     string `name:"acme-email" placeholder:"USER@HOST" help:"Email address at which the certificate authority may contact you. Optional."`
	PublicHTTPS   string `name:"public-https" placeholder:"HOST:PORT" help:"Address at which --acme serves HTTPS, without metrics and cluster operations. Defaults to all interfaces and the port of --public-url, usually 443."`
	PublicHTTP    string `name:"public-http" default:":80" placeholder:"HOST:PORT" help:"Address at which --acme answers the authority's challenges, /healthz and /readyz, and redirects everything else to --public-url."`

	TLSCert        string   `name:"tls-cert" placeholder:"FILE" help:"PEM file with the certificate of the API and its chain. The API is then served over HTTPS only. A renewed file is loaded without a restart."`
	TLSKey         string   `name:"tls-key" placeholder:"FILE" help:"PEM file with the private key for --tls-cert."`
	TrustedProxies []string `name:"trusted-proxies" placeholder:"CIDR,…" help:"Networks of proxies whose Forwarded and X-Forwarded-For headers are trusted for the client's address. By default none are."`

	DNS     string `name:"dns" placeholder:"HOST:PORT" help:"Address for DNS queries, UDP and TCP. --dns-name then resolves to the addresses of the healthy nodes, nearest first. Nodes with a host name in --advertise are left out. By default DNS is off."`
	DNSName string `name:"dns-name" default:"grapevine." placeholder:"NAME" help:"Name that --dns answers for."`

	OTLPEndpoint string `name:"otlp-endpoint" placeholder:"URL" help:"URL of an OpenTelemetry collector to send traces to, as OTLP over HTTP, such as http://127.0.0.1:4318. By default tracing is off."`

	LogLevel  string `name:"log-level" enum:"debug,info,warn,error" default:"info" placeholder:"LEVEL" help:"Lowest level to log: debug, info, warn or error. Requests are logged at debug, and at info if they take a second or more."`
	LogFormat string `name:"log-format" enum:"text,json" default:"text" placeholder:"FORMAT" help:"Log format: text or json."`

	UnsafeFaults  bool `name:"unsafe-faults" help:"Allow the operator to cut or slow down links to other nodes. For tests only."`
	UnsafeLogMail bool `name:"unsafe-log-mail" help:"Without --smtp, write email to the log. Anyone who can read the log can then take over accounts. For tests only."`

	// OnReady, when not nil, is called once, when the node begins to serve.
	OnReady func(Ready)
	// Converter is the command that converts phone images (HEIC and AVIF). Without it, they are
	// rejected.
	Converter []string
	// FFmpeg is the path of ffmpeg. Without it, videos get no preview.
	FFmpeg string

	origins    map[string]origin // where Load found each value, by name
	unreadable []*SettingError   // of the cluster's values
	removed    []string          // the settings that it would inherit, had the cluster not unset them
	hasStored  bool              // the cluster has, or had, settings
}

// Ready holds the addresses at which a node serves: each HOST:PORT with the actual port, and the
// URL of its API, whose scheme is http or https.
type Ready struct {
	HTTP   string `json:"http"`
	URL    string `json:"url"`
	Admin  string `json:"admin,omitempty"`
	P2P    string `json:"p2p"`
	Gossip string `json:"gossip"`
	ID     string `json:"id"`
	DNS    string `json:"dns,omitempty"`
	S3     string `json:"s3,omitempty"`

	PublicHTTPS string `json:"public_https,omitempty"`
	PublicHTTP  string `json:"public_http,omitempty"`

	// FirstAdmin is the link with which the first admin signs up. It is set while the community has no accounts.
	FirstAdmin string `json:"first_admin,omitempty"`
}

// Limits of the settings.
const (
	MaxWeight        = 10_000
	MaxCopies        = 7
	MaxPartitionBits = 12
	MaxZone          = 32 // bytes
	MinCacheMB       = 16
	MaxCacheMB       = 1 << 20
	maxInFlight      = 1 << 16
	maxStreams       = 1 << 20
	maxPerMinute     = 1_000_000
	maxDrain         = 600 // seconds
	maxBackups       = 10_000
	maxCache         = 1 << 24 // MiB
	maxUpload        = 100_000 // MiB
	maxMegapixels    = 1000
)

// Default returns the command line's defaults, but with system-chosen loopback ports and no drain
// time. It is for nodes within one process or machine.
func Default(data string) Config {
	return Config{
		Data: data, HTTP: "127.0.0.1:0", P2P: "127.0.0.1:0", Gossip: "127.0.0.1:0",
		Weight: 100, Copies: 3, PartitionBits: 8, MaxInFlight: 2048, MaxStreams: 16384, FileCache: 1024, MaxUploadMB: 100, RemoteMediaMB: 1024, MaxMegapixels: 50,
		BackupEvery: 24 * time.Hour, BackupKeep: 7, DNSName: "grapevine.", LogLevel: "info", LogFormat: "text",
		ACMEDirectory: letsEncrypt, PublicHTTP: ":80", ReplaceAfter: time.Hour, MinCopies: 2,
	}
}

// NodeName returns the node's name. It defaults to the host name, or "" if that is unknown.
func (c Config) NodeName() string {
	if c.Name != "" {
		return c.Name
	}
	host, err := os.Hostname()
	if err != nil {
		return ""
	}
	host = strings.Map(func(r rune) rune {
		if p2p.VerifyName("n"+string(r)) != nil {
			return '-'
		}
		return r
	}, strings.TrimLeft(host, "-_."))
	return host[:min(len(host), p2p.MaxName)]
}

// AdvertiseHost returns the host at which other nodes reach a listener on addr.
func (c Config) AdvertiseHost(addr string) (string, error) {
	if c.Advertise != "" {
		return strings.Trim(c.Advertise, "[]"), nil // an IPv6 address may be in brackets, as in a URL
	}
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return "", fmt.Errorf("config: %w", err)
	}
	ip := net.ParseIP(host)
	if host != "" && (ip == nil || !ip.IsUnspecified()) {
		return host, nil
	}
	addrs, err := net.InterfaceAddrs()
	if err != nil {
		return "", fmt.Errorf("config: reading the machine's addresses: %w", err)
	}
	return externalAddr(addrs, ip == nil || ip.To4() != nil), nil
}

// externalAddr returns the address at which other machines are most likely to reach a listener
// bound to all addresses. IPv4 addresses come first if ipv4 is set, and otherwise last. Within a family,
// private addresses come before public ones. A machine without a network gets loopback.
func externalAddr(addrs []net.Addr, ipv4 bool) string {
	best, least := "127.0.0.1", 4
	for _, a := range addrs {
		n, ok := a.(*net.IPNet)
		if !ok || !n.IP.IsGlobalUnicast() {
			continue
		}
		is4, rank := n.IP.To4() != nil, 0
		if is4 != ipv4 {
			rank += 2
		}
		if !n.IP.IsPrivate() {
			rank++
		}
		if rank < least {
			best, least = n.IP.String(), rank
		}
	}
	return best
}

var levels = map[string]slog.Level{
	"debug": slog.LevelDebug, "info": slog.LevelInfo, "warn": slog.LevelWarn, "error": slog.LevelError,
}

// Logger returns the node's logger, which writes to w.
func (c Config) Logger(w io.Writer) *slog.Logger {
	opts := &slog.HandlerOptions{Level: levels[c.LogLevel]}
	if c.LogFormat == "json" {
		return slog.New(slog.NewJSONHandler(w, opts))
	}
	return slog.New(slog.NewTextHandler(w, opts))
}

// AutoSignUps is the SignUpsPerMinute that is written as auto.
const AutoSignUps = math.MinInt32

// SignUpLimit returns the sign-ups per minute from one address, and whether loopback and private addresses are exempt.
// Those belong to the operator's own programs, or to a proxy that all members share.
func (c Config) SignUpLimit() (perMinute int, exemptsPrivate bool) {
	const byDefault = 30 // a school class can sign up together
	if c.SignUpsPerMinute == AutoSignUps {
		return byDefault, true
	}
	return c.SignUpsPerMinute, false
}
