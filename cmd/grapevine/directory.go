package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"

	"github.com/alecthomas/kong"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
)

// dataDirVerb is a verb that accepts --data to select a node. Every verb that embeds operator
// implements it.
type dataDirVerb interface {
	// useDataDir points c at the node that --data selects, or fails.
	useDataDir(c *console, exactly bool) error
	// onOneNode reports whether the result depends on which node is queried.
	onOneNode() bool
}

// useDataDir applies --data for the selected verb.
func useDataDir(c *console, called *kong.Context) error {
	if verb, ok := called.Selected().Target.Addr().Interface().(dataDirVerb); ok {
		return verb.useDataDir(c, verb.onOneNode())
	}
	return nil
}

func (operator) onOneNode() bool { return false }

// useDataDir implements dataDirVerb. It finds the node through its record, unless --node or
// --context names one. Either way, the node that responds must own the directory or, unless exactly
// is set, be another member of the same cluster.
func (o operator) useDataDir(c *console, exactly bool) error {
	if o.Data == "" {
		return nil
	}
	id, err := node.ReadID(o.Data)
	if errors.Is(err, fs.ErrNotExist) {
		// The directory may hold only the secret. The container image sets GRAPEVINE_DATA for
		// every command, with or without a node.
		if !exactly && (c.named || o.Data == os.Getenv("GRAPEVINE_DATA")) {
			return nil
		}
		return &hinted{fmt.Errorf("%s is not the data directory of a node", o.Data), "check the path, or " + withoutData}
	}
	if err != nil {
		return withDataDirAdvice(err)
	}
	record, err := node.ReadRecord(o.Data)
	switch {
	case c.named, errors.Is(err, fs.ErrNotExist): // a node that is starting has no record yet
	case err != nil:
		return withDataDirAdvice(err)
	case !record.Running:
		return &hinted{fmt.Errorf("the node of %s is not running", o.Data), "start it; to use another node, " + withoutData}
	case record.ServerName != "": // --node cannot express this, so advice does not get it
		c.client = c.client.At(record.URL).With(client.WithAdmin(record.Admin), client.WithServerName(record.ServerName))
	default:
		c.client = c.client.At(record.URL).With(client.WithAdmin(record.Admin))
		c.clusterFlags += " --node " + record.URL
	}
	return o.verify(c, string(id), exactly || !c.named)
}

// withoutData is the advice for a command that cannot use --data.
const withoutData = "replace --data (or GRAPEVINE_DATA) with --node URL and --secret-file FILE"

// withDataDirAdvice adds advice to an error from reading a data directory.
func withDataDirAdvice(err error) error {
	return &hinted{err, "check the path and run this as the user that the node runs as, or " + withoutData}
}

// verify fails unless the queried node has this id or, if exactly is not set, is in the same
// cluster as the node with this id.
func (o operator) verify(c *console, id string, exactly bool) error {
	const foreign = "belongs to another cluster"
	ctx, cancel := context.WithTimeout(c.ctx, minTimeout)
	defer cancel()
	members, err := o.withOptionalToken(c).client.Members(ctx)
	if client.StatusOf(err) == http.StatusUnauthorized && o == (operator{Data: o.Data}) { // it rejects the directory's secret
		return o.mismatch(c, id, foreign)
	}
	if err != nil {
		return c.withAdvice(err)
	}
	c.cacheNames(members)
	asked := selfOf(members)
	if asked.ID == id {
		return nil
	}
	if !slices.ContainsFunc(members, func(m client.Member) bool { return m.ID == id && (m.RingState != "" || m.Edge) }) {
		return o.mismatch(c, id, foreign)
	}
	if exactly {
		return o.mismatch(c, id, "is "+c.nameOf(asked.ID))
	}
	return nil
}

// mismatch returns the error for a queried node that is not the one that --data selects.
func (o operator) mismatch(c *console, id, what string) error {
	do := "add --node URL with the address of the directory's node"
	if c.named {
		do = "to use the directory's node, leave out --node and --context, and unset GRAPEVINE_NODE; to use the other one, replace --data with --secret-file FILE"
	}
	return &hinted{fmt.Errorf("%s belongs to node %s, but the node at %s %s", o.Data, c.nameOf(id), c.client.Base(), what), do}
}

// selfOf returns the member that answered.
func selfOf(members []client.Member) client.Member {
	for _, m := range members {
		if m.Self {
			return m
		}
	}
	return client.Member{}
}

// findSecret reads the secret from file if that is set, and otherwise from the secret file of the
// node in the data directory. If that node has been rotated to a later one, it returns that.
func findSecret(file, data string) (config.Secret, error) {
	if file == "" {
		file = secretFileOf(data)
	}
	secret, err := config.Config{SecretFile: file}.FindSecret()
	if err == nil && data != "" {
		secret = node.CurrentSecret(data, secret)
	}
	return secret, err
}

// secretFileOf returns the --secret-file with which the node of a directory last started, and
// DIR/secret if it had none or the file is gone.
func secretFileOf(data string) string {
	if record, err := node.ReadRecord(data); err == nil && record.SecretFile != "" {
		if _, err := os.Stat(record.SecretFile); !errors.Is(err, fs.ErrNotExist) {
			return record.SecretFile
		}
	}
	return filepath.Join(data, "secret")
}
