package apitypes

import (
	"grapevine/services/social"
	"grapevine/store"
)

// Gathered is a page of items from all partitions.
type Gathered[T any] struct {
	social.Page[T]
	Shards store.Coverage `json:"shards" doc:"How many partitions answered."`
}

// ReportResults is the reply to an action on several reports.
type ReportResults struct {
	Results []ReportResult `json:"results" nullable:"false" doc:"One for each report, in the order of the request."`
}

// ReportResult has either the action on a report, or the reason why there was none.
type ReportResult struct {
	Report  string         `json:"report" doc:"The ID of the report."`
	Action  *social.Action `json:"action,omitempty"`
	Problem *Problem       `json:"problem,omitempty"`
}

// NewRole is the body of PUT /v1/users/{user}/role.
type NewRole struct {
	Role social.Role `json:"role" enum:"admin,moderator,member"`
}

// Appeal is the body of POST /v1/appeals.
type Appeal struct {
	Text     string `json:"text" minLength:"1" maxLength:"2000"`
	Action   string `json:"action,omitempty" maxLength:"26" doc:"The ID of the notice that you are appealing."`
	Username string `json:"username,omitempty" maxLength:"254" doc:"Only for a suspended account: its username or email address."`
	Password string `json:"password,omitempty" maxLength:"256"`
	Code     string `json:"code,omitempty" maxLength:"64" doc:"With the password, if the account has a second factor."`
}
