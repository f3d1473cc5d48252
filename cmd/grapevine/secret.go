package main

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/platform/secrets"
	"grapevine/services/social"
)

// revokedAdvice says what to do with a revoked node.
const revokedAdvice = "disable its service, and take it out of DNS and load balancers; to use the machine again, start it with an empty --data, the current secret and --join"

type secretVerbs struct {
	Show   secretVerb      `cmd:"" default:"withargs" help:"Show which secret is in use, and the progress of a rotation."`
	Rotate rotateVerb      `cmd:"" help:"Change the secret of a running cluster."`
	Reset  resetSecretVerb `cmd:"" help:"Let a stopped node start with another secret than it had."`
}

type secretVerb struct {
	operator `embed:""`
}

// Help implements kong.HelpProvider.
func (secretVerb) Help() string {
	return `Secrets are named by IDs, which do not reveal them.

  grapevine secret --data /var/lib/grapevine`
}

func (v *secretVerb) Run(c *console) (err error) {
	if c.client, err = v.client(c); err != nil {
		return err
	}
	s, err := c.client.Secret(c.ctx)
	if err != nil {
		return c.withAdvice(err)
	}
	if c.json {
		return c.encode(s)
	}
	fmt.Fprintf(c.out, "secret:   %s\n", s.ID)
	if s.Since != nil {
		fmt.Fprintf(c.out, "since:    %s\nearlier:  %s\n", s.Since.Format(time.RFC3339), strings.Join(s.Earlier, ", "))
	}
	if r := s.Rotation; r != nil {
		fmt.Fprintf(c.out, "rotation: to %s, %s; waiting for %s\n", r.To, r.Phase, orDash(c.namesOf(r.Waiting)))
	}
	if len(s.Revoked) > 0 {
		fmt.Fprintf(c.out, "revoked:  %s\n", c.namesOf(s.Revoked))
	}
	return nil
}

type rotateVerb struct {
	operator    `embed:""`
	destructive `embed:""`
	keeping     `embed:""`

	Replace       []string      `enum:"logins,api-keys,federation-keys,push-key,certificate,all" placeholder:"KIND" help:"Replace these too: ${enum}. With logins, everyone logs in again."`
	NewSecretFile string        `placeholder:"FILE" help:"File with the new secret, which is generated if it does not exist. By default, the new secret replaces the one in the secret file."`
	Timeout       time.Duration `default:"10m" help:"Time to wait. The nodes continue after that. (${default})"`
}

// Help implements kong.HelpProvider.
func (rotateVerb) Help() string {
	return `The cluster keeps serving. Afterwards the old secret opens no connection and makes no valid token.
Each node writes the new secret to its secret file, and keeps the old one beside it for old backups.
If the command or a node is interrupted, the nodes continue; run it again to follow them.
It sends the new secret, so it works only on a node's machine, or over HTTPS.

  grapevine secret rotate --data /var/lib/grapevine
  grapevine secret rotate --replace logins --data /var/lib/grapevine

The application keys, webhooks and invitations that the operator has created end, since a leaked token
may have. The command lists them first. Name those that you recognize:

  grapevine secret rotate --keep warehouse --data /var/lib/grapevine

Members' logins and API keys, federation keys, push subscriptions and the certificate are kept unless you
replace them. Whoever has both the old secret and a node's disk can work them out, so after a theft:

  grapevine forget web-3 --revoke --data /var/lib/grapevine
  grapevine secret rotate --replace all --data /var/lib/grapevine`
}

// rotated is the result of grapevine secret rotate.
type rotated struct {
	client.Secret
	Changed       bool   `json:"changed"` // false if the cluster had this secret already
	SecretFile    string `json:"secret_file"`
	OldSecretFile string `json:"old_secret_file,omitempty"`

	Ended []social.Access `json:"ended,omitempty"` // what the operator had created, and has not kept
}

