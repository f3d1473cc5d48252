package jobs

import (
	"archive/zip"
	"fmt"
	"io/fs"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/services/social"
	"grapevine/testnet/testenv"
)

func TestAScheduleFollowsTheClockOfItsZone(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, cron, zone, after, want string }{
		{"every Monday", "30 6 * * MON", "UTC", "2026-01-01T00:00:00Z", "2026-01-05T06:30:00Z"},
		{"a word", "@hourly", "Asia/Kolkata", "2026-01-01T00:00:00Z", "2026-01-01T00:30:00Z"},
		{"summer time", "0 12 * * *", "Europe/Paris", "2026-07-01T10:00:00Z", "2026-07-02T10:00:00Z"},
		{"the hour that is left out", "30 2 * * *", "Europe/Paris", "2026-03-28T12:00:00Z", "2026-03-29T01:30:00Z"},
		{"the hour that comes twice, first", "30 2 * * *", "Europe/Paris", "2026-10-24T12:00:00Z", "2026-10-25T00:30:00Z"},
		{"the hour that comes twice, once", "30 2 * * *", "Europe/Paris", "2026-10-25T00:30:00Z", "2026-10-26T01:30:00Z"},
		{"after the hour that comes twice", "0 6 * * *", "Europe/Paris", "2026-10-25T00:10:00Z", "2026-10-25T05:00:00Z"},
		{"every hour, also the repeated one", "30 * * * *", "Europe/Paris", "2026-10-25T00:30:00Z", "2026-10-25T01:30:00Z"},
		{"every minute of the repeated hour", "* * * * *", "Europe/Paris", "2026-10-25T01:30:00Z", "2026-10-25T01:31:00Z"},
		{"left out, west of Greenwich", "30 2 14 3 *", "America/New_York", "2027-01-01T00:00:00Z", "2027-03-14T07:30:00Z"},
		{"the second that is left out", "15,45 2 * * *", "Europe/Paris", "2026-03-29T01:15:00Z", "2026-03-29T01:45:00Z"},
		{"midnight is left out", "@midnight", "America/Santiago", "2026-09-05T12:00:00Z", "2026-09-06T04:00:00Z"},
		{"the end of a leap year", "0 * * * *", "America/New_York", "2040-12-31T12:00:00Z", "2040-12-31T13:00:00Z"},
		{"a leap day", "0 0 29 2 *", "UTC", "2026-01-01T00:00:00Z", "2028-02-29T00:00:00Z"},
	} {
		after, err := time.Parse(time.RFC3339, c.after)
		if err != nil {
			t.Fatal(err)
		}
		got, err := nextTime("ada", social.JobSchedule{Cron: c.cron, Zone: c.zone}, after)
		if err != nil || got.Format(time.RFC3339) != c.want {
			t.Errorf("%s: after %s comes %s, %v, want %s", c.name, c.after, got.Format(time.RFC3339), err, c.want)
		}
	}
}

