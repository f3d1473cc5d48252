package main

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/alecthomas/kong"
)

type completionVerb struct {
	Shell string `arg:"" enum:"bash,zsh,fish" help:"The shell: ${enum}."`
}

// Help implements kong.HelpProvider.
func (completionVerb) Help() string {
	return `Add the line for bash to ~/.bashrc to enable it in every shell:

  source <(grapevine completion bash)
  grapevine completion zsh > "${fpath[1]}/_grapevine"
  grapevine completion fish > ~/.config/fish/completions/grapevine.fish`
}

// Run generates the script from the grammar, so that it has every verb and flag.
func (v *completionVerb) Run(c *console, k *kong.Context) error {
	words := positionsOf(k.Model.Node, "")
	switch v.Shell {
	case "bash":
		return writeBash(c.out, words)
	case "zsh":
		return writeZsh(c.out, words)
	default:
		return writeFish(c.out, words)
	}
}

// position is a point on the command line, with the words that can follow it.
type position struct {
	path  string // the verbs before it, each preceded by a space
	verbs []word
	flags []word
	files bool // the next argument may be a file
}

// word is a verb, a flag or the value of an argument.
type word struct {
	text, help string
	also       string   // its short form, such as -o, or ""
	values     []string // the values that the flag is limited to, if any
	value      bool     // the flag needs a value
}

// positionsOf returns the positions of a grammar node and of all its descendants.
func positionsOf(n *kong.Node, path string) []position {
	here := position{path: path}
	var below []position
	for _, child := range n.Children {
		if !child.Hidden {
			here.verbs = append(here.verbs, word{text: child.Name, help: child.Help})
			below = append(below, positionsOf(child, path+" "+child.Name)...)
		}
	}
	for _, group := range n.AllFlags(true) {
		for _, flag := range group {
			w := word{text: "--" + flag.Name, help: flag.Help, value: !flag.IsBool()}
			if flag.Short != 0 {
				w.also = "-" + string(flag.Short)
			}
			if flag.Enum != "" {
				w.values = flag.EnumSlice()
			}
			here.flags = append(here.flags, w)
		}
	}
	for _, a := range n.Positional {
		if a.Enum != "" {
			for _, value := range a.EnumSlice() {
				here.verbs = append(here.verbs, word{text: value, help: a.Help})
			}
		} else {
			here.files = true
		}
	}
	return append([]position{here}, below...)
}

// joinWords joins the words' texts with spaces.
func joinWords(lists ...[]word) string {
	var out []string
	for _, list := range lists {
		for _, w := range list {
			out = append(out, w.text)
		}
	}
	return strings.Join(out, " ")
}

// writeBash writes a function that finds the verbs before the cursor and completes what
// can follow them.
func writeBash(out io.Writer, places []position) error {
	var b strings.Builder
	b.WriteString(`# bash completion of grapevine
# shellcheck disable=SC2207 # no word has a space
_grapevine() {
  COMPREPLY=()
  local cur="${COMP_WORDS[COMP_CWORD]}" prev="${COMP_WORDS[COMP_CWORD-1]}" at="" word
  for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    case "$at $word" in
`)
	for _, p := range places[1:] {
		fmt.Fprintf(&b, "      %q) at=%q ;;\n", p.path, p.path)
	}
	b.WriteString("    esac\n  done\n  case \"$at $prev\" in\n")
	for _, p := range places {
		for _, f := range p.flags {
			switch {
			case f.values != nil:
				at := fmt.Sprintf("%q", p.path+" "+f.text)
				if f.also != "" {
					at += fmt.Sprintf("|%q", p.path+" "+f.also)
				}
				fmt.Fprintf(&b, "    %s) COMPREPLY=($(compgen -W %q -- \"$cur\")); return ;;\n", at, strings.Join(f.values, " "))
			case f.value:
				fmt.Fprintf(&b, "    %q) return ;; # a file, by -o default\n", p.path+" "+f.text)
			}
		}
	}
	b.WriteString("  esac\n  case \"$at\" in\n")
	for _, p := range places {
		fmt.Fprintf(&b, "    %q) COMPREPLY=($(compgen -W %q -- \"$cur\")) ;;\n", p.path, joinWords(p.verbs, p.flags))
	}
	b.WriteString("  esac\n}\ncomplete -o default -F _grapevine grapevine\n")
	_, err := io.WriteString(out, b.String())
	return err
}

