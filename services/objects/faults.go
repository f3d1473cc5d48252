package objects

// fault names a deliberate fault, as in store/replica.
type fault string

// leaveFormerContent: an object's old file is not deleted when it is replaced.
const leaveFormerContent fault = "leave-former-content"
