package simcluster

import (
	"net/url"
	"regexp"
	"strings"
)

var (
	timeText = regexp.MustCompile(`^\d{4}-\d\d-\d\dT[^\\]*$`)
	goodTime = regexp.MustCompile(`^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$`)
)

// OddTimes returns the timestamps in JSON that are not in UTC with exactly three decimals, since
// strict parsers reject mixed formats. Timestamps echoed from the request are exempt.
func OddTimes(said, asked string) string {
	if plain, err := url.QueryUnescape(asked); err == nil {
		asked += plain
	}
	var odd []string
	for at := range strings.SplitSeq(said, `"`) {
		if len(at) > 10 && at[10] == 'T' && !goodTime.MatchString(at) && timeText.MatchString(at) && !strings.Contains(asked, at) {
			odd = append(odd, `"`+at+`"`)
		}
	}
	return strings.Join(odd, " ")
}
