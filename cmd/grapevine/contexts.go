package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// contexts are the clusters that the user has named. They are stored in a file in the
// user's configuration directory.
type contexts struct {
	Current string            `json:"current,omitempty"` // "" for none
	Known   map[string]target `json:"contexts"`
}

// target is how to reach a cluster and, for the operator, where its secret is.
type target struct {
	Node       string `json:"node"`
	SecretFile string `json:"secret_file,omitempty"`
	CA         string `json:"ca,omitempty"`
}

// contextsPath returns the path of the contexts file.
func contextsPath() (string, error) {
	dir, err := os.UserConfigDir()
	if err != nil {
		return "", &hinted{fmt.Errorf("finding the user's configuration directory: %w", err), "set HOME or XDG_CONFIG_HOME"}
	}
	return filepath.Join(dir, "grapevine", "contexts.json"), nil
}

// loadContexts reads the contexts file. There are no contexts if the file does not exist, or if the
// user (a service, for example) has no readable configuration directory.
func loadContexts() (contexts, error) {
	all := contexts{Known: map[string]target{}}
	path, err := contextsPath()
	if err != nil {
		return all, nil
	}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.ENOTDIR) { // a service's home directory may be /dev/null
		return all, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &all)
	}
	if err != nil {
		return all, &hinted{fmt.Errorf("reading the contexts in %s: %w", path, err), "fix the file, or delete it and add the contexts again"}
	}
	if all.Known == nil {
		all.Known = map[string]target{}
	}
	return all, nil
}

// save replaces the file atomically. Only the user can read it.
func (all contexts) save() error {
	path, err := contextsPath()
	if err != nil {
		return err
	}
	text, err := json.MarshalIndent(all, "", "  ")
	if err == nil {
		err = os.MkdirAll(filepath.Dir(path), 0o700)
	}
	if err == nil {
		err = os.WriteFile(path+".new", append(text, '\n'), 0o600)
	}
	if err == nil {
		err = os.Rename(path+".new", path)
	}
	if err != nil {
		return fmt.Errorf("writing the contexts: %w", err)
	}
	return nil
}

// names lists the contexts, for messages.
func (all contexts) names() string {
	if len(all.Known) == 0 {
		return "none yet"
	}
	return strings.Join(slices.Sorted(maps.Keys(all.Known)), ", ")
}

// find returns the context of this name.
func (all contexts) find(name string) (target, error) {
	found, ok := all.Known[name]
	if !ok {
		return target{}, &hinted{
			fmt.Errorf("there is no context %q; there are %s", name, all.names()),
			"`grapevine context add " + name + " --node URL` creates it",
		}
	}
	return found, nil
}

// defaultNode is the node to query if neither a flag nor a context names one.
const defaultNode = "http://127.0.0.1:7400"

// defaultAdmin is the --admin address to try if defaultNode does not report its own.
const defaultAdmin = "http://127.0.0.1:7403"

// resolveTarget returns the cluster to query. In order of precedence it uses --node, --context, the
// current context and defaultNode. It does not read the contexts file if --node is given without
// --context.
func resolveTarget(given target, context string) (target, error) {
	if given.Node != "" && context == "" {
		return given, nil
	}
	all, err := loadContexts()
	if err != nil {
		return target{}, err
	}
	found := target{Node: defaultNode}
	if name := context; name != "" || all.Current != "" {
		if name == "" {
			name = all.Current
		}
		if found, err = all.find(name); err != nil {
			return target{}, err
		}
	}
	found.Node = cmp.Or(given.Node, found.Node)
	found.CA = cmp.Or(given.CA, found.CA)
	return found, nil
}

// contextVerbs manage the saved contexts.
type contextVerbs struct {
	List   contextListVerb   `cmd:"" default:"1" help:"List the saved contexts."`
	Add    contextAddVerb    `cmd:"" help:"Save the cluster of --node under a name."`
	Use    contextUseVerb    `cmd:"" help:"Make a context the current one."`
	Remove contextRemoveVerb `cmd:"" help:"Remove a saved context."`
}

type contextListVerb struct{}

// Help implements kong.HelpProvider.
func (contextListVerb) Help() string {
	return `The current context is marked with *.

  grapevine context list`
}

func (contextListVerb) Run(c *console) error {
	all, err := loadContexts()
	if err != nil {
		return err
	}
	t := head("", "context", "node", "secret file", "ca")
	for _, name := range slices.Sorted(maps.Keys(all.Known)) {
		mark := ""
		if name == all.Current {
			mark = "*"
		}
		k := all.Known[name]
		t.add(mark, name, k.Node, orDash(k.SecretFile), orDash(k.CA))
	}
	return c.show(all, t)
}

type contextAddVerb struct {
	Name       string `arg:"" help:"A name for the cluster."`
	SecretFile string `type:"path" placeholder:"FILE" help:"File with the cluster's secret, for commands that need the operator token."`
}

// Help implements kong.HelpProvider.
func (contextAddVerb) Help() string {
	return `The first context that you add becomes the current one. Adding a name again changes its node and,
if you give them, its files.

  grapevine context add prod --node https://10.0.0.7:7400 \
      --ca ca.pem --secret-file prod.secret
  grapevine status --context prod

Contexts are saved in grapevine/contexts.json in your configuration directory. --node and
GRAPEVINE_NODE override them.`
}

func (v *contextAddVerb) Run(c *console) error {
	if c.given.Node == "" {
		return usage{errors.New("context add: specify a node of the cluster with --node URL")}
	}
	all, err := loadContexts()
	if err != nil {
		return err
	}
	ca := c.given.CA
	if ca != "" {
		if ca, err = filepath.Abs(ca); err != nil {
			return fmt.Errorf("--ca: %w", err)
		}
	}
	known := all.Known[v.Name]
	all.Known[v.Name] = target{Node: c.given.Node, SecretFile: cmp.Or(v.SecretFile, known.SecretFile), CA: cmp.Or(ca, known.CA)}
	if all.Current == "" {
		all.Current = v.Name
	}
	return c.saveContexts(all, fmt.Sprintf("context %s is %s; %s is in use", v.Name, c.given.Node, all.Current))
}

type contextUseVerb struct {
	Name string `arg:"" help:"The context to use."`
}

// Help implements kong.HelpProvider.
func (contextUseVerb) Help() string {
	return `Commands then use this cluster, unless you pass --context or --node.

  grapevine context use prod`
}

func (v *contextUseVerb) Run(c *console) error {
	all, err := loadContexts()
	if err != nil {
		return err
	}
	found, err := all.find(v.Name)
	if err != nil {
		return err
	}
	all.Current = v.Name
	return c.saveContexts(all, fmt.Sprintf("context %s, %s, is in use", v.Name, found.Node))
}

type contextRemoveVerb struct {
	Name string `arg:"" help:"The context to remove."`
}

// Help implements kong.HelpProvider.
func (contextRemoveVerb) Help() string {
	return `The cluster itself is not changed.

  grapevine context remove prod`
}

func (v *contextRemoveVerb) Run(c *console) error {
	all, err := loadContexts()
	if err != nil {
		return err
	}
	if _, err := all.find(v.Name); err != nil {
		return err
	}
	delete(all.Known, v.Name)
	if all.Current == v.Name {
		all.Current = ""
	}
	return c.saveContexts(all, "context "+v.Name+" is removed")
}

// saveContexts saves the contexts and prints what has changed.
func (c *console) saveContexts(all contexts, what string) error {
	if err := all.save(); err != nil {
		return err
	}
	return c.say(all, what)
}
