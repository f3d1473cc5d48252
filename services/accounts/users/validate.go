package users

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
)

// The causes of Invalid errors for which apps have messages of their own.
var (
	ErrReserved = errors.New("users: reserved")
	ErrTooShort = errors.New("users: too short")
	ErrTooLong  = errors.New("users: too long")
)

// SignUpProblems returns an Invalid error for each of the username, password and e-mail address
// that is malformed, so that a form can show them all at once. The address may be empty.
func SignUpProblems(n social.NewUser, address string) []error {
	name, _ := cutName(n.Username)
	problems := []error{validateName(name), validatePassword("password", n.Password)}
	if _, err := addressOf(address); address != "" {
		problems = append(problems, err)
	}
	return slices.DeleteFunc(problems, func(err error) bool { return err == nil })
}

// because sets the cause of an error.
func because(cause error, err *social.Error) error {
	err.Err = cause
	return err
}

func validateNew(n social.NewUser) error {
	if err := validateName(n.Username); err != nil {
		return err
	}
	if err := validatePassword("password", n.Password); err != nil && n.External.ID == "" {
		return err
	}
	if err := txn.CheckKey(n.Key); err != nil {
		return err
	}
	if err := validateDevice(n.Device); err != nil {
		return err
	}
	return validatePatch(social.UserPatch{DisplayName: &n.DisplayName, Bio: &n.Bio})
}

// validateName checks a folded name that a user wants.
func validateName(name string) error {
	if !validName(name) {
		err := social.InvalidField("username", "must be 1 to %d characters from a-z, 0-9 and _", social.MaxUsername)
		if utf8.RuneCountInString(name) > social.MaxUsername {
			err.Code = social.CodeTooLong
			return because(ErrTooLong, err.WithLimit(social.MaxUsername))
		}
		return err
	}
	if social.Reserved(name) {
		return because(ErrReserved, social.InvalidField("username", "%s is reserved; choose another", name).
			WithCode(social.CodeUsernameReserved))
	}
	return nil
}

func validatePassword(field, p string) error {
	if !utf8.ValidString(p) {
		return social.InvalidField(field, "must be valid UTF-8")
	}
	if n := utf8.RuneCountInString(text.Password(p)); n < social.MinPassword || n > social.MaxPassword {
		err := social.InvalidField(field, "must have %d to %d characters", social.MinPassword, social.MaxPassword)
		if n < social.MinPassword {
			err.Code = social.CodeTooShort
			return because(ErrTooShort, err.WithLimit(social.MinPassword))
		}
		err.Code = social.CodeTooLong
		return because(ErrTooLong, err.WithLimit(social.MaxPassword))
	}
	if strings.ContainsFunc(p, unicode.IsControl) {
		return social.InvalidField(field, "must not contain control characters such as line breaks")
	}
	return nil
}

// possiblePassword reports whether any account could have this password. Imported passwords may be
// shorter than new ones, and earlier builds counted the characters as typed and allowed control
// characters.
func possiblePassword(p string) bool {
	return p != "" && utf8.ValidString(p) && utf8.RuneCountInString(p) <= social.MaxPassword || validatePassword("", p) == nil
}

// validatePicture accepts what a page can show safely: an https URL, or an id that cannot be read
// as a URL of another scheme. Uploaded images are checked later.
func validatePicture(field, picture string) error {
	if picture == "" || social.MediaOf(picture) != "" {
		return nil
	}
	if len(picture) > social.MaxAvatar {
		return social.InvalidField(field, "must have at most %d bytes, has %d", social.MaxAvatar, len(picture))
	}
	if !strings.ContainsFunc(picture, func(r rune) bool { return !isIDRune(r) }) {
		return nil
	}
	u, err := url.Parse(picture)
	odd := strings.ContainsFunc(picture, func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune("\"'<>\\`{}|^", r) })
	if err != nil || odd || u.Scheme != "https" || u.Hostname() == "" || u.User != nil {
		return social.InvalidField(field, "must be an https URL, or an id of letters, digits and . _ ~ -")
	}
	return nil
}

func isIDRune(r rune) bool {
	return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("._~-", r)
}

func validatePatch(p social.UserPatch) error {
	if p.Avatar != nil {
		if err := validatePicture("avatar", *p.Avatar); err != nil {
			return err
		}
	}
	if p.Header != nil {
		if err := validatePicture("header", *p.Header); err != nil {
			return err
		}
	}
	if p.Fields != nil {
		if err := validateFields(*p.Fields); err != nil {
			return err
		}
	}
	if p.DisplayName != nil {
		if err := validateText("display_name", *p.DisplayName, social.MaxDisplayName, unicode.IsControl); err != nil {
			return err
		}
		if *p.DisplayName != "" && !text.Visible(*p.DisplayName) {
			return social.InvalidField("display_name", "must not be blank").WithCode(social.CodeRequired)
		}
	}
	if p.Bio != nil {
		return validateText("bio", *p.Bio, social.MaxBio, func(r rune) bool {
			return unicode.IsControl(r) && r != '\n' && r != '\t'
		})
	}
	return nil
}

// validateFields checks the custom fields of a profile.
func validateFields(fields []social.ProfileField) error {
	if len(fields) > social.MaxProfileFields {
		return social.InvalidField("fields", "must have at most %d entries, has %d", social.MaxProfileFields, len(fields))
	}
	for i, f := range fields {
		for _, part := range []struct {
			name, text string
			most       int
		}{{"name", f.Name, social.MaxFieldName}, {"value", f.Value, social.MaxFieldValue}} {
			field := fmt.Sprintf("fields[%d].%s", i, part.name)
			if err := validateText(field, part.text, part.most, unicode.IsControl); err != nil {
				return err
			}
			if !text.Visible(part.text) {
				return social.InvalidField(field, "must not be empty; omit the whole field to remove it")
			}
		}
	}
	return nil
}

func validateText(field, s string, most int, refused func(rune) bool) error {
	if !utf8.ValidString(s) {
		return social.InvalidField(field, "must be valid UTF-8")
	}
	if n := utf8.RuneCountInString(s); n > most {
		return social.InvalidField(field, "must have at most %d characters, has %d", most, n).
			WithCode(social.CodeTooLong).WithLimit(most)
	}
	if strings.ContainsFunc(s, refused) {
		return social.InvalidField(field, "must not contain control characters")
	}
	return nil
}
