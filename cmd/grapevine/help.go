package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// helpSection lists the commands for one task. To fit a screen, only the usual ones are described.
type helpSection struct {
	title        string
	usual, other []string
}

// helpSections has every command of grammar that is not hidden.
func helpSections() []helpSection {
	return []helpSection{{
		title: "Run a cluster",
		usual: []string{"node", "join-token", "leave", "upgrade", "config"},
		other: []string{"ring", "forget", "repair", "secret", "certificate", "confirm-cluster"},
	}, {
		title: "Check its health",
		usual: []string{"status", "doctor", "top"},
		other: []string{"tasks", "peers", "rtt", "partitions", "locate", "explain", "bench"},
	}, {
		title: "Look after the community",
		usual: []string{"community", "user", "report"},
		other: []string{"federation", "announcements", "emoji", "trends", "insights"},
	}, {
		title: "Back up and move data",
		usual: []string{"backup", "restore", "migrate"},
		other: []string{"overdue", "bulk", "export", "replica"},
	}, {
		title: "Manage access, programs and your own account",
		usual: []string{"token", "applications"},
		other: []string{"webhooks", "jobs", "keys", "logins", "access", "posts"},
	}, {
		title: "Set up this program",
		usual: []string{"context"},
		other: []string{"completion", "version"},
	}}
}

// helpOptions configures --help. A group lists its own subcommands, and leaves theirs to their help.
func helpOptions() []kong.Option {
	shared := kong.Group{Key: sharedFlags, Title: "Shared flags:"}
	return []kong.Option{
		kong.Help(printHelp),
		kong.ConfigureHelp(kong.HelpOptions{Compact: true, NoExpandSubcommands: true, FlagsLast: true, WrapUpperBound: 100}),
		kong.ExplicitGroups([]kong.Group{shared}),
		kong.PostBuild(func(k *kong.Kong) error {
			for _, f := range k.Model.Flags { // including kong's own --help
				f.Group = &shared
			}
			return kong.Visit(k.Model, func(v kong.Visitable, next kong.Next) error {
				if f, isFlag := v.(*kong.Flag); isFlag && f.IsSlice() { // kong marks a list itself
					f.PlaceHolder = strings.TrimSuffix(f.PlaceHolder, ",…")
				}
				return next(nil)
			})
		}),
	}
}

// withHelpFlag turns `grapevine help COMMAND` into `grapevine COMMAND --help`.
func withHelpFlag(args []string) []string {
	if len(args) > 0 && args[0] == "help" {
		return slices.Concat(args[1:], []string{"--help"})
	}
	return args
}

// reportMisuse prints why a command line cannot be parsed, and returns the exit code. If it names only a group of
// commands, the help with those commands comes first.
func reportMisuse(w io.Writer, misuse *kong.ParseError) int {
	k := misuse.Context
	command := cmp.Or(k.Selected(), k.Model.Node)
	isGroup := k.Selected() != nil && len(command.Children) > 0 && command.DefaultCmd == nil
	isDefault := command.Parent != nil && command.Parent.DefaultCmd == command
	if isDefault && !slices.Contains(k.Args, command.Name) {
		command = command.Parent // another of its commands may be meant
	}
	do := "see " + helpCommand(command)
	if isGroup {
		k.Stdout = w
		_ = k.PrintUsage(false) // a failure could only be reported to w
		do = "name one of these commands, and put its flags after it"
	}
	fmt.Fprintf(w, "grapevine: %v\nTo do: %s.\n", misuse, do)
	return exitUsage
}

// helpCommand returns the command line that prints a command's help, in backquotes.
func helpCommand(command *kong.Node) string {
	return "`" + strings.Join(slices.Concat([]string{"grapevine"}, wordsOf(command), []string{"--help"}), " ") + "`"
}

// wordsOf returns the words that select a command. Its Path would also have the aliases.
func wordsOf(command *kong.Node) []string {
	if command.Parent == nil {
		return nil
	}
	return append(wordsOf(command.Parent), command.Name)
}

func printHelp(options kong.HelpOptions, k *kong.Context) error {
	command := k.Selected()
	if command == nil {
		return printOverview(k.Stdout, k.Model)
	}
	shown := *k
	shown.Path = []*kong.Path{{Command: withFlagsInOrder(command)}}
	if err := kong.DefaultHelpPrinter(options, &shown); err != nil || len(command.Children) == 0 {
		return err
	}
	next := fmt.Sprintf("\nRun \"%s <command> --help\" for a command's own flags and examples.\n", command.FullPath())
	if command.DefaultCmd != nil {
		next += fmt.Sprintf("Without a command, it runs %q.\n", command.DefaultCmd.Name)
	}
	_, err := io.WriteString(k.Stdout, next)
	return err
}

// printOverview prints the help of the program itself.
func printOverview(w io.Writer, app *kong.Application) error {
	about := map[string]string{}
	for _, command := range app.Children {
		about[command.Name] = command.Help
	}
	var b strings.Builder
	fmt.Fprintf(&b, "Usage: %s <command> [flags]\n\n%s\n", app.Name, app.Help)
	for _, s := range helpSections() {
		fmt.Fprintf(&b, "\n%s:\n", s.title)
		for _, name := range s.usual {
			fmt.Fprintf(&b, "  %-13s %s\n", name, about[name])
		}
		fmt.Fprintf(&b, "  Also: %s\n", strings.Join(s.other, ", "))
	}
	b.WriteString(`
Run "grapevine <command> --help" for its subcommands, flags and examples.
Every command takes --node URL, --context NAME, --ca FILE and -o table|json.
Flags can also be environment variables, such as GRAPEVINE_NODE for --node.
`)
	_, err := io.WriteString(w, b.String())
	return err
}
