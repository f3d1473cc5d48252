package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"grapevine/node/ops/finding"
	"grapevine/testnet/testenv"
)

// codesOfProblems has the code of each of allProblems, by what it says.
var codesOfProblems = map[string]finding.Code{
	" is down or cut off":                       finding.NodeDown,
	" are down or cut off":                      finding.NodeDown,
	"no reachable node has a":                   finding.PartitionsLost,
	"keeps one copy":                            finding.OneCopy,
	"--min-copies is 1":                         finding.OneCopyConfirms,
	"with only two nodes":                       finding.HalfUnreachable,
	"reaches only half":                         finding.HalfUnreachable,
	"it is probably cut off itself":             finding.CutOff,
	"node-c cannot reach each other":            finding.LinkBroken,
	"a round trip between":                      finding.LinkSlow,
	"was started with --edge":                   finding.EdgeHoldsData,
	"is alone in its cluster":                   finding.Alone,
	"has its own cluster, although --join":      finding.NotReady,
	"the rotation of the secret waits":          finding.RotationAwaitsDownNode,
	"the time at which it last ran":             finding.ClockDoubted,
	"the clocks of most other nodes":            finding.ClockWrong,
	"either may be wrong":                       finding.ClockDisputed,
	"the clock of node":                         finding.ClockSkew,
	"clock has jumped":                          finding.ClockJumped,
	"the disk is nearly full":                   finding.DiskFull,
	"partitions are catching up":                finding.CatchingUp,
	" with fewer than ":                         finding.CopiesMissing,
	"could not be copied from other nodes yet":  finding.BlocksMissing,
	"the last backup of the cluster is from":    finding.BackupFailing,
	"the cluster has no backup yet":             finding.BackupFailing,
	"has no zone":                               finding.ZoneMissing,
	"the loss of one zone":                      finding.TooFewZones,
	" and not on ":                              finding.SettingsDiffer,
	"have changed since it started":             finding.SettingsNeedRestart,
	"latest settings are not in effect":         finding.SettingsUnusable,
	"there is no SMTP server":                   finding.NoEmail,
	"there are no scheduled backups":            finding.NoBackups,
	"scheduled backups are not encrypted":       finding.BackupsUnencrypted,
	"there is no sign-up limit":                 finding.NoSignUpLimit,
	"the TLS proxy is not trusted":              finding.ProxyUntrusted,
	"is not HTTPS":                              finding.NoHTTPS,
	"links depend on the node":                  finding.PublicURLsDiffer,
	"other servers know this community as":      finding.WrongDomain,
	"the task fire_timers keeps failing":        finding.TaskFailing,
	"the task watch_search_index keeps failing": finding.TaskFailing,
	"file blocks are missing on all nodes":      finding.BlocksLost,
	"of disk space left":                        finding.DiskLow,
	"ffmpeg is not installed":                   finding.NoFFmpeg,
	"a complete copy of 8 partitions":           finding.NoStorage,
	"a complete copy of 1 partition":            finding.PartitionsUnavailable,
	"joined after it began":                     finding.RotationAwaitsNewNode,
	"cannot save the cluster's secrets":         finding.SecretsUnsaved,
	"still has the old secret":                  finding.SecretFileOutdated,
	"is overdue":                                finding.TaskOverdue,
	"push messages to several members":          finding.PushFailing,
	"the converter for HEIC":                    finding.ConverterFailing,
	"the converter for videos":                  finding.ConverterFailing,
	"the backup target keeps failing":           finding.BackupFailing,
	"must confirm an email address":             finding.EmailRequired,
}

