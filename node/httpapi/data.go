package httpapi

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/social"
)

// dataObject is the schema of social.Data. The services check its limits.
type dataObject struct{}

// Schema implements huma.SchemaProvider.
func (dataObject) Schema(huma.Registry) *huma.Schema {
	const help = "An app's own JSON object, of up to %d bytes as compact JSON and %d levels. Numbers keep their " +
		"digits. It is as visible as its post or profile, and is never rendered or sent to other servers. " +
		"A PATCH replaces it as a whole, and {} removes it."
	return &huma.Schema{
		Type: huma.TypeObject, AdditionalProperties: true,
		Description: fmt.Sprintf(help, social.MaxDataBytes, social.MaxDataDepth),
	}
}

// decodeJSON reads a request's body. Huma reads it twice: with float64 numbers to validate it, and then into its
// struct. If a number overflows, the first pass gets empty data, so that the service can say what is wrong with it.
func decodeJSON(body []byte, into any) error {
	err := json.Unmarshal(body, into)
	_, isFirstPass := into.(*any)
	if _, isOverflow := errors.AsType[*json.UnmarshalTypeError](err); !isFirstPass || !isOverflow {
		return err
	}
	var members map[string]json.RawMessage
	if json.Unmarshal(body, &members) != nil || !bytes.HasPrefix(members["data"], []byte("{")) {
		return err
	}
	members["data"] = json.RawMessage("{}")
	if body, err = json.Marshal(members); err != nil {
		return err
	}
	return json.Unmarshal(body, into)
}
