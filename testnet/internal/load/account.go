package load

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
)

// Account is a user and the token to act as that user.
type Account struct{ ID, Token string }

// As returns the client of a node for the account, without the session of other users.
func (a Account) As(c *client.Client) *client.Client {
	return c.With(client.WithToken(a.Token), client.WithSession(""))
}

// RetryTimeout is how long a request is retried on other nodes if none can serve it.
const RetryTimeout = 30 * time.Second

// reservationTimeout is a little longer than the service reserves a username for a sign-up whose
// node died before it created the account.
const reservationTimeout = 75 * time.Second

// SignUp creates an account, or logs in to the one that an interrupted run created. If
// neither works, the username may still be reserved by a sign-up that a node's death
// interrupted, so SignUp retries until such a reservation has expired.
func SignUp(ctx context.Context, nodes *loadgen.Nodes, in client.SignUp) (a Account, err error) {
	in.Key = "testnet-" + in.Username // so that a repeated sign-up completes one that a slow node began
	_, err = nodes.Do(ctx, reservationTimeout, func(ctx context.Context, c *client.Client) error {
		made, err := c.With(client.WithSession("")).SignUp(ctx, in)
		if client.StatusOf(err) == http.StatusConflict {
			a, err = logIn(ctx, c, in.Username, in.Password)
			return err
		}
		a = Account{made.ID, made.Session.Token}
		return err
	}, http.StatusUnauthorized)
	if err != nil {
		return a, fmt.Errorf("sign up %s: %w", in.Username, err)
	}
	return a, nil
}

// LogIn returns the account with a new token. It retries a 401, since a node on the other
// side of a network split does not know an account that was made on this one.
func LogIn(ctx context.Context, nodes *loadgen.Nodes, username, password string) (a Account, err error) {
	_, err = nodes.Do(ctx, RetryTimeout, func(ctx context.Context, c *client.Client) (err error) {
		a, err = logIn(ctx, c, username, password)
		return err
	}, http.StatusUnauthorized)
	if err != nil {
		return a, fmt.Errorf("log in %s: %w", username, err)
	}
	return a, nil
}

func logIn(ctx context.Context, c *client.Client, username, password string) (Account, error) {
	session, err := c.With(client.WithSession("")).LogIn(ctx, client.Login{Username: username, Password: password})
	return Account{session.User.ID, session.Token}, err
}

// Follow makes an account follow another user. It retries a 404, since a node may be
// milliseconds behind those that created the two users, and the statuses in also.
func Follow(ctx context.Context, nodes *loadgen.Nodes, a Account, other string, also ...int) error {
	_, err := nodes.Do(ctx, RetryTimeout, func(ctx context.Context, c *client.Client) error {
		return a.As(c).Follow(ctx, a.ID, other)
	}, append(also, http.StatusNotFound)...)
	return err
}
