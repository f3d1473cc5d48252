// Command grapevine runs the nodes of a masterless social backend and inspects their cluster. It
// exits with 0 on success, 1 on failure and 2 on a usage error. Error messages end with advice on
// what to do next.
package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/alecthomas/kong"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/node/join"
	"grapevine/services/social"
)

// Exit codes.
const (
	exitOK     = 0
	exitFailed = 1
	exitUsage  = 2
)

// grammar is the command line.
type grammar struct {
	Node    string `placeholder:"URL" help:"URL of the node to query. Defaults to the node of --data, the current context, or http://127.0.0.1:7400."`
	CA      string `name:"ca" placeholder:"FILE" help:"PEM file of the certificate authorities to trust for https URLs. Defaults to the system's."`
	Context string `placeholder:"NAME" help:"Use this cluster, saved with grapevine context add."`
	Output  string `short:"o" default:"table" enum:"table,json" placeholder:"FORMAT" help:"Output format: ${enum}. (${default})"`

	Run        nodeVerb           `cmd:"" name:"node" help:"Start a node."`
	Status     statusVerb         `cmd:"" help:"Show whether the cluster is healthy and, if not, what to do."`
	Top        topVerb            `cmd:"" help:"Show live throughput, latency, backlogs and hot keys."`
	Doctor     doctorVerb         `cmd:"" help:"Check for problems, including early warning signs."`
	Tasks      tasksVerb          `cmd:"" help:"List the periodic tasks, with their last success and error."`
	Peers      peersVerb          `cmd:"" help:"List the nodes of the cluster."`
	RTT        rttVerb            `cmd:"" name:"rtt" help:"Show the round-trip time between all nodes."`
	Ring       ringVerbs          `cmd:"" help:"Show how the data is distributed, or plan a change."`
	Partitions partitionsVerb     `cmd:"" help:"List the partitions and the nodes that store them."`
	Locate     locateVerb         `cmd:"" help:"Show which nodes store an account, a post or a name."`
	Explain    explainVerb        `cmd:"" help:"Show what each node has stored for an account, a post or a follow, and why."`
	JoinToken  joinTokenVerb      `cmd:"" help:"Print the command with which a new machine joins the cluster."`
	Leave      leaveVerb          `cmd:"" help:"Move a running node's data to the others, then stop it."`
	Forget     forgetVerb         `cmd:"" help:"Remove a node that will never come back, and restore its copies on the others."`
	Repair     repairVerb         `cmd:"" help:"Compare a node's data with the other nodes now."`
	Intended   confirmClusterVerb `cmd:"" name:"confirm-cluster" help:"Tell a node that its new cluster is not a mistake."`
	Certs      certificateVerbs   `cmd:"" name:"certificate" help:"Renew the TLS certificate early."`
	Upgrade    upgradeVerbs       `cmd:"" help:"Show or finalize an upgrade."`
	Secret     secretVerbs        `cmd:"" help:"Show or change the cluster secret."`
	Token      tokenVerb          `cmd:"" help:"Print the operator token, or one that only monitors."`
	Apps       applicationVerbs   `cmd:"" name:"applications" help:"List, create or revoke application keys."`
	User       userVerbs          `cmd:"" help:"Moderate an account, set its role, or reset its password."`
	Report     reportVerbs        `cmd:"" help:"List and resolve reports, or read the audit log."`
	Community  communityVerbs     `cmd:"" help:"Set up the community: sign-ups, rules and other servers."`
	Federation federationVerb     `cmd:"" help:"List the other servers, with their followers, backlog and errors."`
	Trends     trendVerbs         `cmd:"" help:"Remove a post, link or hashtag from the trends, or put it back."`
	Emoji      emojiVerbs         `cmd:"" help:"List, add or remove custom emoji."`
	Announce   announceVerbs      `cmd:"" name:"announcements" help:"Publish, change or remove announcements to all members."`
	LogIns     logInVerbs         `cmd:"" name:"logins" help:"List or revoke an account's logins."`
	Posts      ownPostVerbs       `cmd:"" help:"Limit and hide the replies to an account's posts, and delete old posts automatically."`
	Access     accessVerbs        `cmd:"" help:"List what has access to an account, or enable it again."`
	Keys       keyVerbs           `cmd:"" help:"List, create or revoke an account's S3 access keys."`
	Jobs       jobVerbs           `cmd:"" help:"List and manage an account's queues and jobs."`
	Webhooks   webhookVerbs       `cmd:"" help:"Send the public events of all accounts to your own server."`
	Bench      benchVerb          `cmd:"" help:"Measure the cluster under a small load."`
	Bulk       bulkVerb           `cmd:"" help:"Import accounts, follows, posts and likes from another system."`
	Migrate    migrateVerbs       `cmd:"" help:"Take over a Mastodon server."`
	Export     exportVerb         `cmd:"" help:"Write accounts, posts, follows and likes to files for analysis."`
	Insights   insightsVerb       `cmd:"" help:"Count sign-ups, active accounts and posts by day, week or month."`
	Backup     backupVerbs        `cmd:"" help:"Back up the cluster to a file."`
	Restore    restoreVerb        `cmd:"" help:"Restore a cluster, or one account, from a backup."`
	Overdue    overdueVerbs       `cmd:"" help:"Release or drop the work that came due before a restore."`
	Replica    replicaVerb        `cmd:"" help:"Keep a SQL database in sync with the cluster."`
	Contexts   contextVerbs       `cmd:"" name:"context" help:"Save clusters under short names, for --context."`
	Config     configVerbs        `cmd:"" help:"Show a node's settings, or store settings in the cluster."`
	Version    versionVerb        `cmd:"" help:"Print the version of this program and of its formats."`
	Completion completionVerb     `cmd:"" help:"Print a completion script for your shell."`
	Convert    convertVerb        `cmd:"" name:"convert-picture" hidden:"" help:"Convert an image for a node."`
}

