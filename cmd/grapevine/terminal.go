package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/jedib0t/go-pretty/v6/text"
	"golang.org/x/term"

	"grapevine/services/social"
)

// watching has the flags of verbs that can refresh their output.
type watching struct {
	Watch bool          `help:"Refresh until Ctrl-C."`
	Every time.Duration `default:"2s" help:"Time between refreshes. (${default})"`
}

// minRefreshInterval is the shortest interval between refreshes.
const minRefreshInterval = 100 * time.Millisecond

// run calls answer once or, with --watch, until it is interrupted. On a terminal, each
// answer replaces the previous one. With --watch, errors of answer are shown, and the
// next refresh tries again.
func (w watching) run(c *console, answer func(*console) error) error {
	if !w.Watch {
		return answer(c)
	}
	ctx, stop := signal.NotifyContext(c.ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	tick := time.NewTicker(max(w.Every, minRefreshInterval))
	defer tick.Stop()
	for {
		var page bytes.Buffer
		turn := *c
		turn.ctx, turn.out = ctx, &page
		if err := answer(&turn); ctx.Err() == nil {
			var errs io.Writer = &page
			if c.json {
				errs = c.err // a program reads the output
			}
			report(errs, c.command, err)
			if err := c.writePage(page.Bytes()); err != nil {
				return err
			}
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
	}
}

// writePage writes a page in one call, so that the terminal does not flicker.
func (c *console) writePage(page []byte) error {
	if isTerminal(c.out) && !c.json {
		page = append([]byte("\x1b[H\x1b[2J"), page...)
	}
	_, err := c.out.Write(page)
	return err
}

// coloured reports whether output to w may have colours: only on a terminal, and unless
// the user has disabled them (https://no-color.org).
func coloured(w io.Writer) bool {
	return isTerminal(w) && os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"
}

// Colours for good and bad states, as SGR parameters (ECMA-48).
const (
	green = "32"
	red   = "31;1"
)

// paint colours a text if colours are enabled.
func (c *console) paint(colour, s string) string {
	if !c.colour {
		return s
	}
	return "\x1b[" + colour + "m" + s + "\x1b[0m"
}

// pause waits for d, and reports false if ctx ends first.
func pause(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// rows is the content of a table.
type rows struct {
	head table.Row
	body []table.Row
	asIs bool // do not capitalize the header, because it contains ids
}

func (r *rows) add(cells ...any) { r.body = append(r.body, cells) }

func head(names ...any) *rows { return &rows{head: names} }

// show prints v as JSON or r as a table, depending on --output.
func (c *console) show(v any, r *rows) error {
	if c.json {
		return c.encode(v)
	}
	c.table(r)
	return nil
}

// say prints v as JSON or the text, depending on --output. Commands in the text get this invocation's flags.
func (c *console) say(v any, text string) error {
	if c.json {
		return c.encode(v)
	}
	_, err := fmt.Fprintln(c.out, c.adaptAdvice(text))
	return err
}

func (c *console) encode(v any) error {
	b, err := social.JSON(v)
	if err != nil {
		return err
	}
	var out bytes.Buffer
	if err := json.Indent(&out, b, "", "  "); err != nil {
		return err
	}
	out.WriteByte('\n')
	_, err = out.WriteTo(c.out)
	return err
}

// table prints aligned columns without borders, so that other programs can read them. On
// a terminal, the header is bold.
func (c *console) table(r *rows) {
	w := table.NewWriter()
	style := table.StyleDefault
	style.Options = table.OptionsNoBordersAndSeparators
	style.Box.PaddingLeft = ""
	style.Box.PaddingRight = "  "
	if style.Format.Header = text.FormatUpper; r.asIs {
		style.Format.Header = text.FormatDefault
	}
	if c.colour {
		style.Color.Header = text.Colors{text.Bold}
	}
	w.SetStyle(style)
	w.SuppressTrailingSpaces()
	w.AppendHeader(r.head)
	w.AppendRows(r.body)
	fmt.Fprintln(c.out, w.Render())
}

func isTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}
