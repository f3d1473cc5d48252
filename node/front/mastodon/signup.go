package mastodon

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"grapevine/services/accounts/users"
	"grapevine/services/social"
)

func (f *Front) signUpRoutes() {
	f.handle("POST /api/v1/accounts", anyToken, "write:accounts", f.signUp).open().policy.Slow = true
	f.handle("POST /api/v1/emails/confirmations", applicant, "write:accounts", func(c *call) (any, error) {
		email, err := c.text("email")
		if err != nil {
			return nil, err
		}
		return nil, f.Users.ResendConfirmation(c.ctx, c.who, email)
	}).open()
	f.handle("GET /api/v1/emails/check_confirmation", applicant, "read:accounts", func(c *call) (any, error) {
		return f.Users.EmailConfirmed(c.ctx, c.who)
	}).open()
}

type signUpInput struct {
	Username  string  `param:"username"`
	Email     *string `param:"email"` // may be omitted
	Password  string  `param:"password"`
	Agreement bool    `param:"agreement"`
	Reason    string  `param:"reason"`
	Invite    string  `param:"invite_code"`
	Locale    string  `param:"locale"`
	Birthday  string  `param:"date_of_birth"` // any date will do, since there is no minimum age
}

func (f *Front) signUp(c *call) (any, error) {
	var in signUpInput
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	n := social.NewUser{Username: in.Username, Password: in.Password, Reason: in.Reason, Invite: in.Invite, Language: in.Locale}
	problems := in.problems()
	for _, err := range users.SignUpProblems(n, c.param("email")) {
		problems.addError(err)
	}
	if problems.Details != nil {
		c.reply(http.StatusUnprocessableEntity, problems)
		return nil, nil
	}
	token, err := f.OAuth.SignUp(c.ctx, c.who, n, c.param("email"))
	if err == nil {
		c.ActsFor(token.User)
	} else if problems.addError(err); problems.Details != nil {
		c.reply(http.StatusUnprocessableEntity, problems)
	}
	return token, err
}

// problems returns what is missing from the form, and what is wrong in the fields that no service gets.
func (in signUpInput) problems() (p validationError) {
	const blank = "can't be blank"
	if in.Username == "" {
		p.add("username", "ERR_BLANK", blank)
	}
	if in.Email != nil && *in.Email == "" {
		p.add("email", "ERR_BLANK", blank)
		p.add("email", "ERR_INVALID", "is invalid")
	}
	if in.Password == "" {
		p.add("password", "ERR_BLANK", blank)
	}
	if !in.Agreement {
		p.add("agreement", "ERR_ACCEPTED", "must be accepted")
	}
	day, _, _ := strings.Cut(in.Birthday, "T")
	if _, err := time.Parse(time.DateOnly, day); err != nil && in.Birthday != "" {
		p.add("date_of_birth", "ERR_INVALID", "must be a date such as 2000-01-31")
	}
	return p
}

// validationError is Mastodon's ValidationError. Apps show each detail at its field.
type validationError struct {
	Message string                  `json:"error"`
	Details map[string][]fieldError `json:"details"`
}

type fieldError struct {
	Code        string `json:"error"`
	Description string `json:"description"`
}

func (v *validationError) add(field, code, description string) {
	if v.Details == nil {
		v.Details = map[string][]fieldError{}
	} else {
		v.Message += "; "
	}
	v.Message += field + ": " + description
	v.Details[field] = append(v.Details[field], fieldError{code, description})
}

// addError adds a service's error, if it is the first about a field of the form. The iOS app would show
// no message at all for details of other fields.
func (v *validationError) addError(err error) {
	e, ok := errors.AsType[*social.Error](err)
	if !ok || e.Kind != social.Invalid && e.Kind != social.Conflict {
		return
	}
	field, code := e.Field, "ERR_INVALID"
	switch {
	case field == "language":
		field, code = "locale", "ERR_INCLUSION"
	case e.Kind == social.Conflict:
		code = "ERR_TAKEN"
	case errors.Is(e, social.ErrAddressRefused):
		code = "ERR_BLOCKED"
	case errors.Is(e, users.ErrReserved):
		code = "ERR_RESERVED"
	case errors.Is(e, users.ErrTooShort):
		code = "ERR_TOO_SHORT"
	case errors.Is(e, users.ErrTooLong):
		code = "ERR_TOO_LONG"
	}
	if slices.Contains([]string{"username", "email", "password", "locale", "reason"}, field) && v.Details[field] == nil {
		v.add(field, code, e.Detail)
	}
}