func (v *rotateVerb) Run(c *console) error {
	api, err := v.client(c)
	if err != nil {
		return err
	}
	file := v.secretFile(c)
	if file == "" && v.NewSecretFile == "" {
		return usage{errors.New("with --token, say where the new secret goes, with --new-secret-file FILE")}
	}
	pending := cmp.Or(v.NewSecretFile, config.PendingSecretPath(file))
	next, err := config.Config{SecretFile: pending}.FindSecret()
	exists := err == nil
	if err != nil && !errors.Is(err, config.ErrNoSecret) {
		return &hinted{err, "the file must hold 64 hex digits; to have a secret generated, remove it"}
	}
	now, err := api.Secret(c.ctx)
	if exists && client.StatusOf(err) == http.StatusUnauthorized { // the nodes have finished since an earlier run
		api = api.With(client.WithToken(next.OperatorToken()))
		now, err = api.Secret(c.ctx)
	}
	if err != nil {
		return withSecretAdvice(c, err)
	}
	if to := api.OperatorBase(); !isPrivateConnection(to) {
		return &hinted{
			fmt.Errorf("the new secret would cross the network unencrypted, to %s; nothing was changed", to),
			"run this on a node's machine with --data DIR, or give --node an https:// URL or the end of an SSH tunnel",
		}
	}
	switch own, _ := findSecret(file, v.Data); {
	case v.NewSecretFile != "":
	case now.Rotation != nil && now.Rotation.To == own.ID(): // a node has replaced the file already
		next, exists = own, true
	case now.Rotation == nil && next == own: // it is left over from a finished rotation
		next, exists = config.Secret{}, false
	}
	c.client = api
	if now.Rotation != nil && (!exists || now.Rotation.To != next.ID()) {
		return &hinted{
			fmt.Errorf("the secret is already being changed to %s, which is not in %s", now.Rotation.To, pending),
			"run the command again where it was begun; `grapevine secret --secret-file FILE` shows its progress",
		}
	}
	kept, ended, err := v.planRotation(c, now, next)
	if err != nil {
		return err
	}
	warnOfEarlierBackups(c, now, next)
	if err := v.confirmRotation(c, now, next); err != nil {
		return err
	}
	if !exists {
		if next, err = config.MakeSecret(pending); err != nil {
			return &hinted{fmt.Errorf("saving the new secret: %w", err), "name a file that you can write with --new-secret-file FILE"}
		}
	}
	rotation := client.NewSecret{Secret: hex.EncodeToString(next[:]), Replace: v.groups(), Keep: idsOf(kept)}
	if _, err := api.RotateSecret(c.ctx, rotation); err != nil {
		return withSecretAdvice(c, err)
	}
	c.client = api.With(client.WithToken(next.OperatorToken()))
	out := rotated{SecretFile: pending, Changed: now.Rotation != nil || now.ID != next.ID(), Ended: ended}
	if out.Secret, err = v.wait(c, pending); err != nil {
		return err
	}
	return v.finish(c, out, file, next)
}

// isPrivateConnection reports whether requests to a URL are encrypted, or stay on this machine.
func isPrivateConnection(base string) bool {
	u, err := url.Parse(base)
	if err != nil {
		return false
	}
	if u.Scheme == "https" || client.OnLoopback(base) {
		return true
	}
	if proxy, err := http.ProxyFromEnvironment(&http.Request{URL: u}); proxy != nil || err != nil {
		return false
	}
	ip := net.ParseIP(u.Hostname())
	own, _ := net.InterfaceAddrs() // without them, the address counts as another machine's
	return ip.IsUnspecified() || slices.ContainsFunc(own, func(a net.Addr) bool {
		network, ok := a.(*net.IPNet)
		return ok && network.IP.Equal(ip)
	})
}

// secretFile returns the file from which the operator token is derived, or "" if it is given.
func (v *rotateVerb) secretFile(c *console) string {
	switch {
	case v.SecretFile != "":
		return v.SecretFile
	case v.Data != "":
		return secretFileOf(v.Data)
	}
	return c.secret
}

func (v *rotateVerb) groups() (names []string) {
	for _, g := range secrets.Groups() {
		if slices.Contains(v.Replace, "all") || slices.Contains(v.Replace, string(g)) {
			names = append(names, string(g))
		}
	}
	return names
}

