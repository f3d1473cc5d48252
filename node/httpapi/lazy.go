package httpapi

import (
	"encoding/json"
	"net/http"
	"reflect"
	"sync"

	"github.com/danielgtaylor/huma/v2"
)

// lazyMux registers an operation with huma when it is first requested. Deriving the schemas of all
// operations takes several times as long as starting a node, which tests do thousands of times.
type lazyMux struct {
	*http.ServeMux
	operations []func() http.HandlerFunc // each registers once, and returns huma's handler

	mu   sync.Mutex       // held during a registration
	last http.HandlerFunc // its result
}

// HandleFunc implements humago.Mux. Huma calls it at the end of a registration.
func (m *lazyMux) HandleFunc(_ string, h func(http.ResponseWriter, *http.Request)) { m.last = h }

// add routes a pattern to the operation for which register calls huma.Register.
func (m *lazyMux) add(pattern string, register func()) {
	handler := sync.OnceValue(func() http.HandlerFunc {
		m.mu.Lock()
		defer m.mu.Unlock()
		register()
		return m.last
	})
	m.operations = append(m.operations, handler)
	m.ServeMux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) { handler()(w, r) })
}

// spec returns the description of all operations, which no longer changes.
func (a *api) spec() *huma.OpenAPI {
	for _, register := range a.lazy.operations {
		register()
	}
	return a.huma.OpenAPI()
}

// lockedRegistry lets requests be validated while another operation is registered.
type lockedRegistry struct {
	huma.Registry
	mu sync.RWMutex
}

func (r *lockedRegistry) Schema(t reflect.Type, allowRef bool, hint string) *huma.Schema {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.Registry.Schema(t, allowRef, hint)
}

func (r *lockedRegistry) SchemaFromRef(ref string) *huma.Schema {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.Registry.SchemaFromRef(ref)
}

func (r *lockedRegistry) MarshalJSON() ([]byte, error) { return json.Marshal(r.Registry) }
