package main

type confirmClusterVerb struct {
	operator `embed:""`
}

// Help implements kong.HelpProvider.
func (confirmClusterVerb) Help() string {
	return `A node on an empty directory starts a new cluster. If nodes of an earlier cluster then call it, it
suspects a mistake, such as a disk that is not mounted, and stops serving. If you do want a new cluster at
that address, say so once:

  grapevine confirm-cluster --data /var/lib/grapevine`
}

func (confirmClusterVerb) onOneNode() bool { return true }

func (v *confirmClusterVerb) Run(c *console) error {
	api, err := v.client(c)
	if err != nil {
		return err
	}
	if err := api.ConfirmCluster(c.ctx); err != nil {
		return c.withAdvice(err)
	}
	return c.say(map[string]bool{"confirmed": true}, "the node keeps its cluster")
}
