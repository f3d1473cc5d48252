package finding

// What a community needs once strangers can reach it. Without a public URL, these are only advice.
const (
	NoHTTPS            Code = "no_https"
	NoEmail            Code = "no_email"
	NoBackups          Code = "no_backups"
	BackupsUnencrypted Code = "backups_unencrypted"
	NoSignUpLimit      Code = "no_sign_up_limit"
	NoFFmpeg           Code = "no_ffmpeg"
	ProxyUntrusted     Code = "proxy_untrusted"
	PublicURLsDiffer   Code = "public_urls_differ"
)

const (
	onEachNode = "; change every such node, and restart one at a time"
)

func publicKinds() []Kind {
	return []Kind{{
		Code: NoHTTPS, Severity: warning, Check: CheckPublicAccess, Lack: "https",
		Advice: "use an https:// URL, with --acme to get a certificate or with a TLS proxy in front of the nodes" +
			onEachNode,
	}, {
		Code: NoEmail, Severity: warning, Check: CheckPublicAccess, Lack: "email",
		Advice: setUpMail,
	}, {
		Code: NoBackups, Severity: warning, Check: CheckPublicAccess, Lack: "backups",
		Advice: "run `grapevine config set --backup-to s3://BUCKET/PREFIX --secret-file FILE`, or name a " +
			"directory on other storage",
	}, {
		Code: BackupsUnencrypted, Severity: warning, Check: CheckPublicAccess, Lack: "backup_encryption",
		Advice: "run `grapevine config unset backup-unencrypted --secret-file FILE`, or remove that flag from the " +
			"nodes, and keep a copy of the cluster secret elsewhere",
	}, {
		Code: NoSignUpLimit, Severity: warning, Check: CheckPublicAccess, Lack: "sign_up_limit",
		Advice: "run `grapevine config set --signups-per-minute 10 --secret-file FILE`, and restart one node at " +
			"a time",
	}, {
		Code: NoFFmpeg, Severity: warning, Check: CheckPublicAccess, Lack: "ffmpeg",
		Advice: "install ffmpeg, as with `apt install ffmpeg`" + onEachNode,
	}, {
		Code: ProxyUntrusted, Severity: warning, Check: CheckPublicAccess, Lack: "trusted_proxy",
		Advice: "set --trusted-proxies to the proxy's address or, without a proxy, set --acme" + onEachNode,
	}, {
		Code: PublicURLsDiffer, Severity: warning, Check: CheckPublicAccess,
		Advice: "give all nodes the same --public-url, restarting one at a time",
	}}
}
