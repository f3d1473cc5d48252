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

// kind declares the rows of a social.AccessKind. The service that uses them records an issuer when it creates one, and
// asks services/platform/issuers before it honours one.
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
	{name: social.AccessInvitation, family: schema.FamilyInvite, describe: invitation},
	{name: social.AccessApplicationKey, family: schema.FamilyApplicationKey, describe: applicationKey},
}

// kindsOf returns the kinds that an account, or the operator, can have.
func kindsOf(user string) []kind {
	return slices.DeleteFunc(slices.Clone(kinds), func(k kind) bool {
		if user == social.Operators {
			return !slices.Contains(
				[]social.AccessKind{social.AccessWebhook, social.AccessInvitation, social.AccessApplicationKey}, k.name)
		}
		return k.name == social.AccessApplicationKey
	})
}

// list selects an account's rows of the kind or, for jobs, their places in the queue.
func (k kind) list(user string) store.Range {
	if k.family == schema.FamilyJob {
		return schema.JobPlaces(user, social.PostsQueue, social.JobWaiting, "", false, 0)
	}
	r := store.Range{Slot: schema.User(user).Slot, Family: k.family, Prefix: k.prefix(user)}
	if k.family == schema.FamilyAutoDelete {
		r.Prefix = schema.AutoDelete(user).Sort
	}
	return r
}

// prefix returns how the keys of an account's rows begin. An invitation is in its first issuer's slot.
func (k kind) prefix(user string) string {
	switch k.name {
	case social.AccessInvitation:
		return ""
	case social.AccessApplicationKey:
		return schema.ApplicationKey(schema.KeyKnown, "").Sort
	}
	return user
}

// isListed reports whether a row stands for any access. A rule that is turned off still has its exceptions.
func (k kind) isListed(row crdt.Row) bool {
	switch k.name {
	case social.AccessEmail:
		return row.Exists() && schema.IsSet(row, schema.FieldEmail)
	case social.AccessSingleSignOn: // a reset does not disable the link to an application, which no intruder can add
		return row.Exists() && !schema.IsSet(row, schema.FieldApplication)
	case social.AccessScheduledPost: // an ID may name any job
		j, _ := schema.DecodeJob("", row) // a missing or malformed one has no queue
		return j.Queue == social.PostsQueue
	case social.AccessAutoDelete:
		rule, _ := schema.DecodeDocument[social.AutoDelete](row) // a missing or malformed one deletes nothing
		return rule.Days > 0
	}
	return row.Exists()
}

// isOff reports whether a row is disabled for another reason than an event.
func (k kind) isOff(row crdt.Row) bool {
	return slices.ContainsFunc(k.enable, func(f store.FieldValue) bool { return schema.IsSet(row, f.ID) })
}

// idSeparator replaces the slashes of a key in an ID, which is a part of a path. No queue has it in its name.
const idSeparator = "~"

// id returns the ID or cursor for a row: its key, with the kind in place of the account.
func (k kind) id(user string, row store.Key) string {
	rest := strings.TrimPrefix(strings.TrimPrefix(row.Sort, k.prefix(user)), "/")
	return strings.TrimSuffix(string(k.name)+idSeparator+strings.ReplaceAll(rest, "/", idSeparator), idSeparator)
}

// parse returns the kind and the row of an ID or cursor.
func parse(user, id string) (k kind, row store.Key, ok bool) {
	name, rest, _ := strings.Cut(id, idSeparator)
	of := kindsOf(user)
	at := slices.IndexFunc(of, func(k kind) bool { return string(k.name) == name })
	if at < 0 {
		return k, row, false
	}
	k, rest = of[at], strings.ReplaceAll(rest, idSeparator, "/")
	if k.prefix(user) == user && rest != "" {
		rest = "/" + rest
	}
	return k, store.Key{Slot: schema.User(user).Slot, Family: k.family, Sort: k.prefix(user) + rest}, true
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

func invitation(k store.Key, _ crdt.Row) (social.Access, error) {
	return social.Access{Target: k.Sort, CreatedAt: social.TimeOf(k.Sort)}, nil
}

func applicationKey(_ store.Key, row crdt.Row) (social.Access, error) {
	key, err := schema.DecodeDocument[social.ApplicationKey](row)
	listed, _ := row.First()
	created := cmp.Or(key.CreatedAt, new(listed.Time.Time()))
	return social.Access{Target: key.ID, Name: key.Application, CreatedAt: *created}, err
}
