// Package tables declares the tables that hold a cluster's data in SQL databases and analytics
// files, and how a change feed object is converted to rows.
//
// The first columns of a table are the parts of the object's id. So replacing or deleting an object
// affects all rows with these values.
package tables

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"grapevine/services/social"
)

// Kind is the type of a column. It determines the Go type of its values.
type Kind uint8

// The kinds of columns. The value of an optional column may be nil.
const (
	Text    Kind = iota + 1 // string
	Integer                 // int64
	Time                    // time.Time, in UTC and to the millisecond
	Boolean                 // bool
)

// Column is a column of a table.
type Column struct {
	Name     string
	Kind     Kind
	Optional bool
	// Refers is the table whose first column this column references, as a foreign key: the
	// referenced row exists as long as this one does. Other id columns may name rows that do not
	// exist yet, or no longer exist.
	Refers string
	Doc    string
}

// Table describes a table. Each row is derived from an object, and an object may have rows in
// several tables.
type Table struct {
	Name    string
	Doc     string
	Type    string // of the objects, such as social.TypePost
	ID      int    // number of leading columns that hold the parts of the object's id
	Key     int    // number of leading columns that form the primary key
	Columns []Column
	Indexes []string // columns by which rows are looked up, besides the key

	rows func(object any) [][]any
}

// Row is a row of a table, with a value for each column.
type Row struct {
	Table  *Table
	Values []any
}

// All returns all tables. Each comes after those to which it refers.
func All() []*Table { return slices.Clone(all) }

// Of returns the tables for an object type, or none if it has no tables.
func Of(kind string) []*Table { return byType[kind] }

var byType = func() map[string][]*Table {
	of := map[string][]*Table{}
	for _, t := range all {
		of[t.Type] = append(of[t.Type], t)
	}
	return of
}()

// Rows returns the rows of an object in all tables of its type. Object is its JSON from the change
// feed.
func Rows(kind string, object json.RawMessage) ([]Row, error) {
	made, ok := objects[kind]
	if !ok {
		return nil, nil
	}
	o := made()
	if err := json.Unmarshal(object, o); err != nil {
		return nil, fmt.Errorf("decode a %s from the change feed: %w", kind, err)
	}
	var rows []Row
	for _, t := range Of(kind) {
		for _, values := range t.rows(o) {
			rows = append(rows, Row{t, values})
		}
	}
	return rows, nil
}

// Parts returns the values of the first columns for the id of an object.
func (t *Table) Parts(id string) ([]string, error) {
	parts := strings.Split(id, "/")
	if len(parts) != t.ID {
		return nil, fmt.Errorf("%q is not a valid %s ID", id, t.Type)
	}
	return parts, nil
}

// objects has a constructor for each object type.
var objects = map[string]func() any{
	social.TypeUser:       func() any { return new(social.User) },
	social.TypeFollow:     func() any { return new(social.Tie) },
	social.TypeFriend:     func() any { return new(social.Tie) },
	social.TypeBlock:      func() any { return new(social.Tie) },
	social.TypeMute:       func() any { return new(social.Tie) },
	social.TypePost:       func() any { return new(social.Post) },
	social.TypeLike:       func() any { return new(social.Reaction) },
	social.TypeRepost:     func() any { return new(social.Reaction) },
	social.TypeList:       func() any { return new(social.OwnedList) },
	social.TypeListMember: func() any { return new(social.Listing) },
}
