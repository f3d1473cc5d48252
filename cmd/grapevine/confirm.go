package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"
)

// destructive has the flag of verbs that delete, remove or revoke something.
type destructive struct {
	Yes bool `short:"y" help:"Do not ask for confirmation. The question is asked only in a terminal."`
}

// promptInput returns the reader for answers to prompts printed to errs, or nil if no user could
// see and answer them.
func promptInput(in *os.File, errs io.Writer) io.Reader {
	if term.IsTerminal(int(in.Fd())) && isTerminal(errs) {
		return in
	}
	return nil
}

// confirm prints to standard error what is about to be done, and through which node. In a terminal
// it prompts, and fails unless the answer is yes. The format starts with a verb.
func (d destructive) confirm(c *console, format string, args ...any) error {
	return d.ask(c, fmt.Sprintf("About to %s, through %s.", fmt.Sprintf(format, args...), c.client.Base()))
}

// ask is confirm with the whole sentence.
func (d destructive) ask(c *console, about string) error {
	if d.Yes || c.answers == nil {
		if !c.json { // JSON output names the target itself
			fmt.Fprintln(c.err, about)
		}
		return nil
	}
	fmt.Fprint(c.err, about, "\nContinue? [y/N] ")
	line := bufio.NewScanner(c.answers)
	if !line.Scan() {
		fmt.Fprintln(c.err)
	}
	if answer := strings.ToLower(strings.TrimSpace(line.Text())); answer == "y" || answer == "yes" {
		return nil
	}
	return &hinted{errors.New("canceled; nothing was changed"), "to go ahead, run it again and answer y, or add --yes"}
}
