package mastodon

import (
	"encoding/json"
	"strings"
	"testing"

	"grapevine/services/social"
)

type sampleInput struct {
	IDs  []string `param:"id" json:",omitempty"`
	Flag *bool    `param:"flag" json:",omitempty"`
	N    int      `param:"n" json:",omitempty"`
	Rows []struct {
		A string `param:"a"`
		B bool   `param:"b"`
	} `param:"rows" json:",omitempty"`
}

func TestParametersMeanTheSameInEveryEncoding(t *testing.T) {
	const (
		ids  = `{"IDs":["1","2"]}`
		rows = `{"Rows":[{"A":"x","B":true},{"A":"y","B":false}]}`
		form = "--b\r\nContent-Disposition: form-data; name=\"id[]\"\r\n\r\n1\r\n--b\r\nContent-Disposition: form-data; name=\"id[]\"\r\n\r\n2\r\n--b--\r\n"
	)
	for _, c := range []struct{ query, kind, body, want string }{
		{query: "id=1&id=2", want: ids},
		{query: "id%5B%5D=1&id[]=2&id[]=", want: ids},
		{query: "id[10]=2&id[9]=1", want: ids},
		{query: "id=3", body: "id[]=1&id[]=2", want: ids},
		{body: ` {"id":[1,"2"]}`, want: ids},
		{kind: "application/x-www-form-urlencoded", body: `{"id":["1","2"]}`, want: ids},
		{kind: "multipart/form-data; boundary=b", body: form, want: ids},
		{query: "id=1", want: `{"IDs":["1"]}`},
		{body: "rows[0][a]=x&rows[0][b]=on&rows[1][a]=y&rows[1][b]=0", want: rows},
		{body: "rows[][a]=x&rows[][b]=True&rows[][a]=y&rows[][b]=False", want: rows},
		{body: `{"rows":{"0":{"a":"x","b":1},"1":{"a":"y","b":"off"}}}`, want: rows},
		{body: `{"rows":{"420":{"a":"x","b":1},"69":{"a":"y"}}}`, want: rows},
		{body: "rows[420][a]=x&rows[69][a]=y&rows[420][b]=1", want: rows},
		{kind: "multipart/form-data; boundary=b", body: strings.Replace(strings.Replace(form, "id[]", "rows[9][a]", 1), "id[]", "rows[1][a]", 1), want: `[{"A":"1","B":false},{"A":"2"`},
		{body: "rows[id]=7&rows[a]=x", want: `{"Rows":[{"A":"x","B":false}]}`},
		{query: "flag=&n=", body: `{"id":null}`, want: `{}`},
		{kind: "application/json", want: `{}`},
		{query: "flag=f&n=1&n=2", want: `{"Flag":false,"N":2}`},
		{query: "n=x", want: "n: must be a whole number"},
		{body: `{"rows":[{"a":{}}]}`, want: "rows[a]: must be a single value"},
		{query: "id=%ff", want: "id: must be valid UTF-8"},
		{query: "id=%", want: "invalid escape"},
		{kind: "application/json", body: "[1]", want: "one JSON object"},
		{body: "{}{}", want: "one JSON object"},
		{kind: "multipart/form-data; boundary=b", body: form[:53], want: "form"},
	} {
		var in sampleInput
		all, err := parseParams(c.query, c.kind, []byte(c.body))
		if err == nil {
			err = (&call{params: all}).bind(&in)
		}
		got, _ := json.Marshal(in)
		if err != nil {
			got = []byte(err.Error())
		}
		if !strings.Contains(string(got), c.want) {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func FuzzParametersNeverPanic(f *testing.F) {
	f.Add("rows[][a]=x&rows[0]=y&id[][]=1", `{"rows":[[],{"a":[]}]}`)
	f.Fuzz(func(_ *testing.T, query, body string) {
		if all, err := parseParams(query, "", []byte(body)); err == nil {
			_ = (&call{params: all}).bind(new(statusInput))
			_ = (&call{params: all}).bind(new(sampleInput))
		}
	})
}

func TestMadeUpBoundsBecomeTheNearestIDs(t *testing.T) {
	const head = "01HWRRWYV739R3GG41NDQEY"
	for _, c := range [][3]string{
		{head + "Z86", head + "Z86", head + "Z86"},
		{head + "Z8I", head + "Z8H", head + "Z8J"},
		{head + "1Za", head + "1ZZ", head + "200"},
		{head + "U00", head + "TZZ", head + "V00"},
		{"0", firstID, firstID},
		{strings.Repeat("z", 26), lastID, lastID},
		{head + "0000", lastID, lastID},
	} {
		below, above := idAtOrBelow(c[0]), idAtOrAbove(c[0])
		if _, valid := social.SlotOf(above); below != c[1] || above != c[2] || !valid {
			t.Errorf("%s lies between %s and %s, want %s and %s", c[0], below, above, c[1], c[2])
		}
	}
}
