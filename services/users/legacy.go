package users

import (
	"slices"

	"golang.org/x/text/unicode/norm"

	"grapevine/services/platform/text"
)

// This file matches the password hashes of early builds, which did not normalize passwords.

// passwordForms returns the distinct forms in which a password may have been hashed: normalized, as
// typed, decomposed and composed.
func passwordForms(password string) []string {
	forms := []string{text.Password(password), password, norm.NFD.String(password), norm.NFC.String(password)}
	slices.Sort(forms)
	return slices.Compact(forms)
}
