package operator

import "testing"

func TestThePortOfAnAddressDoesNotSplitAPair(t *testing.T) {
	t.Parallel()
	for id, want := range map[string][2]string{
		"@ada":                          {"@ada", ""},
		"@ada:@bob":                     {"@ada", "@bob"},
		"@zoe@example.org:8443":         {"@zoe@example.org:8443", ""},
		"@zoe@example.org:8443:@ada":    {"@zoe@example.org:8443", "@ada"},
		"@ada:@zoe@example.org:8443":    {"@ada", "@zoe@example.org:8443"},
		"@zoe@example.org:01JCQ0M3E7ZK": {"@zoe@example.org", "01JCQ0M3E7ZK"},
	} {
		if first, second, isPair := cutPair(id); [2]string{first, second} != want || isPair != (want[1] != "") {
			t.Errorf("%s is cut into %q and %q", id, first, second)
		}
	}
}
