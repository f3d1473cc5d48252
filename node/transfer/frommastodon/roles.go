package frommastodon

import (
	"strings"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// Permissions of Mastodon's roles.
const (
	administrator        = 1 << 0
	viewAuditLog         = 1 << 2
	manageReports        = 1 << 4
	manageFederation     = 1 << 5
	manageSettings       = 1 << 6
	manageBlocks         = 1 << 7
	manageTaxonomies     = 1 << 8
	manageAppeals        = 1 << 9
	manageUsers          = 1 << 10
	manageInvites        = 1 << 11
	manageRules          = 1 << 12
	manageAnnouncements  = 1 << 13
	manageEmoji          = 1 << 14
	inviteUsers          = 1 << 16
	manageRoles          = 1 << 17
	manageUserAccess     = 1 << 18
	deleteUserData       = 1 << 19
	viewFeeds            = 1 << 20
	inviteBypassApproval = 1 << 21

	ofAnyMember   = inviteUsers | viewFeeds | inviteBypassApproval
	moderating    = manageReports | manageUsers
	administering = moderating | manageFederation | manageSettings | manageRules | manageAnnouncements | manageEmoji | manageRoles | manageUserAccess | deleteUserData
)

// staffPowers are those that all staff have here, and that need a permission of their own in Mastodon.
var staffPowers = []struct {
	permission int64
	text       string
}{
	{viewAuditLog, "read the audit log"}, {manageAppeals, "decide appeals"}, {manageInvites, "manage invitations"},
	{manageBlocks, "set word filters"}, {manageTaxonomies, "remove trends"},
}

// addRole returns a member's role, and notes what it gains or loses.
func (r *record) addRole(in member, user string) social.Role {
	role, p := social.RoleModerator, in.Permissions
	if p&administrator != 0 {
		p = ^0
	}
	switch {
	case p&^ofAnyMember == 0:
		return ""
	case p&moderating != moderating:
		r.noteAccount(in.Account, "stricter: members whose role cannot manage both reports and users become ordinary members")
		return ""
	case p&administering == administering:
		role = social.RoleAdmin
	case p&administering != moderating:
		r.noteAccount(in.Account, "stricter: members whose role has only some of an admin's powers become moderators")
	}
	if in.NeedsFactor && !in.HasFactor && len(in.SecurityKeys) == 0 {
		r.noteAccount(in.Account, "staff who lack the second factor that their role requires can use the role once they have one")
	}
	var gained []string
	for _, power := range staffPowers {
		if p&power.permission == 0 {
			gained = append(gained, power.text)
		}
	}
	if len(gained) > 0 {
		r.noteAccount(in.Account, "not kept: limits of roles; these staff can now also "+strings.Join(gained, ", "))
	}
	r.put(schema.Role(user), nil)
	return role
}
