package simulation

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestOnlyTheHistoryOfARegisterIsAccepted(t *testing.T) {
	t.Parallel()
	// A request is its verb, its content or "-", and the seconds of its start and its end, which is 0 if unknown.
	for history, isRight := range map[string]bool{
		"put a 2 3; get a 4 5":                       true,
		"put a 2 3; get - 4 5":                       false,
		"put a 2 3; put b 4 5; get a 6 7":            false,
		"put a 2 3; put b 4 7; get a 5 6":            true,
		"put a 2 0; put b 4 5; get a 6 7":            true,
		"get a 2 3; put a 4 5":                       false,
		"create a 2 3; create b 4 5":                 false,
		"create a 2 5; create b 3 4":                 false,
		"create a 2 0; create b 3 4":                 true,
		"create a 2 3; put - 4 5; create b 6 7":      true,
		"put - 2 3; create a 4 7; create b 5 6":      false,
		"create a 2 3; refused b 4 5; get a 6 7":     true,
		"create a 2 3; refused b 4 5; get b 6 7":     false,
		"put a 2 3; put - 4 5; refused b 6 7":        false,
		"put a 2 3; put b 4 5; get a 6 7; loose - 0": true,
	} {
		var h objectHistory
		for request := range strings.SplitSeq(history, "; ") {
			var verb, content string
			var began, ended int64
			_, _ = fmt.Sscan(request, &verb, &content, &began, &ended)
			o := objectOp{content: strings.Trim(content, "-"), writes: verb != "get", began: time.Unix(began, 0)}
			if o.creates, o.isRefused = verb == "create" || verb == "refused", verb == "refused"; ended > 0 {
				o.ended = time.Unix(ended, 0)
			}
			if h.add(o); verb == "loose" {
				h.loosen()
			}
		}
		if wrong := h.contradiction(); isRight != (wrong == "") {
			t.Errorf("%s: %q", history, wrong)
		}
	}
}
