package plan_test

import (
	"slices"
	"testing"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/services/transfer/restore/plan"
	"grapevine/store"
)

// leftOut has the source rows of an account that a restore of it does not send as rows, by reason.
var leftOut = map[string][]store.Family{
	"the first step writes them": {schema.FamilyUser, schema.FamilyCredential, schema.FamilyName, schema.FamilyBucketName},
	"they may have been revoked since": {
		schema.FamilyLogIn, schema.FamilyRevoked, schema.FamilyGrant, schema.FamilyPush, schema.FamilyAccessKey, schema.FamilyWorkerToken,
	},
	"they are short-lived": {
		schema.FamilyIdempotency, schema.FamilyReach, schema.FamilyEnded, schema.FamilyPublished, schema.FamilyUpload, schema.FamilyUploadPart,
	},
	"they follow from the job":           {schema.FamilyJobPlace},
	"they belong to the moderators":      {schema.FamilyReport, schema.FamilyReported, schema.FamilySignUpSent, schema.FamilyReportSent, schema.FamilyModerationNote},
	"they describe other servers' state": {schema.FamilyAlias, schema.FamilyReceived, schema.FamilySent},
}

func TestEverySourceRowOfAnAccountIsRestoredOrLeftOutForAReason(t *testing.T) {
	t.Parallel()
	for f, kind := range schema.Kinds() {
		_, isRestored := plan.RuleOf(f)
		isLeftOut := false
		for _, families := range leftOut {
			isLeftOut = isLeftOut || slices.Contains(families, f)
		}
		if kind.IsSource() && kind.DeletedWith(schema.FamilyUser) && isRestored == isLeftOut {
			t.Errorf("family %d, %s: add it either to the rules in plan.go, or to leftOut", f, kind.Name)
		}
	}
}

func FuzzARowFromAClientIsRefusedOrHasAllPartsOfItsKey(f *testing.F) {
	f.Add([]byte{0, 1, byte(schema.FamilyListMember), 'a'}, []byte{})
	f.Fuzz(func(_ *testing.T, key, row []byte) {
		rows, _ := plan.Decode([]social.BackupRow{{Key: key, Row: row}})
		for _, r := range rows {
			plan.Named(r.Key)
			schema.Parent(r.Key)
		}
	})
}
