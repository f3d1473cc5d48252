package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"grapevine/node/apitypes"
	"grapevine/node/client"
	"grapevine/node/ops/finding"
	"grapevine/store/archive"
)

// restoreFiles runs restore --files.
func (v *restoreVerb) restoreFiles(c *console, api *client.Client, file *archive.Stored) error {
	file.SkipDamagedBlocks = true // it may have the wanted ones all the same
	healed, lost, err := api.RestoreFiles(c.ctx, file)
	if err != nil {
		return v.accountFailed(c, err)
	}
	err = c.say(map[string]any{"blocks": healed, "lost": lost.Items}, fmt.Sprintf("Restored %s from %s.", count(healed, "lost block"), v.File))
	if err != nil || len(lost.Items) == 0 {
		return err
	}
	return &hinted{
		fmt.Errorf("the backup does not have everything: %s", strings.Join(describeLost(lost), "; ")),
		"try another backup; if none has these files, delete the posts or objects that use them",
	}
}

func describeLost(lost client.LostFiles) (lines []string) {
	const shown = 10
	for _, f := range lost.Items[:min(shown, len(lost.Items))] {
		lines = append(lines, fmt.Sprintf("file %s (%s) lacks %s", f.ID, f.What, count(len(f.Blocks), "block")))
	}
	if more := len(lost.Items) - shown; more > 0 {
		lines = append(lines, fmt.Sprintf("so do %d more", more))
	}
	return lines
}

// nameLostFiles completes the finding of lost blocks with what only the operator may see: the files, and a backup that has all blocks.
func (c *console) nameLostFiles(f *client.Finding) {
	if f.Code != string(finding.BlocksLost) {
		return
	}
	lost, err := c.client.LostFiles(c.ctx)
	if err != nil {
		f.Do += ". `grapevine status --secret-file FILE` names the files"
		return
	}
	f.Follows = append(f.Follows, describeLost(lost)...)
	kept, _ := c.client.Backups(c.ctx) // there may be no scheduled ones
	ring, _ := c.client.Ring(c.ctx)
	for _, b := range slices.Backward(kept.Items) {
		if b.Cluster != ring.Cluster || b.State != apitypes.BackupVerified || b.Detail != "" {
			continue
		}
		backup := shellWord(locationOf(kept.Location, b.Name))
		if b.Encrypted && !b.BySecret {
			backup += " --identity KEY-FILE"
		}
		f.Do = strings.NewReplacer("--files BACKUP", "--files "+backup, "where BACKUP is one", "or with another backup").Replace(f.Do)
		return
	}
}

// shellWord quotes a text if a shell would not take it as one word.
func shellWord(text string) string {
	if regexp.MustCompile(`^[\w./:@=+-]+$`).MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
