package main

import (
	"net/http"

	"grapevine/node/client"
)

type testEmailVerb struct {
	operator `embed:""`
	To       string `arg:"" name:"address" help:"The recipient."`
}

// Help implements kong.HelpProvider.
func (testEmailVerb) Help() string {
	return `The node that is asked sends it at once. If that fails, the error has the mail server's answer.

  grapevine config test-email ada@example.org --data /var/lib/grapevine`
}

func (v *testEmailVerb) Run(c *console) error {
	api, err := v.client(c)
	if err != nil {
		return err
	}
	err = api.SendTestEmail(c.ctx, v.To)
	if status := client.StatusOf(err); status == http.StatusConflict || status == http.StatusUnprocessableEntity {
		return &hinted{err, "check the address, and smtp and mail-from in " +
			"`grapevine config list --secret-file FILE` or among the node's own settings"}
	} else if err != nil {
		return c.withAdvice(err)
	}
	return c.say(map[string]string{"sent": v.To}, "The mail server has accepted it. Check that it arrives at "+v.To+".")
}
