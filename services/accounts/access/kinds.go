package access

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// kind declares the rows of a social.AccessKind. The service that uses them calls lookup.Authorize when it
// creates one, and schema.IsAuthorized before it honours one.
type kind struct {
	name     social.AccessKind
	family   store.Family
	describe func(store.Key, crdt.Row) (social.Access, error)
	enable   []store.FieldValue // clears the fields that also disable a row
}

var kinds = []kind{
	{name: social.AccessEmail, family: schema.FamilyCredential, describe: email},
	{name: social.AccessWebhook, family: schema.FamilyWebhook, describe: webhook, enable: []store.FieldValue{{ID: schema.FieldWebhookDisabled}}},
	{name: social.AccessS3Key, family: schema.FamilyAccessKey, describe: accessKey},
	{name: social.AccessWorkerToken, family: schema.FamilyWorkerToken, describe: workerToken},
	{name: social.AccessScheduledPost, family: schema.FamilyJob, describe: scheduledPost},
	{name: social.AccessPasskey, family: schema.FamilyPasskey, describe: passkey},
	{name: social.AccessSingleSignOn, family: schema.FamilyIdentity, describe: identity},
	{name: social.AccessAutoDelete, family: schema.FamilyAutoDelete, describe: autoDelete},
}

// list selects an account's rows of the kind or, for jobs, their places in the queue.
func (k kind) list(user string) store.Range {
	if k.family == schema.FamilyJob {
		return schema.JobPlaces(user, social.PostsQueue, social.JobWaiting, "", false, 0)
	}
	if k.family == schema.FamilyAutoDelete {
		return store.Range{Slot: schema.User(user).Slot, Family: k.family, Prefix: schema.AutoDelete(user).Sort}
	}
	return store.Range{Slot: schema.User(user).Slot, Family: k.family, Prefix: user}
}

// isListed reports whether a row stands for any access. A rule that is turned off still has its exceptions.
func (k kind) isListed(row crdt.Row) bool {
	switch k.name {
	case social.AccessEmail:
		return row.Exists() && schema.IsSet(row, schema.FieldEmail)
	case social.AccessSingleSignOn: // a reset does not disable the link to an application, which no intruder can add
		return row.Exists() && !schema.IsSet(row, schema.FieldApplication)
	case social.AccessAutoDelete:
		rule, _ := schema.DecodeDocument[social.AutoDelete](row) // a missing or malformed one deletes nothing
		return rule.Days > 0
	}
	return row.Exists()
}

func (k kind) isEnabled(row, credential crdt.Row) bool {
	if k.family == schema.FamilyAutoDelete {
		return schema.IsAutoDeleteEnabled(row, credential)
	}
	isOff := slices.ContainsFunc(k.enable, func(f store.FieldValue) bool { return schema.IsSet(row, f.ID) })
	return !isOff && schema.IsAuthorized(row, credential)
}

// idSeparator replaces the slashes of a key in an ID, which is a part of a path. No queue has it in its name.
const idSeparator = "~"

// id returns the ID or cursor for a row: its key, with the kind in place of the account.
func (k kind) id(row store.Key) string {
	return string(k.name) + strings.ReplaceAll(strings.TrimPrefix(row.Sort, schema.First(row)), "/", idSeparator)
}

// parse returns the index of an ID's kind, or -1, and what follows the account in its key.
func parse(id string) (_ int, rest string) {
	name, _, _ := strings.Cut(id, idSeparator)
	return slices.IndexFunc(kinds, func(k kind) bool { return string(k.name) == name }), strings.ReplaceAll(id[len(name):], idSeparator, "/")
}

func (k kind) key(user, rest string) store.Key {
	return store.Key{Slot: schema.User(user).Slot, Family: k.family, Sort: user + rest}
}

func email(k store.Key, credential crdt.Row) (social.Access, error) {
	since := cmp.Or(schema.TimeOf(credential, schema.FieldEmailChanged), social.TimeOf(k.Sort))
	return social.Access{Name: schema.TextOf(credential, schema.FieldEmail), CreatedAt: since}, nil
}

func webhook(k store.Key, row crdt.Row) (social.Access, error) {
	h, err := schema.DecodeWebhook(schema.Other(k), row)
	return social.Access{Target: h.ID, Name: h.URL, CreatedAt: h.CreatedAt}, err
}

func accessKey(k store.Key, row crdt.Row) (social.Access, error) {
	key, err := schema.DecodeAccessKey(schema.First(k)+schema.Other(k), row)
	return social.Access{Target: key.AccessKey, Name: key.Description, CreatedAt: key.CreatedAt}, err
}

func workerToken(_ store.Key, row crdt.Row) (social.Access, error) {
	t, err := schema.DecodeDocument[social.WorkerToken](row)
	return social.Access{Target: t.ID, Queue: t.Queue, Name: t.Description, CreatedAt: t.CreatedAt}, err
}

func scheduledPost(k store.Key, row crdt.Row) (social.Access, error) {
	j, err := schema.DecodeJob(schema.Other(k), row)
	if err != nil {
		return social.Access{}, err
	}
	p, err := schema.DecodePendingPost(j.ID, j.Payload)
	return social.Access{Target: j.ID, Name: fmt.Sprintf("%.140s", p.Text), CreatedAt: j.CreatedAt}, err
}

func passkey(k store.Key, row crdt.Row) (social.Access, error) {
	p, err := schema.DecodeDocument[schema.PasskeyRecord](row)
	return social.Access{Target: schema.Other(k), Name: p.Name, CreatedAt: p.CreatedAt}, err
}

func identity(_ store.Key, row crdt.Row) (social.Access, error) {
	link, _ := row.Last()
	return social.Access{Name: string(link.Value), CreatedAt: link.Time.Time()}, nil
}

func autoDelete(_ store.Key, row crdt.Row) (social.Access, error) {
	rule, err := schema.DecodeDocument[social.AutoDelete](row)
	saved, _ := row.Last()
	return social.Access{Name: strconv.Itoa(rule.Days), CreatedAt: saved.Time.Time()}, err
}
