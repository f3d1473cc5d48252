package grapevine_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// checks names what checks each guarantee: an invariant of the simulation, or a test. A guarantee is a bold
// beginning of a paragraph or list item in docs/guarantees.md, or a section without one.
var checks = map[string]string{
	"A confirmed write survives a crash and the loss of a disk": "acknowledged-kept confirmed-on-two",
	"The community stays up when a node fails":                  "sides-keep-serving",
	"Retrying is safe":                                         "posted-once",
	"You see your own changes at once":                         "session-monotonic",
	"Other people see them within a second":                    "caches-current",
	"Simultaneous requests lose no change and exceed no limit": "TestConcurrentRequestsLoseNoChangeAndPassNoLimit",
	"An app that polls or streams gets every new post":         "polling-misses-nothing streams-deliver",
	"What is deleted stays deleted":                            "deleted-stays-deleted",
	"After a failure, all copies become identical again":       "converged",
	"You can add and remove nodes while the cluster serves":    "acknowledged-kept copies-restored",

	"Unreachable is not deleted":          "TestALikeOutlastsASplitThatLeavesItsPostOnHintHolders",
	"Who cannot be checked cannot act":    "revoked-cannot-act",
	"A removal is remembered for 30 days": "TestAForgottenNodeBringsNoPutWhoseRemovalMayBeForgottenToo",

	"What can be lost":                                            "acknowledged-kept",
	"What returns 503":                                            "TestMastodonListsWaitOnlyForAFreshFailure",
	"Every side of a split serves lists":                          "sides-keep-serving",
	"An abandoned request never overwrites a later one":           "later-request-wins TestAnAbandonedRemovalDoesNotEndALaterBlockOrMute",
	"A name that is unreachable is mentioned later":               "streams-deliver TestANameOnTheOtherSideOfASplitIsMentionedAfterTheHeal",
	"One key, one post":                                           "posted-once",
	"You read your own writes":                                    "session-monotonic",
	"Mastodon apps read their own writes":                         "session-monotonic",
	"Concurrent requests take effect one after another":           "reads-validated TestConcurrentRequestsLoseNoChangeAndPassNoLimit",
	"Other readers":                                               "caches-current",
	"Counts are as current as lists":                              "indexes-match-rows",
	"Deletions get around failed links":                           "deletions-spread",
	"A node that was paused":                                      "TestAnOwnerThatWasPausedCatchesUpBeforeItServes",
	"Derived data":                                                "consequences-follow",
	"A home timeline":                                             "session-monotonic",
	"Polling misses nothing":                                      "polling-misses-nothing",
	"Replicas converge":                                           "converged",
	"Deleted data stays deleted":                                  "deleted-stays-deleted",
	"Tombstones do not accumulate":                                "logs-empty",
	"Order follows the cluster's time":                            "rows-equal-model TestOrderedIDsOfASlotSortByTheMicrosecond TestEarlierNameClaimWinsAfterSplitAndLoserIsNotified",
	"One wrong clock does no harm":                                "dated-right TestANodeThatIsAYearAheadDoesNoHarm",
	"Members-only communities":                                    "TestAnUnreachableAccountIsNoMemberOfAMembersOnlyCommunity TestVisitorsDoNotWaitForOwnersThatStaySilent",
	"An audience is checked when a post is sent or served":        "private-stays TestAnAudienceIsCheckedWhenItIsUsed",
	"No server is left believing in a follow that has ended here": "servers-agree",
	"An address is never given to someone else":                   "TestAnAddressIsNeverGivenAway",
	"Edits, deletions and suspensions are requests":               "servers-agree",
	"Copies of a cluster":                                         "TestNothingPassesBetweenClusters",
	"Notifications":                                               "TestRepeatedActionIsNotifiedOnce",
	"Streams":                                                     "streams-deliver",
	"Webhooks":                                                    "TestFailedDeliveryIsRetriedWithBackoffAndSameID TestDeliveryDiesAfterADayAndCanBeRedelivered",
	"Activities":                                                  "servers-agree",
	"Jobs":                                                        "jobs-done",
	"The change feed":                                             "changes-told",
	"Membership changes":                                          "copies-restored consequences-follow",
	"Disk failures":                                               "dots-unique reads-caught-up TestErrorNamesDamagedTable",
	"Overload":                                                    "TestFairShareAppliesAcrossFrontsUnlessExempt",
}

func TestEveryGuaranteeHasACheck(t *testing.T) {
	page, err := os.ReadFile("docs/guarantees.md")
	if err != nil {
		t.Fatal(err)
	}
	var guarantees []string
	for _, section := range strings.Split(string(page), "\n## ")[1:] {
		bold := regexp.MustCompile(`(?m)^(?:- |\d+\. )?\*\*(.+?)[.,:]?\*\*`).FindAllStringSubmatch(section, -1)
		if title, _, _ := strings.Cut(section, "\n"); bold == nil {
			guarantees = append(guarantees, title)
		}
		for _, m := range bold {
			guarantees = append(guarantees, m[1])
		}
	}
	for g := range checks {
		if !slices.Contains(guarantees, g) {
			t.Errorf("checks has %q, which is not on the page", g)
		}
	}
	known := declaredChecks(t)
	for _, g := range guarantees {
		for name := range strings.SplitSeq(checks[g], " ") {
			if !known[name] {
				t.Errorf("%q: there is no check %q", g, name)
			}
		}
	}
}

// declaredChecks returns the names of all tests and invariants.
func declaredChecks(t *testing.T) map[string]bool {
	t.Helper()
	known, declaration := map[string]bool{}, regexp.MustCompile(`\n(?:func (Test\w+)|\t\w+ += "([a-z-]+)")`)
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, "_test.go") && d.Name() != "trace.go" && d.Name() != "readers.go" {
			return err
		}
		source, err := os.ReadFile(path)
		for _, m := range declaration.FindAllStringSubmatch(string(source), -1) {
			known[m[1]+m[2]] = true
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return known
}
