package client

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/url"

	"grapevine/services/social"
)

// The types of bans, and of the rules for sign-ups.

type (
	Item                = social.Item
	Purged              = social.Purged
	PurgePlan           = social.PurgePlan
	FileUse             = social.FileUse
	UseKind             = social.UseKind
	SignUpList          = social.SignUpList
	SignUpEffect        = social.SignUpEffect
	NewSignUpRule       = social.NewSignUpRule
	SignUpRule          = social.SignUpRule
	ImportedSignUpRules = social.ImportedSignUpRules
	Challenge           = social.Challenge
	AccountLinks        = social.AccountLinks
	AccountLink         = social.AccountLink
	UsedIP              = social.UsedIP
	Credentials         = social.Credentials
)

// The values of SignUpList and SignUpEffect, and further ones of Act.
const (
	BlockedMailboxes     = social.BlockedMailboxes
	BlockedMailDomains   = social.BlockedMailDomains
	AllowedMailDomains   = social.AllowedMailDomains
	BlockedNetworks      = social.BlockedNetworks
	EffectApproval       = social.EffectApproval
	EffectBlock          = social.EffectBlock
	EffectNoAccess       = social.EffectNoAccess
	ActPurge             = social.ActPurge
	ActDisable           = social.ActDisable
	ActSensitive         = social.ActSensitive
	ActExport            = social.ActExport
	ActAddSignUpRule     = social.ActAddSignUpRule
	ActRemoveSignUpRule  = social.ActRemoveSignUpRule
	ActImportSignUpRules = social.ActImportSignUpRules
)

// The values of UseKind.
const (
	UsePost      = social.UsePost
	UseProfile   = social.UseProfile
	UseObject    = social.UseObject
	UseCommunity = social.UseCommunity
	UseEvidence  = social.UseEvidence
	UseOther     = social.UseOther
)

func signUpListPath(l SignUpList) string {
	return moderationPath + "sign-up-rules/" + url.PathEscape(string(l))
}

// SignUpRules lists the rules of a list, newest first. With a subject, which is an email address, a domain
// or an IP address, it lists those that cover it.
func (c *Client) SignUpRules(
	ctx context.Context, l SignUpList, subject string, page social.PageRequest,
) (out social.Page[SignUpRule], err error) {
	q := pageValues(page)
	if subject != "" {
		q.Set("q", subject)
	}
	return out, c.call(ctx, "GET", signUpListPath(l)+"?"+q.Encode(), nil, &out)
}

// AddSignUpRule adds a rule to a list.
func (c *Client) AddSignUpRule(ctx context.Context, l SignUpList, in NewSignUpRule) (out SignUpRule, err error) {
	return out, c.call(ctx, "POST", signUpListPath(l), in, &out)
}

// RemoveSignUpRule removes a rule from a list.
func (c *Client) RemoveSignUpRule(ctx context.Context, l SignUpList, id string) error {
	return c.call(ctx, "DELETE", signUpListPath(l)+"/"+url.PathEscape(id), nil, nil)
}

// ImportSignUpRules adds the entries of a file to a list. effect may be empty.
func (c *Client) ImportSignUpRules(ctx context.Context, l SignUpList, effect SignUpEffect, file io.Reader) (ImportedSignUpRules, error) {
	return upload[ImportedSignUpRules](ctx, c, "POST", signUpListPath(l)+"/import?effect="+url.QueryEscape(string(effect)), file)
}

// AccountLinks returns the accounts that share a mailbox or an IP address with one.
func (c *Client) AccountLinks(ctx context.Context, ref string) (out AccountLinks, err error) {
	return out, c.call(ctx, "GET", inspectedPath(ref)+"/links", nil, &out)
}

// SignUpChallenge returns a proof of work for signing up with a username.
func (c *Client) SignUpChallenge(ctx context.Context, username string) (out Challenge, err error) {
	return out, c.call(ctx, "GET", "/v1/sign-up-challenge?username="+url.QueryEscape(username), nil, &out)
}

// ExportSuspended is Export for the owner of a suspended or disabled account.
func (c *Client) ExportSuspended(ctx context.Context, in Credentials, w io.Writer) error {
	body, _ := json.Marshal(in) // cannot fail
	resp, err := c.stream(ctx, "POST", "/v1/suspended/export", bytes.NewReader(body), "Content-Type", "application/json")
	return copyReply(w, "an export", resp, err)
}

// DeleteSuspended deletes a suspended or disabled account, as its owner.
func (c *Client) DeleteSuspended(ctx context.Context, in Credentials) error {
	return c.call(ctx, "POST", "/v1/suspended/delete", in, nil)
}

// ExportForOwner exports a suspended or disabled account, as the operator.
func (c *Client) ExportForOwner(ctx context.Context, ref string, w io.Writer) error {
	resp, err := c.stream(ctx, "POST", inspectedPath(ref)+"/export", nil)
	return copyReply(w, "an export", resp, err)
}