func newGrammar() grammar {
	g := grammar{Run: nodeVerb{newSettings()}}
	g.Config.Print.Settings, g.Config.Set.Given = newSettings(), kong.Plugins{config.ClusterFlags()}
	return g
}

// console holds what the verbs share: the cluster to query, and the output settings.
type console struct {
	ctx          context.Context
	client       *client.Client
	given        target // from flags and the environment
	named        bool   // --node or --context selects the node
	clusterFlags string // the flags that selected this cluster, each preceded by a space
	secret       string // the secret file from the context or the environment, "" for none
	json         bool
	colour       bool
	out          io.Writer
	err          io.Writer
	answers      io.Reader         // input for prompts; nil without a terminal
	names        map[string]string // node names by id; nil until first needed
	command      *kong.Node        // the one that runs
	operator     operator          // its flags for the secret, if it has any
}

// hinted is an error with advice on what to do about it.
type hinted struct {
	error
	do string
}

func (h *hinted) Unwrap() error { return h.error }

// usage is an error in how the command was called.
type usage struct{ error }

// Substrings of the errors that net/http returns if only one side uses TLS.
const (
	inClear   = "server gave HTTP response to HTTPS client"
	encrypted = "Client sent an HTTP request to an HTTPS server"
)

// errQuiet makes the command fail without a message, because its output already says why.
var errQuiet = errors.New("said already")

func main() {
	os.Exit(run(os.Args[1:], os.Stdout, os.Stderr))
}

// run executes the command and returns its exit code.
func run(args []string, out, errs io.Writer, options ...client.Option) (code int) {
	type exit int
	defer func() { // kong ends --help by calling Exit
		if p := recover(); p != nil {
			e, ok := p.(exit)
			if !ok {
				panic(p)
			}
			code = int(e)
		}
	}()
	g := newGrammar()
	parser, err := kong.New(&g, append(helpOptions(),
		kong.Name("grapevine"),
		kong.Description("A masterless social backend."),
		kong.Writers(out, errs),
		kong.Exit(func(code int) { panic(exit(code)) }),
		kong.DefaultEnvars("GRAPEVINE"),
		kong.PostBuild(foldEnums),
	)...)
	if err != nil {
		panic(err) // the grammar is wrong
	}
	if len(args) == 0 {
		missing := cmp.Or(printOverview(errs, parser.Model), errors.New("the command is missing"))
		return report(errs, parser.Model.Node, usage{missing})
	}
	parsed, err := parser.Parse(withHelpFlag(args))
	if misuse, ok := errors.AsType[*kong.ParseError](err); ok {
		return reportMisuse(errs, misuse)
	} else if err != nil {
		return report(errs, parser.Model.Node, usage{err})
	}
	command := parsed.Selected()
	c, err := newConsole(g, out, errs, options...)
	if err != nil {
		return report(errs, command, err)
	}
	defer c.client.Close()
	c.command = command
	if verb, ok := command.Target.Addr().Interface().(interface{ flags() operator }); ok {
		c.operator = verb.flags()
	}
	if err := useDataDir(c, parsed); err != nil {
		return report(errs, command, err)
	}
	return report(errs, command, c.explainFailure(parsed.Run(c)))
}