func TestCommonCronDialectsAreAccepted(t *testing.T) {
	t.Parallel()
	// Keyed by the first two runs after Thursday, 1 January 2026, 0:00.
	for want, spellings := range map[string][]string{
		"01-02 00:00:00 01-03 00:00:00": {"@daily", "@midnight", "@MIDNIGHT", " 0\t0  * * * ", "00 00 * * *", "0 0 0 * * ?", "0 0 * * 0-7", "0 0 * * MON-SUN", "0 */24 * * *", "0 0 0 * * * *", "0 0 * * * 2026-9999", "@every 24h"},
		"01-01 01:00:00 01-01 02:00:00": {"@hourly", "*/60 * * * *", "*/90 * * * *", "0 0-23 * * *", "0 22-2 * * *", "@every 1h"},
		"01-01 00:05:00 01-01 00:10:00": {"*/5 * * * *", "0/5 * * * *", "/5 * * * *", "0-59/5 * * * *", "@5minutes", "0 */5 * * * *"},
		"01-01 00:01:00 01-01 00:02:00": {"@minutely", "@every_minute", "@always"},
		"01-01 00:00:01 01-01 00:00:02": {"@secondly", "@every_second", "@everysecond", "* * * * * *"},
		"01-01 12:00:00 01-02 12:00:00": {"@noon", "CRON_TZ=Europe/Paris 0 13 * * *", "TZ='Asia/Tokyo' 0 21 * * *", "0 6 * * * America/Chicago", "0 12 * * * UTC"},
		"01-04 00:00:00 01-11 00:00:00": {"@weekly", "0 0 * * 0", "0 0 * * 7", "0 0 * * sun", "0 0 ? * Sunday", "0 0 * * 7-7"},
		"01-03 00:00:00 01-04 00:00:00": {"@weekends", "0 0 * * SAT-SUN", "0 0 * * 6-7", "0 0 * * sat,sun", "0 0 * * 6-1", "0 0 * * */2"},
		"01-02 00:00:00 01-04 00:00:00": {"0 0 * * FRI-TUES/2", "0 0 0/2 * *"},
		"01-02 00:00:00 01-05 00:00:00": {"@weekdays", "0 0 * * Mon-Fri", "0 0 2 * MON"},
		"01-05 00:00:00 01-19 00:00:00": {"0 0 */2 * MON", "0 0 * * 1#1,MON#3"},
		"01-31 00:00:00 02-28 00:00:00": {"0 0 L * *", "0 0 last * *", "0 0 -1 * *", "0 0 0 L * ?"},
		"01-28 00:00:00 02-25 00:00:00": {"0 0 L-3 * *"},
		"01-30 00:00:00 02-27 00:00:00": {"0 0 LW * *", "0 0 * * 5L", "0 0 * * FRIL", "0 0 * * fri#L", "0 0 * * fri#-1", "0 0 * * fri#last"},
		"01-15 00:00:00 02-16 00:00:00": {"0 0 15W * *"},
		"02-01 00:00:00 11-01 00:00:00": {"0 0 1 NOV-FEB *", "0 0 1 February,november *"},
		"01-01 00:07:00 01-01 01:07:00": {"7~7 * * * *", "H(7-7) * * * *"},
	} {
		for _, cron := range spellings {
			table, err := parseCron("ada", social.JobSchedule{Cron: cron})
			if err != nil {
				t.Errorf("%s: %v", cron, err)
				continue
			}
			const layout = "01-02 15:04:05"
			first := table.next(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
			if got := first.Format(layout) + " " + table.next(first).Format(layout); got != want {
				t.Errorf("%s names %s, want %s", cron, got, want)
			}
		}
	}
	for _, cron := range []string{
		"", "x", "@reboot", "@every", "@every 0s", "@every day", "0 0 30 2 *", "* * * *", "* * * * * * * *", "5,99 * * * *", "*,x * * * *", "1,,2 * * * *", "*/0 * * * *", "*/ * * * *",
		"* 24 * * *", "* * 0 * *", "* * * 13 *", "* * * * 8", "* * * * 1#6", "L * * * *", "0 0 1 1 * 1999", "0 0 0 1 1 * 1-2147483647", "TZ=Nowhere/None * * * * *", "TZ=Local * * * * *",
	} {
		if got, err := nextTime("ada", social.JobSchedule{Cron: cron}, time.Now()); social.KindOf(err) != social.Invalid {
			t.Errorf("%q names %s, %v", cron, got, err)
		}
	}
}

func TestARandomValueIsChosenOnceForEachSchedule(t *testing.T) {
	t.Parallel()
	minutes := map[int]bool{}
	for _, name := range []string{"a", "b", "c", "d"} {
		s := social.JobSchedule{Name: name, Cron: "H ~ * * *"}
		first, err := nextTime("ada", s, time.Now())
		if second, _ := nextTime("ada", s, first); err != nil || second.Sub(first) != 24*time.Hour {
			t.Errorf("after %s comes %s, %v", first, second, err)
		}
		minutes[first.Minute()] = true
	}
	if len(minutes) == 1 {
		t.Error("all schedules have the same minute")
	}
}

// Around every clock change, a schedule must match a reference that checks the local time every 15
// minutes.
func TestSkippedTimesRunAfterGapAndRepeatedTimesRunOnce(t *testing.T) {
	t.Parallel()
	checked := map[string]bool{} // many zones have the same transitions
	for _, zone := range allZones(t) {
		for _, year := range []int{2011, 2027, 2040} { // Samoa skipped a day; the next; by rules alone
			for day := time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC); day.Year() == year; day = day.Add(24 * time.Hour) {
				before, after := offsetAt(day, zone), offsetAt(day.Add(24*time.Hour), zone)
				if before == after {
					continue
				}
				_, at := day.In(zone).ZoneBounds()
				if change := fmt.Sprint(at.Unix(), before, after); !checked[change] {
					checked[change] = true
					checkAround(t, zone, day)
				}
			}
		}
	}
	if len(checked) < 100 {
		t.Errorf("only %d changes of the clocks were found", len(checked))
	}
}

