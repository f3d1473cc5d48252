package main

import (
	"fmt"
	"slices"
	"strings"

	"grapevine/node/client"
	"grapevine/services/social"
)

// keeping has the flag of a command that ends what an issuer has created.
type keeping struct {
	Keep []string `placeholder:"NAME" sep:"none" help:"Keep this key, webhook or invitation, by its name or id. Repeatable."`
}

// plan prints what would end, which client.Client.Access selects by ending, and returns the entries to keep.
func (k keeping) plan(c *console, ending string) (kept, ended []social.Access, _ error) {
	all, err := allAccess(c, ending)
	if err != nil {
		return nil, nil, err
	}
	for _, name := range k.Keep {
		named := slices.DeleteFunc(slices.Clone(all), func(a social.Access) bool {
			return name != a.ID && name != a.Target && name != a.Name
		})
		if len(named) != 1 { // an intruder can give any name to a key
			printAccess(c, "These would end:", all)
			return nil, nil, usage{fmt.Errorf("--keep %q names %d of these; give one id", name, len(named))}
		}
		kept = append(kept, named[0])
	}
	ended = slices.DeleteFunc(all, func(a social.Access) bool { return slices.Contains(idsOf(kept), a.ID) })
	printAccess(c, "These end, unless you name them with --keep:", ended)
	printAccess(c, "These are kept:", kept)
	return kept, ended, nil
}

func idsOf(all []social.Access) (ids []string) {
	for _, a := range all {
		ids = append(ids, a.ID)
	}
	return ids
}

// printAccess prints a list before a question, unless it is empty.
func printAccess(c *console, title string, all []social.Access) {
	if len(all) == 0 || c.json {
		return
	}
	fmt.Fprintln(c.err, title)
	for _, a := range all {
		line := fmt.Sprintf("%s  since %s  %s", a.ID, minute(a.CreatedAt), excerpt(a.Name))
		fmt.Fprintln(c.err, " ", strings.TrimSpace(line))
	}
}

// warnOfInvitations names the invitations that end with an account's role.
func warnOfInvitations(c *console, as *client.Client, user string) error {
	invites, err := newest(c, social.MaxPage, as.Invites)
	var ending []social.Access
	for _, i := range invites {
		if i.Issuer == user && i.EndedBy == "" && i.Uses < i.MaxUses {
			ending = append(ending, social.Access{ID: i.Code, CreatedAt: social.TimeOf(i.Code)})
		}
	}
	adopt := c.adaptAdvice("`grapevine community adopt CODE --secret-file FILE`")
	printAccess(c, "These invitations end. To keep one, run "+adopt+", now or later:", ending)
	return err
}