// newConsole returns the console for the global flags.
func newConsole(g grammar, out, errs io.Writer, options ...client.Option) (*console, error) {
	given := target{Node: g.Node, CA: g.CA}
	asked, err := resolveTarget(given, g.Context)
	if err != nil {
		return nil, err
	}
	if _, port, ok := strings.Cut(asked.Node, ":"); ok && !strings.HasPrefix(port, "//") {
		asked.Node = "http://" + asked.Node // HOST:PORT, as a node prints its address
	}
	if u, err := url.ParseRequestURI(asked.Node); err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return nil, usage{fmt.Errorf("--node: %q must be a URL such as %s", asked.Node, defaultNode)}
	}
	if asked.Node == defaultNode {
		options = append(options, client.WithAdmin(defaultAdmin))
	}
	if asked.CA != "" {
		pem, err := os.ReadFile(asked.CA)
		if err != nil {
			return nil, usage{fmt.Errorf("--ca: %w", err)}
		}
		trusted, err := client.TrustCA(pem)
		if err != nil {
			return nil, usage{fmt.Errorf("--ca: %s: %w", asked.CA, err)}
		}
		options = append(options, trusted)
	}
	return &console{
		ctx: context.Background(), client: client.New(asked.Node, options...), given: given, clusterFlags: g.clusterFlags(), secret: cmp.Or(asked.SecretFile, os.Getenv("GRAPEVINE_SECRET_FILE")),
		named: g.Node != "" || g.Context != "", answers: promptInput(os.Stdin, errs),
		json: g.Output == "json", colour: coloured(out), out: out, err: errs,
	}, nil
}

// clusterFlags returns the flags that select the cluster, each preceded by a space.
func (g grammar) clusterFlags() (flags string) {
	for _, flag := range []struct{ name, value string }{{"context", g.Context}, {"node", g.Node}, {"ca", g.CA}} {
		if flag.value != "" {
			flags += " --" + flag.name + " " + flag.value
		}
	}
	return flags
}

// report prints the error of a command and what to do about it, and returns the exit code.
func report(w io.Writer, command *kong.Node, err error) int {
	if err == nil {
		return exitOK
	}
	var u usage
	if errors.As(err, &u) {
		fmt.Fprintf(w, "grapevine: %v\nTo do: see %s.\n", u.error, helpCommand(command))
		return exitUsage
	}
	if refusal, ok := errors.AsType[*join.Refusal](err); ok { // a wrong setting, after which systemd does not restart the node
		fmt.Fprintf(w, "grapevine: %s\nTo do: %s\n", refusal.Reason, refusal.Do)
		return exitUsage
	}
	if errors.Is(err, errQuiet) {
		return exitFailed
	}
	fmt.Fprintf(w, "grapevine: %v\n", err)
	var h *hinted
	if errors.As(err, &h) {
		fmt.Fprintf(w, "To do: %s\n", h.do)
	}
	return exitFailed
}

// withAdvice adds advice to the error of a request to the node.
func (c *console) withAdvice(err error) error {
	if err == nil {
		return nil
	}
	var p *client.Problem
	if errors.As(err, &p) {
		do := "see the node's log for more"
		switch {
		case strings.Contains(p.Error(), encrypted):
			do = "use https:// instead of http:// in the node's URL"
		case p.Kind() == client.KindAdminOnly:
			do = "pass that address with --node URL, or pass the cluster secret with --secret-file FILE to find it automatically. If it is a loopback address, " +
				"run this command on the node's machine"
		case p.Kind() == client.KindRevoked:
			do = revokedAdvice
		case p.Detail == social.ErrUpgrading.Error():
			do = "finish the upgrade; `grapevine status` says what it waits for"
		case p.RetryAfter > 0:
			do = "try again in a moment, or try another node with --node URL"
		case p.Detail == social.ErrMembersOnly.Error(), p.Code == social.CodeUnauthenticated:
			do = noSecret
		case p.Status == http.StatusUnauthorized || p.Status == http.StatusForbidden:
			do = "pass this cluster's secret with --secret-file FILE"
		case p.Status == http.StatusNotFound:
			do = "check the names and ids: " + helpCommand(c.command.Parent) + " names commands that list them"
		case p.Status < http.StatusTooManyRequests:
			do = "correct that, and run the command again; " + helpCommand(c.command) + " describes its arguments"
		}
		return &hinted{err, do}
	}
	do := "start a node with `grapevine node --data DIR`, or specify a running one with --node URL or GRAPEVINE_NODE"
	switch {
	case errors.As(err, new(*tls.CertificateVerificationError)):
		do = "pass the CA certificate with --ca FILE, and use the host name that is in the node's certificate"
	case strings.Contains(err.Error(), inClear):
		do = "the node does not use TLS: use http:// instead of https://"
	}
	return &hinted{fmt.Errorf("no node answers at %s: %w", c.client.Base(), err), do}
}
