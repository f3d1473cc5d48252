package jobs

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // the machine may have no time zone database

	cron "github.com/netresearch/go-cron"

	"grapevine/services/social"
)

// The library parses cron expressions and computes their times without time zones. This file
// translates other cron dialects into the library's; timetable.go applies the zone.

const (
	maxCron = 200 // bytes
	// searchYears is how far ahead to search for the next time. Every date falls on each weekday at
	// least once in 40 years.
	searchYears = 100
)

var (
	cronParser = cron.MustNewParser(cron.Second | cron.Minute | cron.Hour | cron.Dom | cron.Month | cron.Dow | cron.Year |
		cron.Hash | cron.DowNth | cron.DowLast | cron.DomL | cron.DomW).WithMaxSearchYears(searchYears)

	cronWords = map[string]string{
		"@YEARLY": "0 0 1 1 *", "@ANNUALLY": "0 0 1 1 *", "@MONTHLY": "0 0 1 * *", "@WEEKLY": "0 0 * * 0",
		"@WEEKDAYS": "0 0 * * 1-5", "@WEEKENDS": "0 0 * * 6,0", "@DAILY": "0 0 * * *", "@MIDNIGHT": "0 0 * * *", "@NOON": "0 12 * * *",
		"@HOURLY": "0 * * * *", "@30MINUTES": "*/30 * * * *", "@15MINUTES": "*/15 * * * *", "@10MINUTES": "*/10 * * * *", "@5MINUTES": "*/5 * * * *",
		"@MINUTELY": "* * * * *", "@EVERY_MINUTE": "* * * * *", "@ALWAYS": "* * * * *",
		"@SECONDLY": "* * * * * *", "@EVERY_SECOND": "* * * * * *", "@EVERYSECOND": "* * * * * *",
	}

	// A zone precedes the expression in cronie and robfig/cron, and follows it in sidekiq-cron.
	leadingZone  = regexp.MustCompile(`^(?:CRON_)?TZ=["']?([^\s"']+)["']?\s+(.*)$`)
	trailingZone = regexp.MustCompile(`^(.*\S)\s+(UTC|GMT|[A-Z][A-Za-z]+/[A-Z]\S*)$`)

	cronYear  = regexp.MustCompile(`\d{4}`)
	cronName  = regexp.MustCompile(`[A-Z]{3,}`)
	cronRange = regexp.MustCompile(`^(?:[*?]?|(\d{1,4})(?:-(\d{1,4}))?)(?:/(\d{1,4}))?$`)
	// cronRandom is the random choice of OpenBSD and cronie, which is H in Jenkins.
	cronRandom = regexp.MustCompile(`^(?:H|(\d*)~(\d*))(/\d+)?$`)
	// cronLast matches the last given weekday of a month, in Quartz and in sidekiq-cron.
	cronLast = regexp.MustCompile(`^(\d)(?:L|#-1)$`)
	// cronSpecial matches the items that are left to the library.
	cronSpecial = regexp.MustCompile(`^(H\(\d+-\d+\)(/\d+)?|L(W|-\d+)?|\d+W|\d#[\dL])$`)
)

// cronField is one of the fields of a cron expression.
type cronField struct {
	name     string
	min, max int
	names    []string // names of the values, starting at min
}

// The positions in cronFields.
const (
	hourField    = 2
	dayField     = 3
	weekdayField = 5
	yearField    = 6
)

var cronFields = [...]cronField{
	{"second", 0, 59, nil},
	{"minute", 0, 59, nil},
	{"hour", 0, 23, nil},
	{"day of the month", 1, 31, nil},
	{"month", 1, 12, strings.Fields("JANUARY FEBRUARY MARCH APRIL MAY JUNE JULY AUGUST SEPTEMBER OCTOBER NOVEMBER DECEMBER")},
	{"day of the week", 0, 7, strings.Fields("SUNDAY MONDAY TUESDAY WEDNESDAY THURSDAY FRIDAY SATURDAY")},
	{"year", 1970, 2199, nil},
}

// parseCron parses the timetable of a user's schedule. Its errors name the invalid field.
func parseCron(user string, s social.JobSchedule) (t timetable, err error) {
	text, zone := strings.TrimSpace(s.Cron), cmp.Or(s.Zone, "UTC")
	if len(text) > maxCron {
		return t, social.InvalidField("cron", "must have at most %d bytes", maxCron)
	}
	named := ""
	if m := leadingZone.FindStringSubmatch(text); m != nil {
		named, text = m[1], m[2]
	} else if m := trailingZone.FindStringSubmatch(text); m != nil {
		text, named = m[1], m[2]
	}
	if named != "" && zone != "UTC" && zone != named {
		return t, social.InvalidField("zone", "differs from the zone in cron; specify only one of them")
	}
	zone = cmp.Or(named, zone)
	if t.zone, err = time.LoadLocation(zone); err != nil || zone == "Local" {
		return t, social.InvalidField("zone", "must be a time zone, such as Europe/Paris or UTC")
	}
	text = strings.Join(strings.Fields(strings.ToUpper(text)), " ")
	if interval, ok := strings.CutPrefix(text, "@EVERY "); ok {
		if t.every, err = time.ParseDuration(strings.ToLower(interval)); err != nil || t.every < time.Second || t.every > social.MaxJobDelay {
			return t, social.InvalidField("cron", "@every needs a duration from a second to a year, such as @every 1h30m")
		}
		return t, nil
	}
	if text == "@REBOOT" {
		return t, social.InvalidField("cron", "@reboot is not supported in a cluster; have your program add a job when it starts")
	}
	if err := t.parse(strings.Fields(cmp.Or(cronWords[text], text)), user+"/"+s.Queue+"/"+s.Name); err != nil {
		return t, social.InvalidField("cron", "must be a cron expression, such as 30 6 * * MON for Mondays at 6:30, or @hourly: %v", err)
	}
	return t, nil
}

