module grapevine

go 1.27.0

// Some npm packages contain Go files.
ignore (
	./docs/example/node_modules
	./node/front/console/web/node_modules
)

require (
	aidanwoods.dev/go-paseto v1.6.0 // session tokens that any node verifies
	filippo.io/age v1.4.0 // encryption of backups
	filippo.io/keygen v1.0.0 // RSA keys that every node derives alike, for ActivityPub
	github.com/KimMachineGun/automemlimit v1.0.2 // sets Go's memory limit from the container or systemd service
	github.com/RoaringBitmap/roaring/v2 v2.37.0 // the documents that were removed from a file of the search index
	github.com/alecthomas/kong v1.17.0 // command-line parsing, help and environment variables
	github.com/anishathalye/porcupine v1.3.1 // tests: checks histories of transactions for linearizability
	github.com/aws/aws-sdk-go-v2/service/s3 v1.119.10 // the S3 types in versitygw's interfaces
	github.com/bbrks/go-blurhash v1.2.0 // placeholders shown while an image loads
	github.com/blevesearch/snowballstem v0.9.0 // stemming for search
	github.com/chromedp/cdproto v0.162.11 // tests: the types of Chromium's DevTools protocol
	github.com/chromedp/chromedp v0.25.3 // tests: drives Chromium
	github.com/clipperhouse/uax29/v3 v3.0.0 // counts characters as readers see them
	github.com/coder/websocket v1.8.17 // WebSocket streams
	github.com/coreos/go-oidc/v3 v3.22.0 // single sign-on: discovery, and checking ID tokens
	github.com/danielgtaylor/huma/v2 v2.42.0 // validation and the OpenAPI document, from one declaration
	github.com/dgraph-io/badger/v4 v4.9.6 // the disk engine
	github.com/dgraph-io/ristretto/v2 v2.4.2 // the memory-mapped files that Badger opens tables from
	github.com/dunglas/httpsfv v1.1.2 // parses the headers of HTTP message signatures (RFC 9421)
	github.com/forPelevin/gomoji v1.4.1 // the list of Unicode emoji, for reactions
	github.com/fxamacker/cbor/v2 v2.10.0 // deterministic encoding of records and rare messages
	github.com/gabriel-vasile/mimetype v1.4.17 // detects the type of an upload from its content
	github.com/gen2brain/avif v0.4.4 // decodes AVIF without cgo
	github.com/gen2brain/heic v0.4.5 // decodes HEIC without cgo; embeds libheif and libde265, which are under the LGPL
	github.com/go-webauthn/webauthn v0.19.0 // passkeys and security keys
	github.com/gofiber/fiber/v3 v3.7.0 // the HTTP framework that versitygw requires
	github.com/golang-jwt/jwt/v5 v5.5.0 // VAPID signatures for Web Push
	github.com/hashicorp/go-msgpack/v2 v2.1.5 // decodes memberlist's messages, to reject harmful ones
	github.com/hashicorp/memberlist v0.7.0 // membership and failure detection (SWIM)
	github.com/jackc/pgx/v5 v5.14.1 // PostgreSQL client, for SQL replicas and takeovers
	github.com/jedib0t/go-pretty/v6 v6.10.0 // tables in the terminal
	github.com/klauspost/compress v1.21.1 // compression of backups and responses
	github.com/kovidgoyal/imaging v1.12.0 // ICC colour profiles, and JPEG with unusual chroma subsampling
	github.com/leonelquinteros/gotext v1.8.0 // reads gettext catalogues and their plural rules
	github.com/letsencrypt/pebble/v2 v2.10.3 // tests: an ACME certificate authority
	github.com/libp2p/go-libp2p v0.55.0 // authenticated streams between peers
	github.com/libp2p/go-libp2p-pubsub v0.20.0 // gossips write batches to owners
	github.com/lucasb-eyer/go-colorful v1.5.0 // shades of a community's accent colour
	github.com/maypok86/otter/v2 v2.4.0 // bounded caches
	github.com/microcosm-cc/bluemonday v1.0.27 // sanitizes the HTML of other servers
	github.com/miekg/dns v1.1.76 // the DNS server
	github.com/mileusna/useragent v1.3.5 // device names from User-Agent, for the list of logins
	github.com/minio/minio-go/v7 v7.4.1 // S3 client for backups
	github.com/multiformats/go-multiaddr v0.16.1 // libp2p's address format
	github.com/multiformats/go-multistream v0.6.1 // libp2p's error for an unsupported protocol
	github.com/netresearch/go-cron v0.19.0 // the times that cron expressions name
	github.com/oklog/ulid/v2 v2.1.2 // IDs that sort by time
	github.com/parquet-go/parquet-go v0.34.3 // Parquet exports
	github.com/pbnjay/memory v0.0.0-20210728143218-7b4eea64cf58 // the machine's memory, which sizes the caches
	github.com/piprate/json-gold v0.9.1 // canonical JSON-LD, for the signatures that relays need
	github.com/pquerna/otp v1.5.0 // TOTP codes and their QR codes
	github.com/prometheus/client_golang v1.25.0 // metrics
	github.com/prometheus/client_model v0.6.3 // reads the node's own metrics
	github.com/prometheus/procfs v0.23.0 // process statistics from /proc
	github.com/rclone/gofakes3 v0.0.12 // tests: an in-process S3 server
	github.com/rogpeppe/go-internal v1.16.0 // tests: CLI scripts (testscript)
	github.com/santhosh-tekuri/jsonschema/v6 v6.0.3 // tests: validates responses against Mastodon's API schema
	github.com/schollz/progressbar/v3 v3.19.1 // progress bars of a takeover and in the testnet
	github.com/tetratelabs/wazero v1.12.0 // runs simulations deterministically, in WebAssembly
	github.com/tidwall/btree/v2 v2.0.0 // ordered maps for the memory engine and the write buffers
	github.com/tink-crypto/tink-go/v2 v2.9.0 // AES-SIV encryption of cursors
	github.com/valyala/fasthttp v1.81.0 // fiber's request types; fast response parsing in the benchmark
	github.com/versity/versitygw v1.12.0 // the S3 protocol: signatures, policies, responses
	github.com/wneessen/go-mail v0.8.2 // email encoding and SMTP
	github.com/yuin/goldmark/v2 v2.2.1 // posts in Markdown that a takeover finds
	github.com/zeebo/xxh3 v1.2.1 // fast hashes for placement, digests and message IDs
	go.uber.org/goleak v1.3.0 // tests: detects leaked goroutines
	go.yaml.in/yaml/v4 v4.0.0 // the config file, with line numbers in errors, and Mastodon's settings
	go4.org/netipx v0.0.0-20260823151212-3075585bcbeb // turns a range of IP addresses into networks
	golang.org/x/crypto v0.62.0 // argon2id, bcrypt for imported passwords, and the ACME client
	golang.org/x/image v0.49.0 // WebP and thumbnails
	golang.org/x/net v0.65.0 // HTML parsing and charsets for link previews, IDNA, header validation, connection limits
	golang.org/x/oauth2 v0.38.0 // single sign-on: the authorization code flow
	golang.org/x/sync v0.25.0 // bounded groups and weighted semaphores
	golang.org/x/sys v0.51.0 // free disk space; namespaces for the torture test
	golang.org/x/term v0.49.0 // detects a terminal
	golang.org/x/text v0.45.0 // Unicode normalization of searches, names, hashtags and passwords; language tags and numbers by locale
	golang.org/x/time v0.16.0 // rate limits
	google.golang.org/protobuf v1.36.12 // validates Badger's manifest before Badger opens it
	modernc.org/sqlite v1.64.0 // SQLite replicas, without cgo
	mvdan.cc/xurls/v2 v2.7.0 // finds URLs in text
	pgregory.net/rapid v1.3.0 // property tests
)

