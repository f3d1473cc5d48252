package finding

import "grapevine/p2p"

// What a node notices about itself.
const (
	NotReady               Code = "not_ready"
	CatchingUp             Code = "catching_up"
	OwnersUnreachable      Code = "owners_unreachable"
	Alone                  Code = "alone"
	WritesRefused          Code = "writes_refused"
	EdgeHoldsData          Code = "edge_holds_data"
	FoundedByMistake       Code = "founded_by_mistake"
	AddressTranslated      Code = "address_translated"
	NodeTooOld             Code = "node_too_old"
	DiskFull               Code = "disk_full"
	BlocksMissing          Code = "blocks_missing"
	BlocksLost             Code = "blocks_lost"
	ClockWrong             Code = "clock_wrong"
	ClockDisputed          Code = "clock_disputed"
	ClockJumped            Code = "clock_jumped"
	ClockDoubted           Code = "clock_doubted"
	RotationAwaitsNewNode  Code = "rotation_awaits_new_node"
	RotationAwaitsDownNode Code = "rotation_awaits_down_node"
	SecretsUnsaved         Code = "secrets_unsaved"
	SecretFileOutdated     Code = "secret_file_outdated"
	SettingsUnusable       Code = "settings_unusable"
	SettingsNeedRestart    Code = "settings_need_restart"
	ListenerMissing        Code = "listener_missing"
)

const (
	diskAdvice = "free space in the file system of its --data, or enlarge it. Or move data away: add a node " +
		"(`grapevine join-token --secret-file FILE`), then restart this one with a lower --weight, or " +
		"with --weight 0 to move everything"
	fixClock = "correct the system clock, and keep it synchronized, for example with chrony"
)

func nodeKinds() []Kind {
	return []Kind{{
		Code: NotReady, Severity: degraded, Check: CheckStatus,
		Advice: "wait; if this persists, check that the --join nodes are running and reachable",
	}, {
		Code: CatchingUp, Severity: degraded, Check: CheckStatus,
		Advice: "wait",
	}, {
		Code: OwnersUnreachable, Severity: degraded, Check: CheckStatus,
		Advice: "start the owners or fix the network to them; they then receive the writes automatically",
	}, {
		Code: Alone, Severity: degraded, Check: CheckStatus,
		Advice: "all others have left or were forgotten: start more nodes with --join and this one's address; to " +
			"run it alone, start it without --join",
	}, {
		Code: WritesRefused, Severity: degraded, Check: CheckStatus,
		Advice: "it accepts writes again once it reaches a second storage node. To accept them on one disk meanwhile, " +
			"run `grapevine config set --min-copies 1 --secret-file FILE` on it, and unset that afterwards",
	}, {
		Code: EdgeHoldsData, Severity: degraded, Check: CheckStatus,
		Advice: "remove it with `grapevine leave --node http://ITS-HTTP-ADDRESS --secret-file FILE`, and start " +
			"it with --edge and an empty --data; or start it without --edge",
	}, {
		Code: FoundedByMistake, Severity: failing, Check: CheckStatus,
		Advice: "start it with an empty --data and --join a node of the intended cluster; if the new cluster is " +
			"intended, run `grapevine confirm-cluster --secret-file FILE`",
	}, {
		Code: AddressTranslated, Severity: degraded, Check: CheckStatus,
		Advice: "restart it with --advertise and the address at which the other nodes see it",
	}, {
		Code: NodeTooOld, Severity: degraded, Check: CheckStatus,
		Advice: p2p.RefusedAdvice,
	}, {
		Code: DiskFull, Severity: failing, Check: CheckStatus, Lack: "disk_space",
		Advice: diskAdvice,
	}, {
		Code: BlocksMissing, Severity: degraded, Check: CheckStatus,
		Advice: "start the nodes that are down. If its disk is low, " + diskAdvice,
	}, {
		Code: BlocksLost, Severity: degraded, Check: CheckStatus,
		Advice: "bring them back with `grapevine restore --files BACKUP --secret-file FILE`, where BACKUP is one " +
			"from before the loss; if no backup has them, delete the posts or objects that use the files",
	}, {
		Code: ClockWrong, Severity: failing, Check: CheckStatus,
		Advice: fixClock + "; the node then serves again by itself",
	}, {
		Code: ClockDisputed, Severity: failing, Check: CheckStatus,
		Advice: "check both machines, and " + fixClock + "; the node then serves again by itself",
	}, {
		Code: ClockJumped, Severity: degraded, Check: CheckStatus,
		Advice: "if the new time is right, wait five minutes or restart the node; otherwise " + fixClock,
	}, {
		Code: ClockDoubted, Severity: degraded, Check: CheckStatus,
		Advice: "if the time is right, wait an hour or start another node; otherwise " + fixClock,
	}, {
		Code: RotationAwaitsNewNode, Severity: degraded, Check: CheckStatus,
		Advice: "if it is yours, run `grapevine secret rotate --secret-file FILE` again; otherwise run " +
			"`grapevine forget NODE --revoke --secret-file FILE`",
	}, {
		Code: RotationAwaitsDownNode, Severity: degraded, Check: CheckStatus,
		Advice: "start it; if it will never return, run `grapevine forget NODE --revoke --secret-file FILE`",
	}, {
		Code: SecretsUnsaved, Severity: degraded, Check: CheckStatus,
		Advice: "free space in its data directory, or fix the permissions",
	}, {
		Code: SecretFileOutdated, Severity: degraded, Check: CheckStatus,
		Advice: "put the new secret into that file; until then the node uses its own encrypted copy",
	}, {
		Code: SettingsUnusable, Severity: degraded, Check: CheckStatus,
		Advice: "read why in the node's log; see the settings with `grapevine config list --secret-file FILE`, " +
			"and set or unset these; or restart the node with values of its own",
	}, {
		Code: SettingsNeedRestart, Severity: degraded, Check: CheckStatus,
		Advice: "restart these nodes, one at a time",
	}, {
		Code: ListenerMissing, Severity: degraded, Check: CheckStatus,
		Advice: "read why in the node's log; free the port or permit its use, or change acme or public-url in " +
			"`grapevine config list --secret-file FILE`; then restart the node",
	}}
}
