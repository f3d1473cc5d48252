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

// followedElsewhere has the problems that a simulated site cannot have, and the tests that create and solve them.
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
}

// notFollowed has the problems whose advice no test follows, and why.
var notFollowed = map[string]string{
	"slow disk syncs":           "it takes other hardware",
	"run different builds":      "it takes a second build; testnet upgrade performs these steps",
	"log entries for %s, which": "it takes a million writes; backlogs take a similar load",
	"refuse signatures with a":  "it takes other servers with other clocks",
	"a loopback address":        "such a node is reported as cut off instead",
	"for %s, down":              "such a node is reported as down instead",
	"split into groups":         "the other side is reported as cut off instead",
	"is alive, but":             "it lasts only until the failure detector notices",
	"nodes disagree":            "it lasts only until the next exchange of views",
	"reports that it is":        "no current build is unhealthy without naming a problem",
	" of another cluster":       "nodes of two clusters do not list each other",
	"not in the cluster of its": "nodes of two clusters do not list each other",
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
	known := slices.Concat(slices.Collect(maps.Keys(followedElsewhere)), slices.Collect(maps.Keys(notFollowed)))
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
