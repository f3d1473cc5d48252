package sheet_test

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"grapevine/services/platform/sheet"
	"grapevine/services/social"
)

func isKey(cell string) bool { return strings.HasSuffix(cell, ".example") }

func TestAFileIsReadAsPeopleSaveIt(t *testing.T) {
	t.Parallel()
	want := [][]string{{"a.example", "grün, sehr"}, {"b.example", ""}}
	for how, file := range map[string]string{
		"plain":            "a.example,\"grün, sehr\"\nb.example,\n",
		"with a BOM":       "\ufeffa.example, \"grün,  sehr\"\r\nb.example,",
		"with semicolons":  "a.example;grün, sehr\rb.example;\r",
		"with tabs":        "a.example\tgru\u0308n, sehr\nb.example\t\n",
		"in Windows-1252":  "a.example;gr\xfcn, sehr\r\nb.example;\r\n",
		"with a separator": "sep=|\na.example|grün, sehr\nb.example|\n",
	} {
		all, err := sheet.Read(strings.NewReader(file), isKey)
		if err != nil || !reflect.DeepEqual(all[0].Rows, want) {
			t.Errorf("%s: %+v, %v", how, all, err)
		}
	}
}

func TestRowsKnowTheirLines(t *testing.T) {
	t.Parallel()
	all, err := sheet.Read(strings.NewReader("a\n\n\"b\nb\"\nc\n"), isKey)
	if err != nil || !slices.Equal(all[0].Lines, []int{1, 3, 5}) {
		t.Errorf("%+v, %v", all, err)
	}
}

func TestAStrayQuoteSwallowsNoRows(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]string{
		"a.example\n\"b.example\nc.example\n":                    "in line 2 that is not closed",
		"a.example,\"spam\nb.example,spam\n":                     "in line 1 that is not closed",
		"a.example;x\nb.example;\"x\nc.example;\"y\"\nd.example": "in line 2 that is not closed",
		"a.example,\"stray\nb.example,ok\nc.example,5\"\n":       "in line 1 that is not closed",
		"a.example,\"x\nb.example\nc.example\"\nd.example":       "in line 1 that is not closed",
		"a.example,\"like\nb.example\nand others\"\n":            "<nil>",
		"a.example,5\" disks\nb.example,\"spam\n":                "<nil>",
	} {
		if _, err := sheet.Read(strings.NewReader(file), isKey); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: %v, want %s", file, err, want)
		}
	}
}

func TestFormulasAreWrittenAsTextAndReadBack(t *testing.T) {
	t.Parallel()
	rows := [][]string{{"=1+1", "+1", "-1", "@ada", "it's", "'quoted'"}}
	file := sheet.Encode(rows)
	if want := "'=1+1,'+1,'-1,'@ada,it's,'quoted'\n"; string(file) != want {
		t.Errorf("the file is %q, want %q", file, want)
	}
	if all, err := sheet.Read(bytes.NewReader(file), isKey); err != nil || !reflect.DeepEqual(all[0].Rows, rows) {
		t.Errorf("it reads as %+v, %v", all, err)
	}
}

func TestACellStaysTextWhereTheSeparatorIsASemicolon(t *testing.T) {
	t.Parallel()
	rows := [][]string{{"a;=2+2", "b;=2+2;c", `say "hi"`}}
	file := sheet.Encode(rows)
	if want := `"a;=2+2","b;'=2+2;c","say ""hi"""` + "\n"; string(file) != want {
		t.Errorf("the file is %q, want %q", file, want)
	}
	if all, err := sheet.Read(bytes.NewReader(file), isKey); err != nil || !reflect.DeepEqual(all[0].Rows, rows) {
		t.Errorf("it reads as %+v, %v", all, err)
	}
}

func TestAMistakeInTheFirstRowDoesNotChooseTheColumn(t *testing.T) {
	t.Parallel()
	all, err := sheet.Read(strings.NewReader("a,x.example\nb.example,spam\nc.example,spam\n"), isKey)
	if got := all[0].KeyColumns(isKey); err != nil || !slices.Equal(got, []int{0}) {
		t.Errorf("the columns are %v, %v", got, err)
	}
}

func TestAnEmptyOrHugeFileIsRefused(t *testing.T) {
	t.Parallel()
	for file, says := range map[string]string{"\ufeff\r\n": "is empty", strings.Repeat("a", sheet.MaxBytes+1): "split it"} {
		if _, err := sheet.Read(strings.NewReader(file), isKey); social.KindOf(err) != social.Invalid || !strings.Contains(err.Error(), says) {
			t.Errorf("got %v, want %q", err, says)
		}
	}
}
