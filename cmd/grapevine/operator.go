package main

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/integrations/changes"
	"grapevine/services/platform/secrets"
)

// operator has the flags that supply the operator token or its source. It is embedded by verbs that
// need or accept the token. For --data, see useDataDir.
type operator struct {
	Token      string `group:"shared" placeholder:"TOKEN" help:"The operator token, as printed by grapevine token. Prefer the environment variable, because other users of this machine can see flags."`
	SecretFile string `group:"shared" placeholder:"FILE" help:"File with the cluster's secret, from which the token is derived."`
	Data       string `group:"shared" placeholder:"DIR" help:"Data directory of a node on this machine. The command uses that node and its secret."`
}

// flags returns the operator's flags of a verb that embeds them.
func (o operator) flags() operator { return o }

// secretSource has the flags of verbs that use the cluster's secrets, and ask no node.
type secretSource struct {
	SecretFile string `placeholder:"FILE" help:"File with the cluster's secret."`
	Data       string `placeholder:"DIR" help:"Data directory of a node on this machine, whose secrets are used."`
}

// flags returns them as the operator's flags.
func (s secretSource) flags() operator { return operator{SecretFile: s.SecretFile, Data: s.Data} }

// noSecret is the advice if the secret is not found.
const noSecret = "pass the cluster secret with --secret-file FILE, or the data directory of a node with --data DIR"

// withToken returns a console that sends the operator token if one is configured, and reports
// whether it does. It is for verbs that show more to the operator than to a monitor. If only the context names a
// secret file, that file may be missing.
func (o operator) withToken(c *console) (within *console, operates bool, err error) {
	api, err := o.client(c)
	if err != nil && o == (operator{}) {
		return c, false, nil
	}
	if errors.Is(err, config.ErrNoSecret) && o == (operator{Data: os.Getenv("GRAPEVINE_DATA")}) {
		return c, false, nil // the node's secret is not in its data directory, as in a container
	}
	if err != nil {
		return nil, false, err
	}
	as := *c
	as.client = api
	return &as, !strings.HasPrefix(o.Token, secrets.MonitorPrefix), nil
}

// withOptionalToken is like withToken, but a secret that cannot be read is not an error.
func (o operator) withOptionalToken(c *console) *console {
	if as, _, err := o.withToken(c); err == nil {
		return as
	}
	return c
}

// client returns a client for the queried node that sends the operator token.
func (o operator) client(c *console) (*client.Client, error) {
	token := o.Token
	if token == "" {
		if o.SecretFile == "" && o.Data == "" {
			o.SecretFile = c.secret
		}
		if o.SecretFile == "" && o.Data == "" {
			return nil, usage{errors.New("this needs the operator token: pass the secret with --secret-file FILE or a node's directory with --data DIR, or set GRAPEVINE_TOKEN")}
		}
		secret, err := findSecret(o.SecretFile, o.Data)
		if errors.Is(err, os.ErrPermission) {
			return nil, &hinted{err, "run this as the user that the node runs as, or set GRAPEVINE_TOKEN to the token"}
		}
		if err != nil {
			return nil, &hinted{fmt.Errorf("the operator token: %w", err), noSecret}
		}
		token = secret.OperatorToken()
	}
	return c.client.With(client.WithToken(token)), nil
}

type tokenVerb struct {
	secretSource `embed:""`

	Monitor     bool   `env:"-" xor:"kind" help:"Print the monitoring token instead, which only reads the metrics and the state of the cluster."`
	Application string `xor:"kind" placeholder:"NAME" help:"Print a key for this application instead, which gives access only to the change feed."`
	keyReach    `embed:""`
	Days        int `default:"365" help:"How long the key is valid. (${default})"`
}

// Help implements kong.HelpProvider.
func (tokenVerb) Help() string {
	return `The token is derived from the cluster's secret. It gives full control over the cluster, through the
API and the console.

  grapevine token --data /var/lib/grapevine
  curl -X POST -H "Authorization: Bearer $(grapevine token --secret-file secret)" \
      http://127.0.0.1:7400/v1/cluster/repair

Give Prometheus the monitoring token instead. It also works for status, top, peers and ring. A
rotation of the secret ends both tokens.

  grapevine token --monitor --data /var/lib/grapevine

For a program that only reads the change feed, create an application key instead. This works
offline; grapevine applications lists the key after its first use, and can revoke it.

  grapevine token --application warehouse --private --secret-file secret
  grapevine token --application website --days 30 --secret-file secret`
}

func (v *tokenVerb) Run(c *console) error {
	if v.Data == "" && v.SecretFile == "" {
		return usage{fmt.Errorf("pass the secret with --secret-file FILE, or a node's directory with --data DIR")}
	}
	secret, err := findSecret(v.SecretFile, v.Data)
	if err != nil {
		return &hinted{err, noSecret}
	}
	token := secret.OperatorToken()
	if v.Monitor {
		token = secret.MonitorToken()
	}
	if v.Application != "" {
		if token, err = v.key(secret); err != nil {
			return usage{fmt.Errorf("--application: %w", err)}
		}
	}
	return c.say(map[string]string{"token": token}, token)
}

// key returns a key for an application.
func (v *tokenVerb) key(secret config.Secret) (string, error) {
	if v.Days < 1 {
		return "", errors.New("its key must be valid for at least a day")
	}
	return changes.NewKeys(secret.Key(changes.KeyPurpose)).Encode(changes.Key{
		Application: v.Application, Public: !v.Private, Issued: time.Now(), Until: time.Now().AddDate(0, 0, v.Days),
	})
}

type repairVerb struct {
	operator    `embed:""`
	destructive `embed:""`

	StartEmpty bool `env:"-" help:"Serve the lost partitions again, without their data."`
}

// Help implements kong.HelpProvider.
func (repairVerb) Help() string {
	return `Nodes continuously compare their data and copy what differs, so you rarely need this. It makes one
node sync with all others immediately.

  grapevine repair --data /var/lib/grapevine

Use --start-empty only when no disk with a copy of the lost partitions will return. It closes sign-up,
and makes the community members-only if its settings are lost.`
}

func (repairVerb) onOneNode() bool { return true }

func (v *repairVerb) Run(c *console) error {
	api, err := v.client(c)
	if err != nil {
		return err
	}
	if v.StartEmpty {
		return v.startEmpty(c, api)
	}
	if err := api.Repair(c.ctx); err != nil {
		return c.withAdvice(err)
	}
	if c.json {
		return c.encode(map[string]bool{"repairing": true})
	}
	fmt.Fprintln(c.out, "the node is now comparing its data with all others")
	return nil
}

func (v *repairVerb) startEmpty(c *console, api *client.Client) error {
	if err := v.confirm(c, "give up the data of all lost partitions, and close sign-up"); err != nil {
		return err
	}
	loss, err := api.StartEmpty(c.ctx)
	if client.StatusOf(err) == http.StatusConflict {
		return &hinted{err, "nothing was changed; `grapevine status` shows the state of each node"}
	}
	if err != nil {
		return c.withAdvice(err)
	}
	if len(loss.Partitions) == 0 {
		return c.say(loss, "no partition is lost; nothing was changed")
	}
	done := "starting " + count(len(loss.Partitions), "partition") + " empty; `grapevine status` shows when that is done"
	return c.say(loss, strings.Join(append([]string{done}, loss.ToDo...), "\n"))
}
