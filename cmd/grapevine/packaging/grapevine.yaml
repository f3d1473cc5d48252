# Settings of a Grapevine node, for `grapevine node --config FILE`. The names are those of
# the flags. Flags override the environment (GRAPEVINE_NAME), which overrides this file.

# Directory for the node's data. It is created if missing. With --join-token it defaults to
# grapevine-data.
#data: "DIR"

# Name of this node. Defaults to the host name.
#name: "NAME"

# Address of the HTTP API. It is not encrypted unless --tls-cert is set: without that, keep it
# on loopback or behind a TLS proxy.
#http: "127.0.0.1:7400"

# Separate API address for operators, such as 127.0.0.1:7403. Cluster operations are then
# served only there: /v1/cluster, /metrics, /debug and the web app's cluster page. Whoever
# reaches it reads the metrics and the state of the nodes without a token, so keep it private.
# By default --http serves everything, to those who have a token.
#admin: "HOST:PORT"

# Address for data between nodes, encrypted. 0.0.0.0 means all addresses, IPv4 and IPv6.
#p2p: "0.0.0.0:7401"

# Address for failure detection between nodes, TCP and UDP, encrypted.
#gossip: "0.0.0.0:7402"

# Address of the S3-compatible object store. Clients use it as their endpoint, with path-style
# addressing and an account's access key. It uses the certificate from --acme or --tls-cert.
# Off by default.
#s3: "HOST:PORT"

# Host name or address at which other nodes reach this one. Defaults to the listen address or,
# if that is 0.0.0.0, the machine's first private IPv4 address, or else its first public one,
# or else an IPv6 address. Behind a NAT, it becomes the address that the other nodes see.
#advertise: "HOST"

# Gossip addresses of existing nodes to join. Nodes that start together with the same list
# form a new cluster. Without it, a new node starts a new cluster.
#join: ["HOST:PORT"]

# Join a cluster with a token from grapevine join-token, instead of --join and a copy of the
# secret. It is used once, and may stay in the settings afterwards.
#join-token: "TOKEN"

# File with the cluster secret, 64 hex digits. Defaults to DIR/secret, which the first node of
# a cluster creates.
#secret-file: "FILE"

# Failure domain of this node, such as a rack or a site. Copies are spread across zones.
# Restart the node to change it.
#zone: "NAME"

# The node's share of the data: 100 is the default, and 0 stores none. With auto it follows
# the size of the disk, 1 for each GiB; use that on all nodes or none. Restart the node to
# change it.
#weight: 100

# Run as an edge node, which serves all requests but stores only caches. It can be stopped at
# any time. Requires --join or --join-token.
#edge: false

# Number of nodes that store each piece of data. The first node sets it for the whole cluster;
# grapevine ring set changes it.
#copies: 3

# Number of disks that must have a write before it is confirmed: 2 or 1. With 1, a node that
# reaches no other accepts writes, which are lost with its disk. A cluster of one or two
# nodes, or with one copy, always does.
#min-copies: 2

# When another node has been down for this long, the rest make up its copies. It can still
# return. 0 means never. The shortest time of all nodes applies.
#replace-after: 1h

# The data is split into 2^B partitions. The first node sets this for the whole cluster, and
# it cannot be changed.
#partition-bits: 8

# Maximum number of concurrent requests; more are asked to retry later.
#max-in-flight: 2048

# Maximum number of open live streams; more are sent to other nodes.
#max-streams: 16384

# How long a stopping node keeps serving while /readyz and DNS report it as not ready, so that
# clients can move to other nodes. Set it higher than your load balancer's health check
# interval. A node without peers stops immediately.
#drain-seconds: 2

# Do not finalize an upgrade until grapevine upgrade finalize is run. Until then any node can
# go back to the previous release, and new features stay off.
#hold-upgrade: false

# Memory for all caches together, in MiB. A busy node with full caches takes about twice as
# much, plus 200 MiB. 0 means a quarter of the memory that the machine, container or service
# allows.
#cache-mb: 0

# Disk space for caching files that are stored on other nodes, in MiB. 0 disables the cache.
#file-cache: 1024

# Maximum number of new accounts per minute from one client address; 0 means no limit. With
# auto it is 30 for addresses on the internet, and there is none for loopback and private
# ones.
#signups-per-minute: auto

# Maximum number of posts, reposts and messages per minute by one account on this node; 0
# means no limit. Imported posts are not counted; imported scheduled posts have a limit of the
# same size.
#posts-per-minute: 6000

