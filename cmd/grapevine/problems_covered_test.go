package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"grapevine/testnet/testenv"
)

// followedElsewhere has the problems that are not in allProblems, and the tests that create and solve them.
var followedElsewhere = map[string]string{
	"came due before a restore":   "TestTheAdviceForOverdueWorkLeadsToDroppingIt",
	"there is no certificate":     "TestDoctorSaysWhyThereIsNoCertificate",
	"to get a new one failed":     "TestDoctorSaysWhyThereIsNoCertificate",
	"it could not listen at":      "TestATakenPortStopsNoNodeThatHasACMEFromTheCluster",
	"cannot be reached from here": "TestDoctorNamesWhatKeepsOtherServersOut",
	"other servers cannot":        "TestDoctorNamesWhatKeepsOtherServersOut",
	"a proxy ":                    "TestDoctorNamesWhatKeepsOtherServersOut",
	"too old for this version":    "TestAnUpgradedClusterRefusesAnOldNodeUntilItIsUpgraded",
	"met another cluster":         "TestANodeWithAccountsInAClusterOfItsOwnJoinsAsAdvised",
	"another secret keep calling": "TestAFirstNodeOnAnEmptyDirectoryStopsServingWhenItsPeersCall",

	"slow disk syncs":           "TestSlowSyncsEndOnceNothingElseUsesTheDisk",
	"run different builds":      "TestDifferentBuildsEndWithTheLastRestartOfAnUpgrade",
	"log entries for %s, which": "TestALongLogForALivingNodeEndsOnceItsLinksWork",
	"refuse signatures with a":  "TestAClockThatOtherServersRefuseEndsOnceItIsSet",
	"a loopback address":        "TestALoopbackAddressEndsWithAnotherOneInAdvertise",
	"for %s, down":              "TestALogForANodeThatIsDownEndsOnceItIsForgottenEverywhere",
	"split into groups":         "TestASplitEndsOnceGossipPassesBothWays",
	"is alive, but":             "TestANodeThatOnlyGossipsAnswersOnceDataPassesToo",
	"nodes disagree":            "TestNodesAgreeOnTheRingOnceItsViewsPass",
	"reports that it is":        "TestANodeThatNamesNoProblemIsReportedUntilItIsWell",
	" of another cluster":       "TestANodeOfAnotherClusterJoinsWithAnEmptyDisk",
	"not in the cluster of its": "TestAQueriedNodeInItsOwnClusterJoinsItsPeersWithAnEmptyDisk",
}

// reportedTexts returns the literal texts that a package's source gives to a field named What.
func reportedTexts(dir string) (texts []string) {
	for _, file := range testenv.Must(filepath.Glob(filepath.Join(dir, "*.go"))) {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		for n := range ast.Preorder(testenv.Must(parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution))) {
			var name, value ast.Expr
			switch n := n.(type) {
			case *ast.KeyValueExpr:
				name, value = n.Key, n.Value
			case *ast.AssignStmt:
				name, value = n.Lhs[0], n.Rhs[0]
			default:
				continue
			}
			if call, ok := value.(*ast.CallExpr); ok && len(call.Args) > 0 {
				value = call.Args[0]
			}
			if text, ok := textOf(value); ok && strings.HasSuffix(types.ExprString(name), "What") && len(text) > len("node %s: %s and") {
				texts = append(texts, text)
			}
		}
	}
	return texts
}

func TestEveryProblemHasATestOfItsAdviceOrAReason(t *testing.T) {
	t.Parallel()
	known := slices.Collect(maps.Keys(followedElsewhere))
	for _, p := range allProblems() {
		known = append(known, p.says)
	}
	texts := reportedTexts(".")
	for _, dir := range []string{"", "clock", "founding", "settings", "ops/health", "ops/operator"} {
		texts = append(texts, reportedTexts("../../node/"+dir)...)
	}
	if len(texts) < 40 {
		t.Errorf("only %d problems were found", len(texts))
	}
	for _, text := range texts {
		if !slices.ContainsFunc(known, func(says string) bool { return strings.Contains(text, says) }) {
			t.Errorf("add this to problems_test.go: %s", text)
		}
	}
}