// planRotation is keeping.plan, unless the rotation has been begun already.
func (v *rotateVerb) planRotation(
	c *console, now client.Secret, next config.Secret,
) (kept, ended []social.Access, err error) {
	if now.Rotation != nil || now.ID == next.ID() {
		return nil, nil, nil
	}
	if h, err := c.client.Health(c.ctx); len(v.Keep) > 0 && err == nil && (h.Upgrade == nil || !h.Upgrade.Finalized) {
		return nil, nil, &hinted{
			errors.New("--keep works only once the upgrade is finalized; nothing was changed"),
			"rotate without it, or first run `grapevine upgrade finalize --secret-file FILE`",
		}
	}
	kept, ended, err = v.plan(c, social.EndingAll)
	isKey := func(a social.Access) bool { return a.Kind == social.AccessApplicationKey }
	switch {
	case errors.As(err, new(usage)):
	case err != nil:
		err = c.withAdvice(err)
	case slices.ContainsFunc(kept, isKey) && slices.Contains(v.groups(), string(secrets.APIKeys)):
		err = usage{errors.New("--replace api-keys replaces every application key, so --keep cannot name one")}
	}
	return kept, ended, err
}

// confirmRotation names the nodes that get the new secret, and what else is replaced.
func (v *rotateVerb) confirmRotation(c *console, now client.Secret, next config.Secret) error {
	members, err := c.client.Members(c.ctx)
	if err != nil {
		return c.withAdvice(err)
	}
	c.cacheNames(members)
	var nodes []string
	for _, m := range members {
		if m.Alive {
			nodes = append(nodes, nameAndID(m))
		}
	}
	switch {
	case now.Rotation != nil:
		return v.confirm(c, "continue giving the new secret to %s, and replacing %s", strings.Join(nodes, ", "), listOr(now.Rotation.Replaces, "nothing else"))
	case now.ID == next.ID() && now.Since != nil:
		return nil // the nodes have finished this rotation
	}
	return v.confirm(c, "give a new secret to %s, and replace %s", strings.Join(nodes, ", "), listOr(v.groups(), "nothing else"))
}

func listOr(items []string, none string) string { return cmp.Or(strings.Join(items, ", "), none) }

// withSecretAdvice adds advice to an error of the routes that shut a machine out.
func withSecretAdvice(c *console, err error) error {
	switch client.StatusOf(err) {
	case http.StatusConflict:
		return &hinted{err, "do that, then run this command again"}
	case http.StatusUnprocessableEntity:
		return &hinted{err, "remove the file with the new secret, to have one generated"}
	}
	return c.withAdvice(err)
}

// wait returns when every living node accepts only the new secret.
func (v *rotateVerb) wait(c *console, pending string) (client.Secret, error) {
	ctx, cancel := context.WithTimeout(c.ctx, v.Timeout)
	defer cancel()
	poll := time.NewTicker(pollEvery)
	defer poll.Stop()
	for said := ""; ; {
		s, err := c.client.Secret(ctx)
		switch {
		case err == nil && s.Rotation == nil:
			return s, nil
		case client.StatusOf(err) == http.StatusUnauthorized:
			return s, &hinted{errors.New("the node has dropped this rotation, as it does if another was begun at the same time"), "run `grapevine secret` with the secret file of a node"}
		case err == nil && len(s.Rotation.Waiting) > 0 && !c.json:
			if line := "waiting for " + c.namesOf(s.Rotation.Waiting); line != said {
				said = line
				fmt.Fprintln(c.err, line)
			}
		}
		select { // after an error too, since the node may be restarting
		case <-poll.C:
		case <-ctx.Done():
			if errors.Is(err, ctx.Err()) {
				err = nil
			}
			return s, &hinted{
				errors.Join(errors.New("the rotation has not finished yet"), err),
				"the nodes continue by themselves, and `grapevine status` says what they wait for; keep " + pending + ", and run this command again",
			}
		}
	}
}

