package finding

// Periodic tasks, outside services, and features that lack a setting.
const (
	TaskFailing           Code = "task_failing"
	TaskOverdue           Code = "task_overdue"
	MailFailing           Code = "mail_failing"
	ProviderFailing       Code = "provider_failing"
	PushFailing           Code = "push_failing"
	ConverterFailing      Code = "converter_failing"
	BackupFailing         Code = "backup_failing"
	CertificateMissing    Code = "certificate_missing"
	CertificateExpired    Code = "certificate_expired"
	CertificateNotRenewed Code = "certificate_not_renewed"
	CertificatePending    Code = "certificate_pending"
	CertificateExpiring   Code = "certificate_expiring"
	EmailRequired         Code = "email_required"
	ProviderLacksURL      Code = "provider_lacks_url"
	WrongDomain           Code = "wrong_domain"
	TakeoverUnfinished    Code = "takeover_unfinished"
)

const (
	askDoctor  = "run `grapevine doctor --secret-file FILE` to see why"
	renewFiles = "renew it and replace the files, which the node reloads without a restart; or use --acme " +
		"instead, which renews automatically"
	setUpMail = "run `grapevine config set --smtp smtp://USER@HOST:587 --smtp-password-file PASSWORD-FILE " +
		"--mail-from ADDRESS --secret-file FILE`"
)

func serviceKinds() []Kind {
	return []Kind{{
		Code: TaskFailing, Severity: degraded, Check: CheckStatus,
		Advice: "read its last error in `grapevine tasks --secret-file FILE`, and remove the cause; the task is " +
			"retried every minute",
	}, {
		Code: TaskOverdue, Severity: degraded, Check: CheckStatus,
		Advice: "see whether the node is overloaded with `grapevine top`; if it is not, restart it",
	}, {
		Code: MailFailing, Severity: degraded, Check: CheckStatus,
		Advice: "correct the settings with `grapevine config set --help`, or ask whoever runs the mail server; " +
			"then run `grapevine config test-email ADDRESS --secret-file FILE`",
	}, {
		Code: ProviderFailing, Severity: degraded, Check: CheckStatus,
		Advice: "check that the provider is running, and that its client has the ID and secret of " +
			"`grapevine community sso show --secret-file FILE`; to change them, see " +
			"`grapevine community sso set --help`",
	}, {
		Code: PushFailing, Severity: degraded, Check: CheckStatus,
		Advice: "check that the node can open HTTPS connections to the internet: DNS, firewall and proxy; " +
			"messages are retried automatically",
	}, {
		Code: ConverterFailing, Severity: degraded, Check: CheckStatus,
		Advice: "for videos, install ffmpeg 5.1 or later with libx264, as with `apt install ffmpeg`; " +
			"for images, check that the program's file is in place and that the node may start processes; " +
			"then restart the node",
	}, {
		Code: BackupFailing, Severity: degraded, Check: CheckStatus,
		Advice: "see `grapevine backup list --secret-file FILE`, and fix the cause that the node's log names; " +
			"the backup is retried automatically",
	}, {
		Code: CertificateMissing, Severity: failing, Check: CheckCertificates, Lack: "certificate",
		Advice: askDoctor,
	}, {
		Code: CertificateExpired, Severity: failing, Check: CheckCertificates, Lack: "certificate",
		Advice: renewFiles,
	}, {
		Code: CertificateNotRenewed, Severity: degraded, Check: CheckCertificates, Lack: "certificate",
		Advice: askDoctor,
	}, {
		Code: CertificatePending, Severity: warning, Check: CheckCertificates, Lack: "certificate",
		Advice: "wait a minute for the order; if it does not arrive, look for \"certificate\" in the logs of the " +
			"nodes",
	}, {
		Code: CertificateExpiring, Severity: warning, Check: CheckCertificates, Lack: "certificate",
		Advice: renewFiles,
	}, {
		Code: EmailRequired, Severity: degraded, Check: CheckStatus,
		Advice: setUpMail + "; or run `grapevine community set --no-require-email --secret-file FILE`, " +
			"and pass the links in the nodes' logs on to those who have signed up meanwhile",
	}, {
		Code: ProviderLacksURL, Severity: degraded, Check: CheckStatus,
		Advice: "run `grapevine config set --public-url https://DOMAIN --secret-file FILE`, and restart one node " +
			"at a time",
	}, {
		Code: WrongDomain, Severity: degraded, Check: CheckStatus,
		Advice: "restart the node with --public-url https://DOMAIN",
	}, {
		Code: TakeoverUnfinished, Severity: degraded, Check: CheckStatus,
		Advice: "let `grapevine migrate mastodon` run to its end, without --copy-only and with Mastodon stopped",
	}}
}
