package bulkimport_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/services/transfer/bulkimport"
)

func TestDatabaseTimeFormatsAreAccepted(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		const noon, later = "1999-05-01 12:00:00", "1999-05-01 12:00:00.123"
		for i, c := range []struct{ value, zone, want string }{
			{`"1999-05-01T14:00:00.123456+02:00"`, "", later},
			{`"1999-05-01 12:00:00+00"`, "", noon},
			{`"1999-05-01T12:00:00+0000"`, "", noon},
			{`"1999-05-01 17:30:00+05:30"`, "Europe/Paris", noon},
			{`"1999-05-01 05:00:00 -0700"`, "", noon},
			{`"1999-05-01 12:00:00 UTC"`, "", noon},
			{`"1999-05-01 14:00:00 +0200 CEST"`, "", noon},
			{`"1999-05-01t12:00z"`, "", noon},
			{`925560000`, "", noon},
			{`"925560000"`, "", noon},
			{`925560000.123000`, "", later},
			{`9.2556e8`, "", noon},
			{`925560000123`, "", later},
			{`925560000123000`, "", later},
			{`"1999-05-01 14:00:00.000000"`, "Europe/Paris", noon},
			{`"1999-05-01T14:00:00"`, "+02:00", noon},
			{`"1999-05-01"`, "utc", "1999-05-01 00:00:00"},
			{`null`, "", "2000-01-01 00:00:00"},
			{`"0000-00-00 00:00:00.000000"`, "", "2000-01-01 00:00:00"},
			{`"1999-05-01 12:00:00"`, "", "has no time zone"},
			{`"1999-05-01 12:00:00 CST"`, "UTC", "is not a valid time"},
			{`"1999-02-30 12:00:00+00"`, "", "is not a valid time"},
			{`"01/05/1999"`, "UTC", "is not a valid time"},
			{`"1960-05-01 12:00:00Z"`, "", "1970"},
			{`19990501`, "", "Unix seconds"},
			{`2451300.0`, "", "Unix seconds"},
			{`"infinity"`, "", "Unix seconds"},
		} {
			var zone *time.Location
			if c.zone != "" {
				zone, _ = bulkimport.Zone(c.zone)
			}
			got, line := "", fmt.Sprintf(`{"type":"user","id":%d,"username":"u%[1]d","created_at":%s}`, i, c.value)
			_, err := w.Import(t.Context(), strings.NewReader(line), "", zone, true, func(result []social.BulkLine) error {
				if got = result[0].Detail; got == "" {
					got = social.TimeOf(result[0].ID).UTC().Format("2006-01-02 15:04:05.999")
				}
				return nil
			})
			if err != nil || got != c.want && (c.want[0] == '1' && c.want != "1970" || !strings.Contains(got, c.want)) {
				t.Errorf("%s in %q: %s, %v; want %s", c.value, c.zone, got, err, c.want)
			}
		}
	})
}

func TestDatabaseDumpRowsAreAccepted(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		done, refused := w.importFile(`[{"type":"user","id":9007199254740993,"username":"@Ada","bio":null,"author":null},
			{"TYPE":"USER","ID":9007199254740992.0,"USERNAME":1984}]
			[
			{"type":"post","id":1,"author":"9007199254740993","text":3.10,"reply_to":null,"visibility":"PUBLIC"}, 
			{"type":"follow","user":9007199254740992,"other":9007199254740993,"created_at":925560000}, 
			{"type":"like","user":"@1984","post":1,"created_at":"1999-05-01 12:00:00+00"}
			]`)
		if done != (social.BulkDone{Lines: 5, Users: 2, Posts: 1, Follows: 1, Likes: 1, Complete: true}) {
			t.Fatalf("%+v, refused %q", done, refused)
		}
		ids, err := w.users.IDs(t.Context(), []string{"1984", "ada"})
		w.must(err)
		follow, err := w.rows.Get(t.Context(), schema.Following(ids[0], ids[1]))
		if since, _ := schema.Since(follow); err != nil || since.Unix() != 925560000 {
			t.Errorf("the follow is of %v: %v", since, err)
		}
	})
}

func TestABcryptHashIsCheckedAndReplacedAtTheNextLogIn(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		const password = "grüße" // shorter than a new one may be
		hash, err := bcrypt.GenerateFromPassword([]byte(password), bcrypt.MinCost)
		w.must(err)
		for _, version := range []string{"2a", "2b", "2y"} {
			line := fmt.Sprintf(`{"type":"user","id":%q,"username":%[1]q,"email":"Ada@example.org","password_hash":"$%[1]s%s"}`, version, hash[3:])
			for range 2 { // the second run changes nothing
				w.importFile(line)
				if _, err := w.users.LogIn(t.Context(), version, "a wrong password", "", ""); social.KindOf(err) != social.Unauthenticated {
					t.Errorf("%s, a wrong password: %v", version, err)
				}
				session, err := w.users.LogIn(t.Context(), version, password, "", "")
				w.must(err)
				_, err = w.users.Authenticate(t.Context(), session.Token)
				w.must(err)
				row, _ := w.rows.Get(t.Context(), schema.Credential(session.User.ID))
				if c, _ := schema.DecodeCredential(row); !strings.HasPrefix(c.PHC, "$argon2id$") || c.Email != "Ada@example.org" {
					t.Errorf("%s: %+v", version, c)
				}
			}
		}
	})
}