// followedElsewhere has the findings that are not in allProblems, and the tests that create and solve them.
var followedElsewhere = map[finding.Code]string{
	finding.WorkOnHold:            "TestTheAdviceForOverdueWorkLeadsToDroppingIt",
	finding.CertificateMissing:    "TestDoctorSaysWhyThereIsNoCertificate",
	finding.CertificateNotRenewed: "TestDoctorSaysWhyThereIsNoCertificate",
	finding.CertificatePending:    "TestDoctorReportsCertificatesBeforeTheyExpire",
	finding.CertificateExpiring:   "TestDoctorReportsCertificatesBeforeTheyExpire",
	finding.CertificateExpired:    "TestDoctorReportsCertificatesBeforeTheyExpire",
	finding.ListenerMissing:       "TestATakenPortStopsNoNodeThatHasACMEFromTheCluster",
	finding.FederationUnreachable: "TestDoctorNamesWhatKeepsOtherServersOut",
	finding.FederationBlocked:     "TestDoctorNamesWhatKeepsOtherServersOut",
	finding.ProxyRewritesHost:     "TestDoctorNamesWhatKeepsOtherServersOut",
	finding.ProxyChangesRequests:  "TestDoctorNamesWhatKeepsOtherServersOut",
	finding.AddressTranslated:     "TestANodeBehindANATUsesTheAddressThatItsPeersSeeOrSaysWhatToSet",
	finding.OwnersUnreachable:     "TestANodeThatReachesNoOwnerSaysSoUntilTheNetworkIsFixed",
	finding.WritesRefused:         "TestANodeThatIsAloneSaysSoAndWritesAgainAsAdvised",
	finding.NodeTooOld:            "TestAnUpgradedClusterRefusesAnOldNodeUntilItIsUpgraded",
	finding.FoundedByMistake:      "TestANodeWithAccountsInAClusterOfItsOwnJoinsAsAdvised",
	finding.DiskSlow:              "TestSlowSyncsEndOnceNothingElseUsesTheDisk",
	finding.BuildsDiffer:          "TestDifferentBuildsEndWithTheLastRestartOfAnUpgrade",
	finding.LogUnconfirmed:        "TestALongLogForALivingNodeEndsOnceItsLinksWork",
	finding.ClusterClockWrong:     "TestAClockThatOtherServersRefuseEndsOnceItIsSet",
	finding.LoopbackAdvertised:    "TestALoopbackAddressEndsWithAnotherOneInAdvertise",
	finding.Split:                 "TestASplitEndsOnceGossipPassesBothWays",
	finding.NodeSilent:            "TestANodeThatOnlyGossipsAnswersOnceDataPassesToo",
	finding.RingMismatch:          "TestNodesAgreeOnTheRingOnceItsViewsPass",
	finding.NodeUnhealthy:         "TestANodeThatNamesNoProblemIsReportedUntilItIsWell",
	finding.ForeignNode:           "TestANodeOfAnotherClusterJoinsWithAnEmptyDisk",
	finding.OwnCluster:            "TestAQueriedNodeInItsOwnClusterJoinsItsPeersWithAnEmptyDisk",
	finding.FanoutBacklog:         "TestBacklogsEndOnceTheLoadDrops",
	finding.SearchBacklog:         "TestBacklogsEndOnceTheLoadDrops",
	finding.ReplicationBacklog:    "TestBacklogsEndOnceTheLoadDrops",
	finding.LinkBlocked:           "TestALinkWithoutDataEndsOnceTCPIsAllowed",
	finding.TakeoverUnfinished:    "TestMigrateTakesOverAGeneratedServer",
	finding.MailFailing:           "TestAMailServerThatRefusesEverythingIsReportedInEveryViewUntilItWorks",
	finding.ProviderFailing:       "TestAProviderThatRefusesTheSecretIsReportedOnEveryNodeUntilThatIsCorrected",
	finding.ProviderLacksURL:      "TestAProviderThatRefusesTheSecretIsReportedOnEveryNodeUntilThatIsCorrected",
}

func TestEveryFindingHasATestOfItsAdvice(t *testing.T) {
	t.Parallel()
	var tests strings.Builder
	for _, dir := range []string{".", "../../node", "../../node/*", "../../p2p/swim"} {
		for _, file := range testenv.Must(filepath.Glob(dir + "/*_test.go")) {
			tests.Write(testenv.Must(os.ReadFile(file)))
		}
	}
	isFollowed := map[finding.Code]bool{}
	for code, test := range followedElsewhere {
		isFollowed[code] = strings.Contains(tests.String(), "func "+test+"(")
	}
	for _, p := range allProblems() {
		isFollowed[codesOfProblems[p.says]] = true
	}
	for _, k := range finding.All() {
		if !isFollowed[k.Code] {
			t.Errorf("add a case for %s to problems_test.go", k.Code)
		}
	}
}