// writeZsh writes a function like that of writeBash that also shows the help of each
// word.
func writeZsh(out io.Writer, places []position) error {
	var b strings.Builder
	b.WriteString(`#compdef grapevine
_grapevine() {
  local at="" word
  local -a verbs flags
  for word in "${(@)words[2,CURRENT-1]}"; do
    case "$at $word" in
`)
	for _, p := range places[1:] {
		fmt.Fprintf(&b, "      %s) at=%s ;;\n", quoted(p.path), quoted(p.path))
	}
	b.WriteString("    esac\n  done\n  case \"$at ${words[CURRENT-1]}\" in\n")
	for _, p := range places {
		for _, f := range p.flags {
			switch {
			case f.values != nil:
				fmt.Fprintf(&b, "    %s|%s) compadd -- %s; return ;;\n", quoted(p.path+" "+f.text), quoted(p.path+" "+cmp.Or(f.also, f.text)), strings.Join(f.values, " "))
			case f.value:
				fmt.Fprintf(&b, "    %s) _files; return ;;\n", quoted(p.path+" "+f.text))
			}
		}
	}
	b.WriteString("  esac\n  case \"$at\" in\n")
	for _, p := range places {
		fmt.Fprintf(&b, "    %s)\n      verbs=(%s)\n      flags=(%s) ;;\n", quoted(p.path), described(p.verbs), described(p.flags))
	}
	b.WriteString(`  esac
  [[ $#verbs -gt 0 && $PREFIX != -* ]] && _describe verb verbs && return
  [[ $PREFIX == -* ]] && _describe flag flags && return
  _files
}
if [[ $funcstack[1] == _grapevine ]]; then _grapevine "$@"; else compdef _grapevine grapevine; fi
`)
	_, err := io.WriteString(out, b.String())
	return err
}

// described formats words as TEXT:HELP for zsh's _describe.
func described(words []word) string {
	var out []string
	for _, w := range words {
		out = append(out, quoted(strings.ReplaceAll(w.text, ":", `\:`)+":"+w.help))
	}
	return strings.Join(out, " ")
}

// quoted quotes a text as one word for POSIX shells, zsh and fish.
func quoted(s string) string { return "'" + strings.ReplaceAll(s, "'", `'"'"'`) + "'" }

// writeFish writes one line for each word, and a function that tests whether the cursor
// is after the verbs that the word can follow.
func writeFish(out io.Writer, places []position) error {
	var b strings.Builder
	b.WriteString("# fish completion of grapevine\nfunction __grapevine_at\n  set -l at ''\n  for word in (commandline -opc)[2..]\n    switch \"$at $word\"\n      case")
	for _, p := range places[1:] {
		b.WriteString(" " + quoted(p.path))
	}
	b.WriteString("\n        set at \"$at $word\"\n    end\n  end\n  test \"$at\" = \"$argv\"\nend\ncomplete -c grapevine -f\n")
	for _, p := range places {
		here := "complete -c grapevine -n " + quoted("__grapevine_at "+quoted(p.path))
		for _, w := range p.verbs {
			fmt.Fprintf(&b, "%s -a %s -d %s\n", here, quoted(w.text), quoted(w.help))
		}
		if p.files {
			b.WriteString(here + " -F\n")
		}
		for _, f := range p.flags {
			line := fmt.Sprintf("%s -l %s -d %s", here, strings.TrimPrefix(f.text, "--"), quoted(f.help))
			if f.also != "" {
				line += " -s " + strings.TrimPrefix(f.also, "-")
			}
			switch {
			case f.values != nil:
				line += " -x -a " + quoted(strings.Join(f.values, " "))
			case f.value:
				line += " -r -F"
			}
			b.WriteString(line + "\n")
		}
	}
	_, err := io.WriteString(out, b.String())
	return err
}
