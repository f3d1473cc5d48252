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

// Cut is the former name of PageRequest.
//
// Deprecated: Use PageRequest.
type Cut = PageRequest

// Finding is the former name of SearchHit.
//
// Deprecated: Use SearchHit.
type Finding = SearchHit

// OwnQueues is the former name of BuiltinQueuePrefix.
//
// Deprecated: Use BuiltinQueuePrefix.
const OwnQueues = BuiltinQueuePrefix

// UsualAttempts is the former name of DefaultJobAttempts.
//
// Deprecated: Use DefaultJobAttempts.
const UsualAttempts = DefaultJobAttempts

// CountedJobs is the former name of MaxCountedJobs.
//
// Deprecated: Use MaxCountedJobs.
const CountedJobs = MaxCountedJobs

// DoneJobs is the former name of DoneJobRetention.
//
// Deprecated: Use DoneJobRetention.
const DoneJobs = DoneJobRetention

// DeadJobs is the former name of DeadJobRetention.
//
// Deprecated: Use DeadJobRetention.
const DeadJobs = DeadJobRetention

// FinishedDeliveries is the former name of DeliveryRetention.
//
// Deprecated: Use DeliveryRetention.
const FinishedDeliveries = DeliveryRetention

// PostMade is the former name of PostCreated.
//
// Deprecated: Use PostCreated.
const PostMade = PostCreated

// ActTime is the former name of NotificationDedupWindow.
//
// Deprecated: Use NotificationDedupWindow.
const ActTime = NotificationDedupWindow

// ActOf is the former name of NotificationDedupKey.
//
// Deprecated: Use NotificationDedupKey.
func ActOf(notification []byte) string { return NotificationDedupKey(notification) }

// Original is the former name of OriginalBucketName.
//
// Deprecated: Use OriginalBucketName.
func Original(name string) (original string, is func(owner string) bool) {
	return OriginalBucketName(name)
}