// finish replaces the secret file, unless a node has or the operator has named another, and reports the result.
func (v *rotateVerb) finish(c *console, out rotated, file string, next config.Secret) error {
	again := "run this command with a --new-secret-file that does not exist yet"
	if v.NewSecretFile == "" {
		if err := config.ReplaceSecret(file, next); err != nil {
			return &hinted{fmt.Errorf("the cluster has the new secret, but %s does not: %w", file, err), "put the content of " + out.SecretFile + " into it, and keep the old secret for old backups"}
		}
		out.SecretFile, out.OldSecretFile = file, config.EarlierSecretPath(file, out.Earlier[len(out.Earlier)-1])
		again = "run this command again"
	}
	switch {
	case len(out.ExposedTo) > 0:
		return &hinted{fmt.Errorf("the cluster uses the secret in %s, which %s got before being revoked", out.SecretFile, c.namesOf(out.ExposedTo)), "to rotate once more, " + again}
	case c.json:
		return c.encode(out)
	case !out.Changed:
		fmt.Fprintf(c.out, "Nothing was changed or replaced now: the nodes had already finished the rotation to the secret in %s (%s), begun at %s.\nTo rotate once more, %s.\n",
			out.SecretFile, out.ID, out.Since.Format(time.RFC3339), again)
		return nil
	}
	fmt.Fprintf(c.out, "The cluster secret is changed. The new one (%s) is in %s: keep a copy elsewhere, since backups from now on need it.\n", out.ID, out.SecretFile)
	fmt.Fprintf(c.out, "Earlier backups need the old one%s. Programs that use the operator token need the new token, from `grapevine token --secret-file FILE`.\n", within(out.OldSecretFile))
	fmt.Fprintln(c.out, "So does Prometheus, from `grapevine token --monitor --secret-file FILE`.")
	fmt.Fprintln(c.out, "If the token had leaked, also check who has a role, and the mail server, "+
		"where backups go, and the provider of single sign-on.")
	return nil
}

func within(file string) string {
	if file == "" {
		return ""
	}
	return ", which is in " + file
}

type resetSecretVerb struct {
	destructive `embed:""`
	Data        string `required:"" placeholder:"DIR" help:"Data directory of a stopped node on this machine."`
}

// Help implements kong.HelpProvider.
func (resetSecretVerb) Help() string {
	return `A node refuses to start with another secret than its data is from. Use this if the cluster's secret was
rotated without the node: it then joins with the new secret, and loses nothing.

  grapevine secret reset --data /var/lib/grapevine

If the secret is lost, run it on every node and give them all a new one. Then everyone logs in again,
API keys, federation keys and push subscriptions change, and two-factor login needs a recovery code.
The backups that the lost secret has encrypted cannot be read, so make a new one.
To change a secret that you still have, use grapevine secret rotate.`
}

func (v *resetSecretVerb) Run(c *console) error {
	if _, err := node.ReadID(v.Data); err != nil {
		return &hinted{fmt.Errorf("%s is not the data directory of a node: %w", v.Data, err), "check the path, and run this as the user that the node runs as"}
	}
	if record, _ := node.ReadRecord(v.Data); record.Running {
		return &hinted{fmt.Errorf("the node of %s is running", v.Data), "stop it first; to change the secret of a running cluster, use `grapevine secret rotate --data " + v.Data + "`"}
	}
	if err := v.ask(c, "About to let the node of "+v.Data+" start with any secret. Unless its cluster was rotated to that one, logins, keys and second factors stop working."); err != nil {
		return err
	}
	if err := node.ResetSecret(v.Data); errors.Is(err, node.ErrRevoked) {
		return &hinted{err, revokedAdvice}
	} else if err != nil {
		return &hinted{err, "run this as the user that the node runs as"}
	}
	return c.say(map[string]string{"data": v.Data}, "the node accepts the secret that it is given at its next start")
}

// warnOfUnreadable says what a restore could not decrypt.
func warnOfUnreadable(c *console, u client.Unreadable) {
	if u == (client.Unreadable{}) {
		return
	}
	fmt.Fprintln(c.err, "Warning: the backup is from a cluster with another secret, so this cluster cannot read:")
	for _, lost := range []struct {
		count        int
		what, effect string
	}{
		{u.SecondFactors, "second factor", "Two-factor login stays on, and needs a recovery code, or `grapevine user reset NAME --two-factor --secret-file FILE`"},
		{u.FederationKeys, "federation key", "These accounts get new ones, which other servers must fetch"},
		{u.PushSubscriptions, "push subscription", "These devices get no messages until they subscribe again"},
	} {
		if lost.count > 0 {
			fmt.Fprintf(c.err, "- %s. %s.\n", count(lost.count, lost.what), lost.effect)
		}
	}
	fmt.Fprintln(c.err, "Logins, API keys and queued email are lost too.\nTo do: if you have the old secret, restore again into a new cluster that is started with it")
}