require (
	aidanwoods.dev/go-result v0.3.1 // indirect
	filippo.io/bigmod v0.1.1-0.20260103110540-f8a47775ebe5 // indirect
	filippo.io/hpke v0.4.0 // indirect
	github.com/Azure/azure-sdk-for-go/sdk/azcore v1.24.0 // indirect
	github.com/Azure/azure-sdk-for-go/sdk/azidentity v1.15.0 // indirect
	github.com/Azure/azure-sdk-for-go/sdk/internal v1.13.0 // indirect
	github.com/Azure/azure-sdk-for-go/sdk/storage/azblob v1.8.3 // indirect
	github.com/Azure/azure-sdk-for-go/sdk/storage/internal v0.1.0 // indirect
	github.com/Azure/go-ntlmssp v0.1.1 // indirect
	github.com/AzureAD/microsoft-authentication-library-for-go v1.10.1 // indirect
	github.com/DataDog/datadog-go/v5 v5.9.1 // indirect
	github.com/Microsoft/go-winio v0.6.4 // indirect
	github.com/andybalholm/brotli v1.3.0 // indirect
	github.com/apache/arrow-go/v18 v18.9.0 // indirect
	github.com/aws/aws-sdk-go-v2 v1.52.2 // indirect
	github.com/aws/aws-sdk-go-v2/aws/protocol/eventstream v1.8.7 // indirect
	github.com/aws/aws-sdk-go-v2/config v1.33.23 // indirect
	github.com/aws/aws-sdk-go-v2/credentials v1.21.5 // indirect
	github.com/aws/aws-sdk-go-v2/feature/ec2/imds v1.20.11 // indirect
	github.com/aws/aws-sdk-go-v2/feature/s3/transfermanager v0.5.14 // indirect
	github.com/aws/aws-sdk-go-v2/internal/configsources v1.5.27 // indirect
	github.com/aws/aws-sdk-go-v2/internal/endpoints/v2 v2.8.27 // indirect
	github.com/aws/aws-sdk-go-v2/internal/v4a v1.5.27 // indirect
	github.com/aws/aws-sdk-go-v2/service/internal/accept-encoding v1.13.37 // indirect
	github.com/aws/aws-sdk-go-v2/service/internal/checksum v1.11.28 // indirect
	github.com/aws/aws-sdk-go-v2/service/internal/presigned-url v1.14.27 // indirect
	github.com/aws/aws-sdk-go-v2/service/internal/s3shared v1.21.9 // indirect
	github.com/aws/aws-sdk-go-v2/service/signin v1.14.2 // indirect
	github.com/aws/aws-sdk-go-v2/service/sso v1.39.7 // indirect
	github.com/aws/aws-sdk-go-v2/service/ssooidc v1.44.7 // indirect
	github.com/aws/aws-sdk-go-v2/service/sts v1.53.2 // indirect
	github.com/aws/smithy-go v1.35.1 // indirect
	github.com/aymerick/douceur v0.2.0 // indirect
	github.com/benbjohnson/clock v1.3.5 // indirect
	github.com/beorn7/perks v1.0.1 // indirect
	github.com/bits-and-blooms/bitset v1.24.4 // indirect
	github.com/boombuler/barcode v1.0.1-0.20190219062509-6c824513bacc // indirect
	github.com/cayleygraph/quad v1.3.0 // indirect
	github.com/cespare/xxhash/v2 v2.3.0 // indirect
	github.com/clipperhouse/uax29/v2 v2.7.1 // indirect
	github.com/davecgh/go-spew v1.1.2-0.20180830191138-d8f796af33cc // indirect
	github.com/davidlazar/go-crypto v0.0.0-20200604182044-b73af7476f6c // indirect
	github.com/decred/dcrd/dcrec/secp256k1/v4 v4.4.1 // indirect
	github.com/dustin/go-humanize v1.1.0 // indirect
	github.com/ebitengine/purego v0.8.3 // indirect
	github.com/filecoin-project/go-clock v0.1.0 // indirect
	github.com/go-asn1-ber/asn1-ber v1.5.8 // indirect
	github.com/go-jose/go-jose/v4 v4.1.8 // indirect
	github.com/go-json-experiment/json v0.0.0-20260213210345-44df1a37e875 // indirect
	github.com/go-ldap/ldap/v3 v3.4.15 // indirect
	github.com/go-logr/logr v1.4.4 // indirect
	github.com/go-logr/stdr v1.2.2 // indirect
	github.com/go-viper/mapstructure/v2 v2.6.0 // indirect
	github.com/go-webauthn/x v0.5.0 // indirect
	github.com/goccy/go-json v0.12.0 // indirect
	github.com/gofiber/schema v1.10.2 // indirect
	github.com/gofiber/utils/v2 v2.6.5 // indirect
	github.com/google/btree v1.1.3 // indirect
	github.com/google/flatbuffers v25.12.19+incompatible // indirect
	github.com/google/go-tpm v0.9.8 // indirect
	github.com/google/uuid v1.6.0 // indirect
	github.com/gorilla/css v1.0.1 // indirect
	github.com/hashicorp/errwrap v1.1.0 // indirect
	github.com/hashicorp/go-cleanhttp v0.5.2 // indirect
	github.com/hashicorp/go-immutable-radix v1.3.1 // indirect
	github.com/hashicorp/go-metrics v0.7.0 // indirect
	github.com/hashicorp/go-multierror v1.1.1 // indirect
	github.com/hashicorp/go-retryablehttp v0.7.8 // indirect
	github.com/hashicorp/go-rootcerts v1.1.0 // indirect
	github.com/hashicorp/go-secure-stdlib/strutil v0.1.2 // indirect
	github.com/hashicorp/go-sockaddr v1.0.7 // indirect
	github.com/hashicorp/golang-lru v1.0.2 // indirect
	github.com/hashicorp/golang-lru/v2 v2.0.7 // indirect
	github.com/hashicorp/vault-client-go v0.4.3 // indirect
	github.com/huin/goupnp v1.3.1 // indirect
	github.com/ipfs/go-cid v0.6.2 // indirect
	github.com/jackc/pgpassfile v1.0.0 // indirect
	github.com/jackc/pgservicefile v0.0.0-20240606120523-5a60cdf6a761 // indirect
	github.com/jackpal/go-nat-pmp v1.1.0 // indirect
	github.com/jbenet/go-temp-err-catcher v0.1.0 // indirect
	github.com/klauspost/cpuid/v2 v2.4.2 // indirect
	github.com/klauspost/crc32 v1.3.0 // indirect
	github.com/koron/go-ssdp v0.9.2 // indirect
	github.com/kovidgoyal/go-parallel v1.1.1 // indirect
	github.com/kylelemons/godebug v1.1.0 // indirect
	github.com/letsencrypt/challtestsrv v1.4.2 // indirect
	github.com/libp2p/go-buffer-pool v0.1.0 // indirect
	github.com/libp2p/go-flow-metrics v0.3.0 // indirect
	github.com/libp2p/go-libp2p-asn-util v0.4.1 // indirect
	github.com/libp2p/go-msgio v0.3.0 // indirect
	github.com/libp2p/go-netroute v0.4.0 // indirect
	github.com/libp2p/go-reuseport v0.4.0 // indirect
	github.com/libp2p/go-yamux/v5 v5.1.0 // indirect
	github.com/marten-seemann/tcp v0.0.0-20210406111302-dfbc87cc63fd // indirect
	github.com/mattn/go-colorable v0.1.16 // indirect
	github.com/mattn/go-isatty v0.0.24 // indirect
	github.com/mattn/go-runewidth v0.0.31 // indirect
	github.com/mikioh/tcpinfo v0.0.0-20190314235526-30a79bb1804b // indirect
	github.com/mikioh/tcpopt v0.0.0-20190314235656-172688c1accc // indirect
	github.com/minio/crc64nvme v1.1.1 // indirect
	github.com/minio/md5-simd v1.1.2 // indirect
	github.com/minio/sha256-simd v1.0.1 // indirect
	github.com/minio/xxml v0.0.3 // indirect
	github.com/mitchellh/colorstring v0.0.0-20190213212951-d06e56a500db // indirect
	github.com/mitchellh/go-homedir v1.1.0 // indirect
	github.com/molecule-man/go-brrr v1.3.1 // indirect
	github.com/mr-tron/base58 v1.3.0 // indirect
	github.com/mschoch/smat v0.2.0 // indirect
	github.com/multiformats/go-base32 v0.1.0 // indirect
	github.com/multiformats/go-base36 v0.2.0 // indirect
	github.com/multiformats/go-multiaddr-dns v0.6.0 // indirect
	github.com/multiformats/go-multiaddr-fmt v0.1.0 // indirect
	github.com/multiformats/go-multibase v0.3.0 // indirect
	github.com/multiformats/go-multicodec v0.10.0 // indirect
	github.com/multiformats/go-multihash v0.2.3 // indirect
	github.com/multiformats/go-varint v0.1.0 // indirect
	github.com/munnerz/goautoneg v0.0.0-20191010083416-a7dc8b61c822 // indirect
	github.com/nats-io/nats.go v1.56.0 // indirect
	github.com/nats-io/nkeys v0.4.17 // indirect
	github.com/nats-io/nuid v1.0.1 // indirect
	github.com/ncruces/go-strftime v1.1.0 // indirect
	github.com/pandatix/go-abnf v0.5.5 // indirect
	github.com/parquet-go/bitpack v1.1.1 // indirect
	github.com/parquet-go/jsonlite v1.5.7 // indirect
	github.com/philhofer/fwd v1.2.1 // indirect
	github.com/pierrec/lz4/v4 v4.1.35 // indirect
	github.com/pkg/browser v0.0.0-20240102092130-5ac0b6a4141c // indirect
	github.com/pkg/xattr v0.4.12 // indirect
	github.com/pquerna/cachecontrol v0.2.0 // indirect
	github.com/prometheus/common v0.74.0 // indirect
	github.com/rabbitmq/amqp091-go v1.17.0 // indirect
	github.com/remyoudompheng/bigfft v0.0.0-20230129092748-24d4a6f8daec // indirect
	github.com/rivo/uniseg v0.4.7 // indirect
	github.com/rs/xid v1.6.0 // indirect
	github.com/ryanuber/go-glob v1.0.0 // indirect
	github.com/ryszard/goskiplist v0.0.0-20150312221310-2dfbae5fcf46 // indirect
	github.com/sean-/seed v0.0.0-20170313163322-e2103e2c3529 // indirect
	github.com/segmentio/kafka-go v0.4.51 // indirect
	github.com/shabbyrobe/gocovmerge v0.0.0-20230507112040-c3350d9342df // indirect
	github.com/smira/go-statsd v1.3.4 // indirect
	github.com/spaolacci/murmur3 v1.1.0 // indirect
	github.com/tinylib/msgp v1.6.5 // indirect
	github.com/twpayne/go-geom v1.6.1 // indirect
	github.com/valyala/bytebufferpool v1.0.0 // indirect
	github.com/x448/float16 v0.8.4 // indirect
	go.opentelemetry.io/auto/sdk v1.2.1 // indirect
	go.opentelemetry.io/otel v1.47.0 // indirect
	go.opentelemetry.io/otel/log v1.47.0 // indirect
	go.opentelemetry.io/otel/metric v1.47.0 // indirect
	go.opentelemetry.io/otel/trace v1.47.0 // indirect
	go.yaml.in/yaml/v3 v3.0.6 // indirect
	golang.org/x/exp v0.0.0-20261211212107-2c960c75c82f // indirect
	golang.org/x/tools v0.54.0 // indirect
	gopkg.in/ini.v1 v1.67.3 // indirect
	lukechampine.com/blake3 v1.4.1 // indirect
	modernc.org/libc v1.80.1 // indirect
	modernc.org/mathutil v1.7.1 // indirect
	modernc.org/memory v1.12.1 // indirect
)
