package main

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
)

func helpOf(t *testing.T, command string) string {
	t.Helper()
	var out bytes.Buffer
	if code := run(append(strings.Fields(command), "--help"), &out, &out); code != exitOK {
		t.Fatalf("grapevine %s --help exits with %d:\n%s", command, code, &out)
	}
	return out.String()
}

func TestTheOverviewFitsAScreen(t *testing.T) {
	t.Parallel()
	lines := strings.Split(strings.TrimSpace(helpOf(t, "")), "\n")
	if len(lines) > 45 {
		t.Errorf("it has %d lines; describe fewer commands in helpSections", len(lines))
	}
	for _, line := range lines {
		if len(line) > 80 {
			t.Errorf("this has more than 80 columns: %s", line)
		}
	}
}

func TestTheOverviewNamesEveryCommandOnce(t *testing.T) {
	t.Parallel()
	var named, commands []string
	for line := range strings.Lines(helpOf(t, "")) {
		if others, ok := strings.CutPrefix(line, "  Also: "); ok {
			named = append(named, strings.Split(strings.TrimSpace(others), ", ")...)
		} else if strings.HasPrefix(line, "  ") {
			named = append(named, strings.Fields(line)[0])
		}
	}
	for _, command := range newParser(t).Model.Children {
		if !command.Hidden {
			commands = append(commands, command.Name)
		}
	}
	slices.Sort(named)
	if slices.Sort(commands); !slices.Equal(named, commands) {
		t.Errorf("helpSections must list each command once:\n got %v\nwant %v", named, commands)
	}
}

// eachCommand visits the commands below a node that are not hidden.
func eachCommand(n *kong.Node, visit func(*kong.Node)) {
	for _, command := range n.Children {
		if !command.Hidden {
			visit(command)
			eachCommand(command, visit)
		}
	}
}

func TestACommandsHelpHasItsSubcommandsThenItsOwnFlagsThenTheSharedOnes(t *testing.T) {
	t.Parallel()
	// One parser serves all commands, since building it takes most of the time.
	var out bytes.Buffer
	g := newGrammar()
	parser := kong.Must(&g, append(helpOptions(), kong.Writers(&out, &out), kong.Exit(func(int) {}))...)
	app := parser.Model
	// The flags that select the cluster, and those that say who asks.
	isShared := func(f *kong.Flag) bool { return slices.Contains(app.Flags, f) || f.Tag.Group == sharedFlags }
	eachCommand(app.Node, func(command *kong.Node) {
		out.Reset()
		_, _ = parser.Parse(append(wordsOf(command), "--help")) // without an exit, it goes on to miss the arguments
		own, shared, _ := strings.Cut(out.String(), "\nShared flags:\n")
		if strings.Contains(own, "…,...") {
			t.Errorf("the help of %s marks a list twice", command.Path())
		}
		for _, sub := range command.Children {
			if !sub.Hidden && !regexp.MustCompile(`(?m)^  `+regexp.QuoteMeta(sub.Path())+`( |$)`).MatchString(own) {
				t.Errorf("the help of %s lacks %s", command.Path(), sub.Name)
			}
		}
		for _, f := range slices.Concat(command.AllFlags(true)...) {
			part := own
			if isShared(f) {
				part = shared
			}
			if !regexp.MustCompile(`(?m)^ +(-\w, )?--(\[no-\])?` + f.Name + `([= ]|$)`).MatchString(part) {
				t.Errorf("the help of %s lacks --%s, or has it in the wrong part", command.Path(), f.Name)
			}
		}
	})
	if own, _, _ := strings.Cut(helpOf(t, "user suspend"), "Shared flags:"); strings.Contains(own, "--secret-file=") {
		t.Errorf("the flags that say who asks are among a command's own:\n%s", own)
	}
}

func TestManyFlagsAreListedByTopic(t *testing.T) {
	t.Parallel()
	listed := map[string]bool{}
	eachCommand(newParser(t).Model.Node, func(command *kong.Node) {
		sizes := map[string]int{}
		for _, f := range withFlagsInOrder(command).Flags {
			if f.Group == nil && slices.Contains(command.Flags, f) {
				sizes["Flags:"]++
			} else if f.Group != nil && f.Group.Key != sharedFlags {
				sizes[f.Group.Title]++
				listed[f.Name] = true
			}
		}
		for title, size := range sizes {
			if size > maxUngrouped {
				t.Errorf("%s has %d flags under %q; add them to flagSections", command.Path(), size, title)
			}
		}
	})
	for _, s := range flagSections() {
		for _, name := range s.flags {
			if !listed[name] {
				t.Errorf("no command lists --%s under %q", name, s.title)
			}
		}
	}
	inOrder := regexp.MustCompile(`(?s)\nFlags:.*--data=.*\nEmail:\n +--smtp=.*\nShared flags:.*--node=`)
	if help := helpOf(t, "node"); !inOrder.MatchString(help) {
		t.Errorf("the help of node does not match %s:\n%s", inOrder, help)
	}
}

func TestAUsageErrorLeadsToTheHelpOfItsCommand(t *testing.T) {
	t.Parallel()
	const (
		userCommands = "  user suspend "
		nameOne      = "To do: name one of these commands, and put its flags after it.\n"
	)
	for args, want := range map[string]struct{ has, ending string }{
		"user":                   {userCommands, nameOne},
		"user --data dir":        {userCommands, nameOne},
		"user --data dir list":   {userCommands, nameOne},
		"user suspnd":            {`did you mean "suspend"?`, nameOne},
		"user suspend":           {"expected", "To do: see `grapevine user suspend --help`.\n"},
		"status --no-such-thing": {"unknown flag", "To do: see `grapevine status --help`.\n"},
		"status --node nowhere":  {"must be a URL", "To do: see `grapevine status --help`.\n"},
		"restore x --username y": {"needs --account", "To do: see `grapevine restore --help`.\n"},
		"applications revok":     {"revok", "To do: see `grapevine applications --help`.\n"},
		"statos":                 {`did you mean "status"?`, "To do: see `grapevine --help`.\n"},
	} {
		var out, errs bytes.Buffer
		code := run(strings.Fields(args), &out, &errs)
		said := errs.String()
		if code != exitUsage || out.Len() > 0 || !strings.Contains(said, want.has) || !strings.HasSuffix(said, want.ending) {
			t.Errorf("grapevine %s exits with %d, prints %q, and says:\n%s", args, code, &out, said)
		}
	}
}
