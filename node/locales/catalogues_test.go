package locales_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/leonelquinteros/gotext"

	"grapevine/testnet/testenv"
)

func glob(t *testing.T, pattern string) []string {
	t.Helper()
	names, err := filepath.Glob(pattern)
	if err != nil || len(names) == 0 {
		t.Fatalf("%s: found %q: %v", pattern, names, err)
	}
	return names
}

func TestEveryLanguageTranslatesEveryMessage(t *testing.T) {
	t.Parallel()
	for _, name := range glob(t, "*.pot") {
		template, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, language := range glob(t, "*/server.po") {
			file := filepath.Join(filepath.Dir(language), strings.TrimSuffix(name, "t"))
			t.Run(file, func(t *testing.T) {
				catalogue, err := os.ReadFile(file)
				if err != nil {
					t.Fatal(err)
				}
				for _, fault := range faults(template, catalogue) {
					t.Error(fault)
				}
			})
		}
	}
	for _, file := range glob(t, "*/*.po") {
		if _, err := os.Stat(filepath.Join(filepath.Dir(file), "server.po")); err != nil {
			t.Errorf("the language of %s is incomplete: %v", file, err)
		}
	}
}

func TestFaultsOfACatalogueAreFound(t *testing.T) {
	t.Parallel()
	const (
		header = "msgid \"\"\nmsgstr \"Plural-Forms: nplurals=2; plural=(n != 1);\\n\"\n\n"
		single = "msgctxt \"verb\"\nmsgid \"Follow {name}\"\n"
		plural = "msgid \"{count} vote for {name}\"\nmsgid_plural \"{count} votes for {name}\"\n"
		first  = plural + "msgstr[0] \"Eine Stimme für {name}\"\n"
	)
	for _, c := range []struct{ entry, translated, want string }{
		{single, single + `msgstr "{name} folgen"`, ""},
		{single, "", "is missing"},
		{"", single + `msgstr "{name} folgen"`, "is not in the template"},
		{single, single + `msgstr ""`, "is empty"},
		{single, single + `msgstr "{Name} folgen"`, "has the placeholders"},
		{single, "#, fuzzy\n" + single + `msgstr "{name} folgen"`, "fuzzy"},
		{plural, first + `msgstr[1] "{count} Stimmen für {name}"`, ""},
		{plural, first, "has 1 forms, want 2"},
		{plural, first + `msgstr[1] "{count} Stimmen"`, "has the placeholders"},
	} {
		got := strings.Join(faults([]byte(header+c.entry), []byte(header+c.translated)), "\n")
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", c.translated, got, c.want)
		}
	}
}

func TestGettextAcceptsTheCatalogues(t *testing.T) {
	t.Parallel()
	testenv.Program(t, "msgfmt")
	for _, file := range glob(t, "*/*.po") {
		if said, err := exec.CommandContext(t.Context(), "msgfmt", "--check", "-o", filepath.Join(t.TempDir(), "out.mo"), file).CombinedOutput(); err != nil {
			t.Errorf("%v: %s", err, said)
		}
	}
}

// entries returns the entries of a PO file, and its number of plural forms.
func entries(source []byte) (all map[message]*gotext.Translation, forms int) {
	po := gotext.NewPo()
	po.Parse(source)
	contexts := po.GetDomain().GetCtxTranslations()
	contexts[""] = po.GetDomain().GetTranslations()
	all = map[message]*gotext.Translation{}
	for context, translations := range contexts {
		for id, translation := range translations {
			if id != "" {
				all[message{context, id, translation.PluralID}] = translation
			}
		}
	}
	count, _, _ := strings.Cut(strings.TrimPrefix(po.PluralForms, "nplurals="), ";")
	forms, _ = strconv.Atoi(count)
	return all, forms
}

var placeholder = regexp.MustCompile(`\{\w*\}`)

// placeholders leaves out the {count} of a plural, since a form for one or two may use a word for it.
func placeholders(text string, isPlural bool) []string {
	found := slices.DeleteFunc(placeholder.FindAllString(text, -1), func(p string) bool { return isPlural && p == "{count}" })
	return slices.Compact(slices.Sorted(slices.Values(found)))
}

// faults compares a catalogue with its template.
func faults(template, catalogue []byte) (all []string) {
	wanted, _ := entries(template)
	found, pluralForms := entries(catalogue)
	report := func(m message, format string, values ...any) {
		all = append(all, strings.TrimSpace(fmt.Sprintf("%s %q %s", m.context, m.id, fmt.Sprintf(format, values...))))
	}
	if bytes.Contains(catalogue, []byte("\n#, fuzzy")) {
		all = append(all, "an entry is marked as fuzzy; check its translation, and remove the mark")
	}
	for m := range wanted {
		if found[m] == nil {
			report(m, "is missing; add it with msgmerge, and translate it")
		}
	}
	for m, translation := range found {
		forms, isPlural := 1, m.plural != ""
		if isPlural {
			forms = pluralForms
		}
		if wanted[m] == nil {
			report(m, "is not in the template; remove it")
		} else if len(translation.Trs) != forms {
			report(m, "has %d forms, want %d", len(translation.Trs), forms)
		}
		for i := range len(translation.Trs) {
			got, want := placeholders(translation.Trs[i], isPlural), placeholders(m.id+m.plural, isPlural)
			if strings.TrimSpace(translation.Trs[i]) == "" {
				report(m, "is empty in form %d", i)
			} else if !slices.Equal(got, want) {
				report(m, "has the placeholders %s in form %d, want %s", got, i, want)
			}
		}
	}
	slices.Sort(all)
	return all
}
