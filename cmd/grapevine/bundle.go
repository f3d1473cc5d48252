package main

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"grapevine/node/client"
)

// bundle is the archive that doctor writes.
type bundle struct {
	tar *tar.Writer
	at  time.Time
}

// writeBundle writes the findings and the data behind them to a new file, without secrets or user
// data.
func writeBundle(c *console, path string, x examination, d diagnosis) (err error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return &hinted{fmt.Errorf("writing the bundle: %w", err), "choose a new file in a writable directory"}
	}
	defer func() {
		if err != nil {
			_ = os.Remove(path) // a partial bundle is useless
		}
	}()
	packed := gzip.NewWriter(f)
	b := bundle{tar.NewWriter(packed), time.Now()}
	err = b.fill(c, x, d)
	if err = errors.Join(err, b.tar.Close(), packed.Close(), f.Close()); err != nil {
		return fmt.Errorf("writing the bundle: %w", err)
	}
	return nil
}

func (b bundle) fill(c *console, x examination, d diagnosis) error {
	// The errors of tasks may name members.
	status := statusOf(x.overview)
	status.Problems, d.Findings = slices.Clone(status.Problems), slices.Clone(d.Findings)
	for i := range status.Problems {
		status.Problems[i].Cause = ""
	}
	for i := range d.Findings {
		d.Findings[i].Cause = ""
	}
	err := errors.Join(
		b.json("findings.json", d),
		b.json("status.json", status),
		b.json("ring.json", x.overview.Ring),
		b.json("command.json", map[string]any{"at": b.at.UTC(), "go": runtime.Version(), "os": runtime.GOOS + "/" + runtime.GOARCH, "environment": environment()}),
	)
	if x.links != nil {
		err = errors.Join(err, b.json("rtt.json", matrix(x.links)))
	}
	for _, r := range x.overview.Nodes {
		if r.Health == nil {
			continue
		}
		dir := "nodes/" + short(r.Member.ID) + "/"
		err = errors.Join(err, b.json(dir+"health.json", r.Health), b.json(dir+"members.json", r.Sees))
		figures, failed := metricsOf(c, r.Member)
		if failed != nil {
			figures = []byte("# " + failed.Error() + "\n")
		}
		err = errors.Join(err, b.file(dir+"metrics.txt", figures))
	}
	for _, a := range x.loads {
		if a.err == nil {
			err = errors.Join(err, b.json("nodes/"+short(a.member.ID)+"/load.json", redacted(a.value)))
		}
	}
	return err
}

// redacted returns l without the owners of the hot keys.
func redacted(l client.Load) client.Load {
	l.Hot.Keys = slices.Clone(l.Hot.Keys)
	for i := range l.Hot.Keys {
		l.Hot.Keys[i].Owner = ""
	}
	return l
}

// environment returns the GRAPEVINE_ variables. It masks values that are or may be
// secret.
func environment() []string {
	out := []string{}
	for _, pair := range os.Environ() {
		name, _, _ := strings.Cut(pair, "=")
		switch {
		case !strings.HasPrefix(name, "GRAPEVINE_"):
		case strings.Contains(name, "TOKEN") || strings.Contains(name, "SECRET") || strings.Contains(name, "PASSWORD"):
			out = append(out, name+"=********")
		default:
			out = append(out, pair)
		}
	}
	return out
}

func (b bundle) json(name string, v any) error {
	text, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	return b.file(name, append(text, '\n'))
}

func (b bundle) file(name string, content []byte) error {
	header := &tar.Header{Name: "grapevine/" + name, Mode: 0o600, Size: int64(len(content)), ModTime: b.at}
	if err := b.tar.WriteHeader(header); err != nil {
		return err
	}
	_, err := b.tar.Write(content)
	return err
}

// metricsOf fetches a node's metrics, which are only available from its own API.
func metricsOf(c *console, m client.Member) (figures []byte, err error) {
	err = queryMember(c.ctx, c.client, m, minTimeout, func(ctx context.Context, to *client.Client) (string, error) {
		h, err := to.Health(ctx)
		if err != nil {
			return "", err
		}
		body, err := to.Metrics(ctx)
		if err != nil {
			return "", err
		}
		defer body.Close()
		figures, err = io.ReadAll(body)
		return h.Node, err
	})
	return figures, err
}
