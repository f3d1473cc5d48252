package social

// Letter is an e-mail to the owner of an account.
//
// Deprecated: Use MailMessage.
type Letter = MailMessage

// The templates of e-mail.
//
// Deprecated: Use MailConfirm, MailReset and MailModerated.
const (
	LetterConfirm   = MailConfirm
	LetterReset     = MailReset
	LetterModerated = MailModerated
)
