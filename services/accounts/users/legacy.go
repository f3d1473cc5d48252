package users

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"golang.org/x/text/unicode/norm"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/store"
)

// This file matches the password hashes of early builds, which did not normalize passwords, and encrypts the
// secrets of authenticators, which releases up to data format 3 stored as they are.

// passwordForms returns the distinct forms in which a password may have been hashed: normalized, as
// typed, decomposed and composed.
func passwordForms(password string) []string {
	forms := []string{text.Password(password), password, norm.NFD.String(password), norm.NFC.String(password)}
	slices.Sort(forms)
	return slices.Compact(forms)
}

// EncryptFactors returns the task that encrypts the secrets of authenticators.
func (s *Service) EncryptFactors() tasks.Task {
	isCredential := func(f store.Family) bool { return f == schema.FamilyCredential }
	task := tasks.Sweep("encrypt_second_factors", isCredential, func(ctx context.Context, page []store.Entry) (err error) {
		for _, e := range page {
			if len(s.sealedFactors(e)) > 0 {
				err = cmp.Or(err, s.encryptFactors(ctx, e.Key))
			}
		}
		return err
	})
	task.Delay = 2 * time.Second // until then, backups have them as they are
	return task
}

func (s *Service) encryptFactors(ctx context.Context, credential store.Key) error {
	return txn.RunSerial(ctx, schema.First(credential), func(tx context.Context) error {
		rows, err := s.rows.GetMany(tx, []store.Key{credential})
		if err != nil {
			return err
		}
		if fields := s.sealedFactors(store.Entry{Key: credential, Row: rows[0]}); len(fields) > 0 {
			_, err = s.rows.Write(tx, store.Write{Mutations: []store.Mutation{schema.Set(credential, fields...)}})
		}
		return err
	})
}

// sealedFactors returns the encrypted values of those fields of a credential row that hold a plain secret.
func (s *Service) sealedFactors(credential store.Entry) (fields []store.FieldValue) {
	for _, id := range []uint8{schema.FieldFactor, schema.FieldNewFactor} {
		if stored := schema.TextOf(credential.Row, id); stored != "" && !strings.HasPrefix(stored, sealedFactor) {
			fields = append(fields, schema.Text(id, s.sealFactor(schema.First(credential.Key), stored)))
		}
	}
	return fields
}

// Restored returns the credential row of a backup with its secrets encrypted, and whether its second
// factor, if it has one, can be read.
func (s *Service) Restored(credential store.Entry) (_ store.Entry, readable bool) {
	credential.Row.Fields = slices.Clone(credential.Row.Fields)
	for _, sealed := range s.sealedFactors(credential) {
		at := slices.IndexFunc(credential.Row.Fields, func(f crdt.Field) bool { return f.ID == sealed.ID })
		credential.Row.Fields[at].Value = sealed.Value
	}
	_, err := s.openFactor(schema.First(credential.Key), schema.TextOf(credential.Row, schema.FieldFactor))
	return credential, err == nil
}