// parse reads the fields of an expression. The seed decides its random choices.
func (t *timetable) parse(fields []string, seed string) error {
	if len(fields) == 5 || len(fields) == 6 && cronYear.MatchString(fields[5]) {
		fields = append([]string{"0"}, fields...)
	}
	if len(fields) == 6 {
		fields = append(fields, "*")
	}
	if len(fields) != len(cronFields) {
		return errors.New("it needs five fields, with optional seconds before them and an optional year after them")
	}
	wild := func(field int) bool { return strings.ContainsAny(fields[field][:1], "*?") }
	// As in Vixie cron, a match of either day field suffices if neither begins with a star.
	eitherDay := !wild(dayField) && !wild(weekdayField)
	t.everyHour = wild(hourField)
	for i, field := range fields {
		items := strings.Split(field, ",")
		for n, item := range items {
			var ok bool
			if items[n], ok = translate(i, item); !ok {
				return fmt.Errorf("%q is not a valid %s (%d to %d)", item, cronFields[i].name, cronFields[i].min, cronFields[i].max)
			}
		}
		fields[i] = strings.Join(items, ",")
	}
	parsed, err := cronParser.ParseWithHashKey(strings.Join(fields, " "), seed)
	if err != nil {
		return err
	}
	t.spec = parsed.(*cron.SpecSchedule)
	t.spec.Location, t.spec.DowOrDom = time.UTC, eitherDay
	return nil
}

// translate converts an item of a field to the library's syntax. It returns false if the item is
// certainly invalid.
func translate(field int, item string) (string, bool) {
	f := cronFields[field]
	item = cronName.ReplaceAllStringFunc(item, f.number)
	if item == "*" || item == "?" {
		return "*", true
	}
	if m := cronRange.FindStringSubmatch(item); m != nil && item != "" {
		return expand(field, m[1], m[2], m[3])
	}
	if field == yearField {
		return "", false
	}
	if m := cronRandom.FindStringSubmatch(item); m != nil {
		// Every month has a 28th, and Sunday must not count twice.
		most := cmp.Or(map[int]int{dayField: 28, weekdayField: 6}[field], f.max)
		return fmt.Sprintf("H(%s-%s)%s", cmp.Or(m[1], strconv.Itoa(f.min)), cmp.Or(m[2], strconv.Itoa(most)), m[3]), true
	}
	switch {
	case field == dayField && item == "-1":
		return "L", true
	case field == weekdayField && item == "L": // the last day of the week, in Quartz
		return "6", true
	case field == weekdayField:
		item = cronLast.ReplaceAllString(item, "$1#L")
	}
	return item, cronSpecial.MatchString(item)
}

// number returns the value of a name, of which three letters are enough. An L may follow these.
func (f cronField) number(name string) string {
	for i, full := range f.names {
		if strings.HasPrefix(full, name) {
			return strconv.Itoa(f.min + i)
		}
		if name == full[:3]+"L" {
			return strconv.Itoa(f.min+i) + "L"
		}
	}
	if name == "LAST" {
		return "L"
	}
	return name
}

// expand lists the values of a range with a step; each part may be empty. The library rejects some
// ranges that other crons accept, such as */60.
func expand(field int, from, to, by string) (string, bool) {
	f := cronFields[field]
	number := func(text string, otherwise int) int {
		if n, err := strconv.Atoi(text); err == nil {
			return n
		}
		return otherwise
	}
	first, step, cycle := number(from, f.min), number(by, 1), f.max-f.min+1
	last := number(to, f.max)
	if to == "" && by == "" {
		last = first
	}
	if field == weekdayField { // Sunday is 0 and 7
		if cycle = 7; to == "" && by != "" && first <= 7 {
			first, last = first%7, 6
		}
	}
	if field == yearField {
		last = min(last, f.max)
		return fmt.Sprintf("%d-%d/%d", first, last, step), step > 0 && f.min <= first && first <= last
	}
	if first == 0 && f.min == 1 && to == "" && by != "" { // 0/5: the multiples of 5
		first = step
	}
	if step < 1 || min(first, last) < f.min || max(first, last) > f.max {
		return "", false
	}
	if first > last { // FRI-MON
		last += cycle
	}
	var values []string
	for v := first; v <= last; v += step {
		values = append(values, strconv.Itoa(f.min+(v-f.min)%cycle))
	}
	return strings.Join(values, ","), true
}
