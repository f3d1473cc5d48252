# A static Grapevine node that runs as nobody. From the root of the repository:
#
#   docker build -f cmd/grapevine/packaging/Dockerfile -t grapevine .
#
# Data is in /data. The API listens on all addresses of the container, in clear text
# unless --tls-cert is given: publish it on loopback or behind a TLS proxy then. With
# --tls-cert the health check needs the variables of --node (https://NAME:7400) and --ca.
#
# With --acme, publish ports 80 and 443 instead (-p 80:80 -p 443:443). Docker lets any user bind
# them in a container; elsewhere, set the sysctl net.ipv4.ip_unprivileged_port_start=0 for it.
FROM golang:1.27 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -tags nodynamic -ldflags '-s -w' -o /out/grapevine ./cmd/grapevine \
    && go run ./.ci/notices /out/grapevine >/out/THIRD-PARTY-NOTICES.txt \
    && mkdir -m 700 /out/data \
    && mkdir -p /out/root && mkdir -m 1777 /out/root/tmp

FROM scratch
COPY --from=build /out/grapevine /grapevine
COPY --from=build /out/THIRD-PARTY-NOTICES.txt /usr/share/doc/grapevine/
COPY --from=build --chown=65532:65532 /out/data /data
# /tmp, for `restore -` and large partitions of a backup. COPY keeps the mode of a subdirectory.
COPY --from=build /out/root/ /
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build /usr/share/doc/ca-certificates/copyright /usr/share/doc/ca-certificates/
USER 65532:65532
ENV GRAPEVINE_DATA=/data GRAPEVINE_HTTP=0.0.0.0:7400
VOLUME /data
EXPOSE 80/tcp 443/tcp 7400/tcp 7401/tcp 7402/tcp 7402/udp
HEALTHCHECK --interval=10s --timeout=3s --start-period=30s CMD ["/grapevine", "peers"]
ENTRYPOINT ["/grapevine"]
CMD ["node"]