# Maximum size of a video or audio upload, in MiB. Images are also limited to 40 MiB.
#max-upload-mb: 100

# Disk space for this node's share of the cache of other servers' media, in MiB.
#remote-media-mb: 1024

# Maximum size of an image, in megapixels. Concurrent image processing shares about 10 MB of
# memory per megapixel of this limit.
#max-megapixels: 50

# Allow webhooks, push messages, link previews and federation to reach loopback and private
# network addresses. By default only public addresses are allowed.
#webhook-allow-private: false

# Enable link previews: the cluster fetches the title, description and image of the page that
# a new post links to. Off by default.
#link-previews: false

# SMTP server for email such as password resets: smtp://USER@HOST:587, which must support
# STARTTLS unless it is local and has no USER, or smtps://USER@HOST:465. Without it no email
# is sent, and only grapevine user reset resets a password.
#smtp: "URL"

# File with the password of the user in --smtp.
#smtp-password-file: "FILE"

# Sender of email, such as 'Our Town <hello@example.org>'.
#mail-from: "ADDRESS"

# Directory with custom email templates: confirm.txt, reset.txt, moderated.txt, security.txt
# or staff.txt. Each is a Go template whose first line is the subject.
#mail-templates: "DIR"

# Public URL of the cluster, such as https://social.example.org, used for links in email and
# in the Mastodon API. Without it, emails contain only codes.
#public-url: "URL"

# Back up the cluster on a schedule, to this directory or to s3://BUCKET/PREFIX. One of the
# nodes takes each backup. Only the cluster secret opens them, so keep a copy of it elsewhere.
# Bucket credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or from
# ~/.aws/credentials. For providers other than Amazon, add ?endpoint=URL. Off by default.
#backup-to: "DIR"

# Time between backups, such as 24h or 30m. The first is taken immediately.
#backup-every: 24h

# Number of backups to keep; 0 keeps all. Older ones are deleted after each new one, with the
# blocks that only they used. Other files are left alone.
#backup-keep: 7

# Exclude the contents of media and other files from scheduled backups.
#backup-without-files: false

# Encrypt scheduled backups to these age public keys (age1…), instead of with the cluster
# secret. Restoring needs one of the private keys; the nodes do not.
#backup-recipients: ["KEY"]

# Do not encrypt scheduled backups. Anyone who can read them can then read direct messages.
#backup-unencrypted: false

# Serve HTTPS at --public-url, on ports 443 and 80, with a certificate that the cluster gets
# and renews by itself. Set it on all nodes. Using it accepts the terms of service of the
# certificate authority.
#acme: false

# ACME directory of the certificate authority for --acme; the default is Let's Encrypt. For a
# private authority, name its root certificate in the environment variable SSL_CERT_FILE.
#acme-directory: "https://acme-v02.api.letsencrypt.org/directory"

# Email address at which the certificate authority may contact you. Optional.
#acme-email: "USER@HOST"

# Address at which --acme serves HTTPS, without metrics and cluster operations. Defaults to
# all interfaces and the port of --public-url, usually 443.
#public-https: "HOST:PORT"

# Address at which --acme answers the authority's challenges, /healthz and /readyz, and
# redirects everything else to --public-url.
#public-http: ":80"

# PEM file with the certificate of the API and its chain. The API is then served over HTTPS
# only. A renewed file is loaded without a restart.
#tls-cert: "FILE"

# PEM file with the private key for --tls-cert.
#tls-key: "FILE"

# Networks of proxies whose Forwarded and X-Forwarded-For headers are trusted for the client's
# address. By default none are.
#trusted-proxies: ["CIDR"]

# Address for DNS queries, UDP and TCP. --dns-name then resolves to the addresses of the
# healthy nodes, nearest first. Nodes with a host name in --advertise are left out. By default
# DNS is off.
#dns: "HOST:PORT"

# Name that --dns answers for.
#dns-name: "grapevine."

# URL of an OpenTelemetry collector to send traces to, as OTLP over HTTP, such as
# http://127.0.0.1:4318. By default tracing is off.
#otlp-endpoint: "URL"

# Lowest level to log: debug, info, warn or error. Requests are logged at debug, and at info
# if they take a second or more.
#log-level: "info"

# Log format: text or json.
#log-format: "text"

# Allow the operator to cut or slow down links to other nodes. For tests only.
#unsafe-faults: false

# Without --smtp, write email to the log. Anyone who can read the log can then take over
# accounts. For tests only.
#unsafe-log-mail: false
