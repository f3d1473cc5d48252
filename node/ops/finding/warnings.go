package finding

// Early signs of trouble.
const (
	DiskLow               Code = "disk_low"
	DiskSlow              Code = "disk_slow"
	ClockSkew             Code = "clock_skew"
	LinkBlocked           Code = "link_blocked"
	LinkSlow              Code = "link_slow"
	BuildsDiffer          Code = "builds_differ"
	ZoneMissing           Code = "zone_missing"
	TooFewZones           Code = "too_few_zones"
	LoopbackAdvertised    Code = "loopback_advertised"
	OneCopy               Code = "one_copy"
	OneCopyConfirms       Code = "one_copy_confirms"
	SettingsDiffer        Code = "settings_differ"
	FederationUnreachable Code = "federation_unreachable"
	FederationBlocked     Code = "federation_blocked"
	ProxyRewritesHost     Code = "proxy_rewrites_host"
	ProxyChangesRequests  Code = "proxy_changes_requests"
	ClusterClockWrong     Code = "cluster_clock_wrong"
	WorkOnHold            Code = "work_on_hold"
	FanoutBacklog         Code = "fanout_backlog"
	SearchBacklog         Code = "search_backlog"
	ReplicationBacklog    Code = "replication_backlog"
	LogUnconfirmed        Code = "log_unconfirmed"
)

func warningKinds() []Kind {
	return []Kind{{
		Code: DiskLow, Severity: warning, Check: CheckDiskSpace, Lack: "disk_space",
		Advice: diskAdvice,
	}, {
		Code: DiskSlow, Severity: warning, Check: CheckDiskSpeed,
		Advice: "every write waits for a sync: put --data on a local SSD, and check for other programs using " +
			"that disk with `iostat -x 1`",
	}, {
		Code: ClockSkew, Severity: warning, Check: CheckClocks,
		Advice: "synchronize the clock with `timedatectl set-ntp true` or chrony; check it with " +
			"`chronyc tracking`",
	}, {
		Code: LinkBlocked, Severity: warning, Check: CheckLinks,
		Advice: "allow TCP from SOURCE to the --p2p address of TARGET, and check that --advertise of TARGET is a " +
			"host that SOURCE can reach",
	}, {
		Code: LinkSlow, Severity: warning, Check: CheckLinks,
		Advice: "writes wait for it: place the nodes closer together, or check what is loading the link; " +
			"`grapevine rtt --watch --secret-file FILE` shows all links",
	}, {
		Code: BuildsDiffer, Severity: warning, Check: CheckVersions,
		Advice: "finish the upgrade: restart one node at a time with the same build, waiting for " +
			"`grapevine status` to say that the next is safe",
	}, {
		Code: ZoneMissing, Severity: warning, Check: CheckConfiguration,
		Advice: "start it with --zone NAME, or remove the zones from all nodes",
	}, {
		Code: TooFewZones, Severity: warning, Check: CheckConfiguration,
		Advice: "spread the nodes over as many zones as there are copies",
	}, {
		Code: LoopbackAdvertised, Severity: warning, Check: CheckConfiguration,
		Advice: "start it with --advertise HOST, an address that the others can reach, and without a loopback " +
			"address in --p2p and --gossip",
	}, {
		Code: OneCopy, Severity: warning, Check: CheckConfiguration,
		Advice: "keep more with `grapevine ring set --copies 3 --secret-file FILE`",
	}, {
		Code: OneCopyConfirms, Severity: warning, Check: CheckConfiguration,
		Advice: "run `grapevine config unset min-copies --secret-file FILE`, and start no node with --min-copies 1",
	}, {
		Code: SettingsDiffer, Severity: warning, Check: CheckSettings,
		Advice: "set it on all nodes or none, restarting one at a time; `grapevine config print` with a node's " +
			"flags shows where each setting comes from",
	}, {
		Code: FederationUnreachable, Severity: warning, Check: CheckFederation,
		Advice: "check its DNS record, the firewall and the certificate; for a private authority, add --ca FILE",
	}, {
		Code: FederationBlocked, Severity: warning, Check: CheckFederation,
		Advice: "have the proxy or CDN in front of the nodes pass /.well-known/ and /ap/ on, without a log-in, a " +
			"challenge or a redirect",
	}, {
		Code: ProxyRewritesHost, Severity: warning, Check: CheckFederation,
		Advice: "have the proxy pass Host on; in nginx, add proxy_set_header Host $http_host",
	}, {
		Code: ProxyChangesRequests, Severity: warning, Check: CheckFederation,
		Advice: "have the proxy pass on the body and the headers Signature, Digest, Date and Content-Type " +
			"unchanged",
	}, {
		Code: ClusterClockWrong, Severity: warning, Check: CheckFederation,
		Advice: "synchronize the clocks of all nodes by NTP, for instance with timedatectl set-ntp true; " +
			"a comparison with other servers changes only after the next deliveries to them",
	}, {
		Code: WorkOnHold, Severity: warning, Check: CheckOverdueWork,
		Advice: "see it with `grapevine overdue --secret-file FILE`, then run " +
			"`grapevine overdue release --secret-file FILE` or `grapevine overdue drop --secret-file FILE`",
	}, {
		Code: FanoutBacklog, Severity: warning, Check: CheckBacklogs,
		Advice: "use `grapevine top` to find the heavy writers and check whether CPU or disk is saturated; " +
			"adding a node spreads the load",
	}, {
		Code: SearchBacklog, Severity: warning, Check: CheckBacklogs,
		Advice: "it catches up when the write load drops (see `grapevine top`); if it does not, check the node's " +
			"log",
	}, {
		Code: ReplicationBacklog, Severity: warning, Check: CheckBacklogs,
		Advice: "an owner is slow or hard to reach: see `grapevine rtt --secret-file FILE`, and the disks above",
	}, {
		Code: LogUnconfirmed, Severity: warning, Check: CheckStability,
		Advice: "it is not confirming its writes: check its log, and check the link to it with " +
			"`grapevine rtt --secret-file FILE`",
	}}
}
