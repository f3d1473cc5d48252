//go:build !wasip1

package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"

	"grapevine/node/atomicfile"
	"grapevine/node/config"
	"grapevine/node/join"
)

// withCluster redeems the node's join token if it has not done so yet, and returns its configuration with the cluster's settings.
func withCluster(ctx context.Context, cfg config.Config, deps *Deps, log *slog.Logger) (_ config.Config, err error) {
	if cfg.JoinToken != "" {
		token, err := join.Parse(cfg.JoinToken)
		if err == nil {
			token.Addrs = slices.Concat(cfg.Join, token.Addrs)
			err = redeem(ctx, cfg, token, log)
		}
		if err != nil {
			return cfg, err
		}
		cfg.Join, deps.Cluster = token.Addrs, token.Cluster
	}
	if deps.Settings, err = cfg.ReadStored(); err != nil {
		return cfg, err
	}
	cfg = cfg.Inherit(deps.Settings)
	return cfg, cfg.Verify()
}

// redeem fetches the secret and the settings, unless the node has a secret. If it is refused, it leaves nothing behind.
func redeem(ctx context.Context, cfg config.Config, token join.Token, log *slog.Logger) error {
	secret, err := cfg.FindSecret()
	_, noIdentity := ReadID(cfg.Data)
	switch {
	case err == nil && noIdentity != nil && !token.IsFor(secret):
		return &join.Refusal{Reason: cfg.SecretPath() + " has another secret than the cluster of the join token", Do: otherClusterAdvice}
	case !errors.Is(err, config.ErrNoSecret):
		return err
	case hasData(cfg):
		return &join.Refusal{Reason: cfg.Data + " has the data of a node, but not its secret", Do: otherClusterAdvice + ", and pass its secret with --secret-file"}
	}
	dirs := []string{cfg.Data, filepath.Dir(cfg.SecretPath())}
	for _, dir := range dirs {
		if err := checkWritable(dir); err != nil { // before the token is spent
			return err
		}
	}
	grant, err := join.Redeem(ctx, token, new(net.Dialer).DialContext)
	if err != nil {
		return err
	}
	for _, dir := range dirs {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return err
		}
	}
	log.Info("the join token is accepted", "cluster", token.Cluster, "data", cfg.Data)
	return errors.Join(saveSettings(cfg, grant.Settings), cfg.SaveSecret(grant.Secret))
}

// checkWritable fails unless a file can be written to a directory or, if that does not exist, to the nearest one above it.
func checkWritable(dir string) error {
	f, err := os.CreateTemp(dir, ".grapevine-*")
	if above := filepath.Dir(dir); errors.Is(err, fs.ErrNotExist) && above != dir {
		return checkWritable(above)
	}
	if err != nil {
		return fmt.Errorf("data directory: %w", err)
	}
	_, err = f.WriteString("\n")
	return errors.Join(err, f.Close(), os.Remove(f.Name()))
}

func saveSettings(cfg config.Config, s config.Stored) error {
	content, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.Write(cfg.StoredPath(), content)
}
