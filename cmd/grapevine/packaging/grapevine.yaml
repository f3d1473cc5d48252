# Settings of a Grapevine node, for `grapevine node --config FILE`. The names are those of
# the flags. Flags override the environment (GRAPEVINE_NAME), which overrides this file.

# Directory for the node's data. It is created if missing.
#data: "DIR"

# What people call this node. By default the name of the machine.
#name: "NAME"

# Address of the HTTP API. It is not encrypted unless --tls-cert is set: without that, keep it
# on loopback or behind a TLS proxy.
#http: "127.0.0.1:7400"

# Second address of the API, for operators, such as 127.0.0.1:7403. What shows or changes the
# cluster is then served only there: /v1/cluster, /metrics, /debug and that page of the
# console. Set it if --http can be reached from outside. By default --http serves everything.
#admin: "HOST:PORT"

# Address for data between nodes, encrypted.
#p2p: "0.0.0.0:7401"

# Address for failure detection between nodes, TCP and UDP, encrypted.
#gossip: "0.0.0.0:7402"

# Address of the object store, for clients of S3: they name it as their endpoint, with buckets
# in the path, and sign with an access key of an account. It uses the certificate of
# --tls-cert. By default it is off.
#s3: "HOST:PORT"

# Host name or address at which the other nodes reach this one. By default the address that it
# listens on or, if that is 0.0.0.0, the machine's first private IPv4 address, else its first
# public one.
#advertise: "HOST"

# Gossip addresses of nodes of the cluster to join. Nodes that start at once with the same
# list form a new cluster. Without it, a new node starts a new cluster.
#join: ["HOST:PORT"]

# File with the cluster's secret, 64 hex digits. By default DIR/secret, which the first node
# of a cluster creates.
#secret-file: "FILE"

# Name of what fails together with this node, such as a rack or a site. Copies are spread over
# zones. Restart the node to change it.
#zone: "NAME"

# The node's share of the data: 100 is an ordinary node, 0 stores none. Restart the node to
# change it.
#weight: 100

# Make this an edge node: it serves everything by asking the others, and keeps only caches. It
# can be stopped at any time, and nobody waits for it. It needs --join.
#edge: false

# Number of nodes that keep each piece of data. The first node sets it for the whole cluster,
# for good.
#copies: 3

# The data is split into 2^B partitions. The first node sets this for the whole cluster, for
# good.
#partition-bits: 8

# Maximum number of concurrent requests; more are asked to retry later.
#max-in-flight: 2048

# Maximum number of open live streams; more are sent to other nodes.
#max-streams: 16384

# Time for which a node that is told to stop keeps serving while /readyz and DNS report it as
# not ready, so that clients can move to other nodes. Set it higher than the interval of your
# load balancer's health checks. A node that is alone stops at once.
#drain-seconds: 2

# Space on disk for copies of files that lie on other nodes, in MiB, so that what is read
# often is served from near. 0 keeps none.
#file-cache: 1024

# Maximum number of new accounts per minute from one client address; 0 means no limit. Set it
# if the API is public.
#signups-per-minute: 0

# Maximum number of posts, reposts and messages per minute by one account on this node; 0
# means no limit. Imports are not counted.
#posts-per-minute: 6000

# Greatest video or sound that is taken, in MiB. Pictures may have up to 40 MiB of it.
#max-upload-mb: 100

# Greatest picture that is taken, in million pixels. All pictures that are prepared at one
# time share about 10 MB of memory for each million.
#max-megapixels: 50

# Allow webhooks to loopback and private network addresses, and previews of pages there. By
# default only public addresses are allowed.
#webhook-allow-private: false

# Show what is behind links: when somebody reads a post with a link, the node asks that
# website for the title and the description of the page. By default it asks no website.
#link-previews: false

# Server for e-mail, such as codes for lost passwords: smtp://USER@HOST:587, which must offer
# STARTTLS unless it is local and has no USER, or smtps://USER@HOST:465. By default e-mail is
# written to the log, and whoever reads that can set passwords.
#smtp: "URL"

# File with the password of the user in --smtp.
#smtp-password-file: "FILE"

# Sender of e-mail, such as 'Our Town <hello@example.org>'.
#mail-from: "ADDRESS"

# Directory with confirm.txt, reset.txt or moderated.txt, which replace the texts of e-mail.
# Each is a Go template whose first line is the subject.
#mail-templates: "DIR"

# Where people open the console, such as https://social.example.org, for the links in e-mail.
# By default e-mail has only codes.
#public-url: "URL"

# Back up the cluster regularly, to this directory or to s3://BUCKET/PREFIX. Set it alike on
# all nodes: one of them takes each backup. The bucket's keys are read from AWS_ACCESS_KEY_ID
# and AWS_SECRET_ACCESS_KEY, or from ~/.aws/credentials. For another store than Amazon's, add
# ?endpoint=URL. By default there are no backups.
#backup-to: "DIR"

# Time between two backups, such as 24h or 30m. The first is taken at once.
#backup-every: 24h

# Number of backups to keep; 0 keeps all. Older ones are deleted after each new one. Other
# files are left alone.
#backup-keep: 7

# Leave the content of files, such as pictures, out of these backups.
#backup-without-files: false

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

# Allow the operator to cut this node off from others. For tests only.
#unsafe-faults: false
