package client

import (
	"context"

	"grapevine/services/social"
)

const applicationKeysPath = "/v1/cluster/application-keys"

// CreateApplicationKey creates a key for an application. The key itself appears only in this
// reply. It needs the operator token.
func (c *Client) CreateApplicationKey(ctx context.Context, in NewApplicationKey) (out ApplicationKey, err error) {
	return out, c.call(ctx, "POST", applicationKeysPath, in, &out)
}

// ApplicationKeys lists the keys that the cluster has created or seen. It needs the operator token.
func (c *Client) ApplicationKeys(ctx context.Context) (out social.Page[ApplicationKey], err error) {
	return out, c.call(ctx, "GET", applicationKeysPath, nil, &out)
}

// RevokeApplicationKeys revokes keys on all nodes, and returns those of them that are known. It needs
// the operator token.
func (c *Client) RevokeApplicationKeys(ctx context.Context, in KeyRevocation) (out social.Page[ApplicationKey], err error) {
	return out, c.call(ctx, "POST", applicationKeysPath+"/revoke", in, &out)
}

// LogInApplicationUser logs in a user of the client's application, and creates the account on the first call. The
// client's token must be an application key with Accounts.
func (c *Client) LogInApplicationUser(ctx context.Context, in ApplicationLogin) (out social.Session, err error) {
	return out, c.call(ctx, "POST", "/v1/application/sessions", in, &out)
}

// LogOutApplicationUser ends all logins of a user of the client's application.
func (c *Client) LogOutApplicationUser(ctx context.Context, externalID string) error {
	return c.call(ctx, "POST", "/v1/application/sessions/revoke", ApplicationUser{ExternalID: externalID}, nil)
}

// DeleteApplicationUser deletes the account of a user of the client's application.
func (c *Client) DeleteApplicationUser(ctx context.Context, externalID string) error {
	return c.call(ctx, "POST", "/v1/application/accounts/delete", ApplicationUser{ExternalID: externalID}, nil)
}
