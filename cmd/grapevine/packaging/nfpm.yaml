# The .deb and .rpm packages, which .ci/release builds. An installed node does not start by
# itself: whether it begins a cluster or joins one is for its operator to say. An upgrade does
# not restart it either, since nodes are restarted one after another.
name: grapevine
version: ${VERSION}
arch: ${ARCH}
section: net
maintainer: The Grapevine project <packages@grapevine.invalid>
description: |
  social backend that runs as a peer-to-peer cluster
  Accounts, follows, posts, timelines, notifications and search over an HTTP
  API, served by every node, without a master or a database server.
recommends: [ca-certificates] # for webhooks and link previews
suggests: [ffmpeg] # for the previews and conversions of videos and GIFs
contents:
  - {src: "${BUILD}/grapevine", dst: /usr/bin/grapevine, expand: true}
  - {src: "${BUILD}/THIRD-PARTY-NOTICES.txt", dst: /usr/share/doc/grapevine/THIRD-PARTY-NOTICES.txt, expand: true}
  - {src: cmd/grapevine/packaging/grapevine.yaml, dst: /etc/grapevine/grapevine.yaml, type: config|noreplace}
  - {src: cmd/grapevine/packaging/grapevine.service, dst: /usr/lib/systemd/system/grapevine.service}
  - {src: cmd/grapevine/packaging/alerts.yaml, dst: /usr/share/doc/grapevine/alerts.yaml}
  - {src: cmd/grapevine/packaging/dashboard.json, dst: /usr/share/doc/grapevine/dashboard.json}
  - {src: cmd/grapevine/packaging/nginx.conf, dst: /usr/share/doc/grapevine/nginx.conf}
  - {src: cmd/grapevine/packaging/haproxy.cfg, dst: /usr/share/doc/grapevine/haproxy.cfg}
  - {src: cmd/grapevine/packaging/Caddyfile, dst: /usr/share/doc/grapevine/Caddyfile}
  - {src: README.md, dst: /usr/share/doc/grapevine/README.md}
  - {src: CHANGELOG.md, dst: /usr/share/doc/grapevine/CHANGELOG.md}
  - {src: CONTRIBUTING.md, dst: /usr/share/doc/grapevine/CONTRIBUTING.md}
  - {src: docs, dst: /usr/share/doc/grapevine/docs, type: tree}
  - {src: dist/completion/bash, dst: /usr/share/bash-completion/completions/grapevine}
  - {src: dist/completion/zsh, dst: /usr/share/zsh/vendor-completions/_grapevine, packager: deb}
  - {src: dist/completion/zsh, dst: /usr/share/zsh/site-functions/_grapevine, packager: rpm}
  - {src: dist/completion/fish, dst: /usr/share/fish/vendor_completions.d/grapevine.fish}
scripts:
  postinstall: cmd/grapevine/packaging/installed.sh
  preremove: cmd/grapevine/packaging/remove.sh
  postremove: cmd/grapevine/packaging/removed.sh
