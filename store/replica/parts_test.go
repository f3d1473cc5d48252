package replica

import (
	"reflect"
	"testing"
)

func TestPartsPointOnlyToEarlierParts(t *testing.T) {
	t.Parallel()
	whole := reflect.TypeFor[*Store]()
	later := map[reflect.Type]bool{whole: true}
	for part := range whole.Elem().Fields() {
		later[part.Type] = true
	}
	for part := range whole.Elem().Fields() {
		for field := range part.Type.Elem().Fields() {
			if later[field.Type] {
				t.Errorf("%s.%s points to %s; move the method, or pass a func", part.Name, field.Name, field.Type)
			}
		}
		delete(later, part.Type)
	}
}