// allZones returns the zones of the database that comes with Go.
func allZones(t *testing.T) (zones []*time.Location) {
	testenv.StartsProcesses(t)
	root, err := exec.CommandContext(t.Context(), "go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	database, err := zip.OpenReader(filepath.Join(strings.TrimSpace(string(root)), "lib", "time", "zoneinfo.zip"))
	if err != nil {
		t.Skip("this installation of Go has no list of zones: ", err)
	}
	defer database.Close()
	for _, f := range database.File {
		data, _ := fs.ReadFile(database, f.Name)
		zone, err := time.LoadLocationFromTZData(f.Name, data)
		if err != nil {
			t.Fatal(err)
		}
		zones = append(zones, zone)
	}
	return zones
}

func offsetAt(at time.Time, zone *time.Location) time.Duration {
	_, seconds := at.In(zone).Zone()
	return time.Duration(seconds) * time.Second
}

// checkAround checks some schedules around a day on which the clocks of a zone change.
func checkAround(t *testing.T, zone *time.Location, day time.Time) {
	const step = 15 * time.Minute
	from, to := day.Add(-24*time.Hour), day.Add(72*time.Hour)
	for cron, matches := range map[string]func(hour, minute int) bool{
		"0 0 * * *":       func(h, m int) bool { return h == 0 && m == 0 },
		"30 2 * * *":      func(h, m int) bool { return h == 2 && m == 30 },
		"15,45 1,3 * * *": func(h, m int) bool { return (h == 1 || h == 3) && m%30 == 15 },
		"*/15 23-2 * * *": func(h, _ int) bool { return h == 23 || h <= 2 },
		"45 * * * *":      func(_, m int) bool { return m == 45 },
		"0 */2 * * *":     func(h, m int) bool { return h%2 == 0 && m == 0 },
	} {
		table, err := parseCron("ada", social.JobSchedule{Cron: cron})
		if err != nil {
			t.Fatal(err)
		}
		table.zone = zone
		var want, got []time.Time
		latest := from.Add(offsetAt(from, zone)) // the latest local time so far
		for at := from.Add(step); at.Before(to); at = at.Add(step) {
			shown := at.Add(offsetAt(at, zone))
			for skipped := latest.Add(step); skipped.Before(shown); skipped = skipped.Add(step) {
				if matches(skipped.Hour(), skipped.Minute()) {
					want = append(want, at.Add(skipped.Sub(latest)-step))
				}
			}
			if matches(shown.Hour(), shown.Minute()) && (shown.After(latest) || strings.Fields(cron)[1][0] == '*') {
				want = append(want, at)
			}
			if shown.After(latest) {
				latest = shown
			}
		}
		slices.SortFunc(want, time.Time.Compare)
		for at := table.next(from); at.Before(to) && len(got) < 1000; at = table.next(at) {
			got = append(got, at)
		}
		if want = slices.CompactFunc(want, time.Time.Equal); !slices.EqualFunc(got, want, time.Time.Equal) {
			t.Fatalf("%s in %s around %s:\n got %s\nwant %s", cron, zone, day, got, want)
		}
	}
}
