package social

import (
	"cmp"
	"slices"
	"strings"
)

// A report has only a reason. A category and the numbers of rules are stored as one that moderators
// can read.
const violationOf = "violation of rule "

// MaxComplained is the maximum number of posts, and of rules, in a Complaint.
const MaxComplained = 20

func isCategory(s string) bool {
	return slices.Contains([]string{"spam", "legal", "violation", "other"}, s)
}

// Reason validates the category and the rules of a complaint, and returns the reason of its reports.
func (c Complaint) Reason() (string, error) {
	switch category := cmp.Or(c.Category, "other"); {
	case len(c.Rules) > MaxComplained || slices.ContainsFunc(c.Rules, func(number string) bool { return len(number) > 2 }):
		return "", InvalidField("broken_rules", "must be at most %d numbers of the community's rules", MaxComplained)
	case len(c.Rules) > 0:
		return violationOf + strings.Join(c.Rules, ", "), nil
	case isCategory(category):
		return category, nil
	}
	return "", InvalidField("category", "must be spam, legal, violation or other")
}

// CategoryOf is the inverse of Complaint.Reason. The category is empty for a reason in the reporter's
// own words.
func CategoryOf(reason string) (category string, rules []string) {
	if numbers, ok := strings.CutPrefix(reason, violationOf); ok && strings.Trim(numbers, "0123456789, ") == "" {
		return "violation", strings.Split(numbers, ", ")
	}
	if isCategory(reason) {
		return reason, nil
	}
	return "", nil
}
