package bulkimport

import (
	"bytes"
	"cmp"
	"encoding/json"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"grapevine/services/social"
)

// Database dumps differ slightly from the format of social.BulkUser and the related types. This
// file converts them.

// unwrapped strips the brackets and commas from a line of an array with one object per line, as
// written by json_agg and sqlite3 -json.
func unwrapped(line []byte) []byte {
	return bytes.TrimRight(bytes.TrimLeft(bytes.TrimSpace(line), "[, \t"), "], \t")
}

// normalize returns a line's type and the line in that type's format: without null members, with
// numbers as strings, and with its time in RFC 3339.
func normalize(line []byte, zone *time.Location) (kind string, normal []byte, _ error) {
	var raw map[string]json.RawMessage
	if err := json.Unmarshal(line, &raw); err != nil {
		if bytes.Contains(line, []byte(`\\"`)) {
			return "", nil, social.Errorf(social.Invalid, "the line has doubled backslashes, as written by COPY and mysql --batch; dump with psql -At or mysql --raw")
		}
		return "", nil, malformed(err)
	}
	members := make(map[string]any, len(raw))
	for name, value := range raw {
		text, isNumber := string(value), value[0] == '-' || '0' <= value[0] && value[0] <= '9'
		switch name = strings.ToLower(name); {
		case text == "null":
		case name == "created_at":
			_ = json.Unmarshal(value, &text) // non-strings keep their literal form
			at, err := parseTime(strings.TrimSpace(text), zone)
			if err != nil {
				return "", nil, err
			}
			members[name] = at
		case name == "type":
			kind = strings.ToLower(strings.Trim(text, `"`))
		case name == "visibility":
			members[name] = json.RawMessage(bytes.ToLower(value))
		case name == "local_only" && (text == "0" || text == "1"): // as in MySQL and SQLite
			members[name] = text == "1"
		case name == "data" && json.Unmarshal(value, &text) == nil && json.Valid([]byte(text)): // from a text column
			members[name] = json.RawMessage(text)
		case isNumber && slices.Contains(idMembers, name):
			whole, fraction, _ := strings.Cut(text, ".")
			if strings.Trim(fraction, "0") != "" || strings.ContainsAny(whole, "eE") {
				return "", nil, social.InvalidField(name, "must be a string or an exact integer, not %.40s", text)
			}
			members[name] = whole
		case isNumber:
			members[name] = text
		default:
			members[name] = value
		}
	}
	normal, err := json.Marshal(members)
	return kind, normal, err
}

// idMembers are the members that hold ids. 17, 17.0 and "17" are the same id.
var idMembers = []string{"id", "user", "other", "author", "post", "reply_to"}

// timestamp matches a date, optionally followed by a time and by UTC or an offset.
var timestamp = regexp.MustCompile(`^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(:\d\d(?:[.,]\d+)?)?)? ?(?:(Z|UTC|GMT|[+-][\d:]+)(?: [A-Z]+)?)?$`)

// parseTime parses an SQL timestamp or a Unix time. It returns nil for an empty string and for
// MySQL's zero date.
func parseTime(text string, zone *time.Location) (*time.Time, error) {
	if text == "" || strings.HasPrefix(text, "0000-00-00") {
		return nil, nil
	}
	if n, err := strconv.ParseFloat(text, 64); err == nil {
		return sinceEpoch(n)
	}
	wrong := social.InvalidField("created_at", "%.40q is not a valid time; use 2026-01-31T15:04:05Z, 2026-01-31 15:04:05+00, or Unix seconds", text)
	m := timestamp.FindStringSubmatch(strings.ToUpper(text))
	if m == nil {
		return nil, wrong
	}
	if m[4] != "" {
		var ok bool
		if zone, ok = Zone(m[4]); !ok {
			return nil, wrong
		}
	}
	at, err := time.ParseInLocation(time.DateTime, m[1]+" "+cmp.Or(m[2], "00:00")+cmp.Or(m[3], ":00"), cmp.Or(zone, time.UTC))
	switch at = at.UTC(); {
	case err != nil:
		return nil, wrong
	case zone == nil:
		return nil, social.InvalidField("created_at", "%q has no time zone; set one with --zone or ?zone=, such as UTC or Europe/Paris", text)
	case at.Year() < 1970 || at.Year() > 9999:
		return nil, social.InvalidField("created_at", "must be in the years 1970 to 9999")
	}
	return &at, nil
}

// sinceEpoch parses a Unix time in seconds or, depending on its magnitude, in milli-, micro- or
// nanoseconds. A small number is more likely a date such as 20240501, or a Julian day.
func sinceEpoch(n float64) (*time.Time, error) {
	if !(n >= 1e8 && n < 1e19) {
		return nil, social.InvalidField("created_at", "as a number, must be Unix seconds after 1973, such as 1714564800; write earlier times as strings")
	}
	for n >= 1e11 {
		n /= 1000
	}
	return new(time.UnixMicro(int64(math.Round(n * 1e6))).UTC()), nil
}

// Zone returns the time zone of a name such as UTC or Europe/Paris, or of an offset such as +02,
// +0200 or +02:00.
func Zone(name string) (*time.Location, bool) {
	if upper := strings.ToUpper(name); upper == "Z" || upper == "UTC" {
		return time.UTC, true
	}
	for _, layout := range []string{"-07", "-0700", "-07:00", "-07:00:00"} {
		if t, err := time.Parse(layout, name); err == nil {
			_, offset := t.Zone()
			return time.FixedZone(name, offset), true
		}
	}
	zone, err := time.LoadLocation(name)
	return zone, err == nil && name != "" && name != "Local"
}
