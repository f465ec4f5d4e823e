package contract

import (
	"bytes"
	"encoding/json"
	"strings"

	"odradek/schema"
)

const (
	// encryptedProperty is present if Confluent's registry has encrypted the sensitive properties.
	encryptedProperty = "__enc__"
	// withheldProperty lists the properties that Withhold has removed, with commas between them.
	withheldProperty = "odradek:undecrypted"
)

// WithheldRemedy ends every message about the properties that Withhold has removed.
const WithheldRemedy = "export the schemas from Confluent's registry, which has the key, and " +
	"import them here"

// Withhold returns metadata that names its encrypted properties and lacks their values, which
// clients would take for the real ones. It returns nil if the metadata is not encrypted.
func Withhold(raw json.RawMessage) json.RawMessage {
	if !bytes.Contains(raw, []byte(encryptedProperty)) {
		return nil
	}
	metadata := parse(raw)
	properties := objectIn(metadata, "properties")
	if properties[encryptedProperty] == nil {
		return nil
	}
	delete(properties, encryptedProperty)
	var names []string
	for _, item := range listIn(metadata, "sensitive") {
		if name := text(item); properties[name] != nil {
			names = append(names, name)
			delete(properties, name)
		}
	}
	if names != nil {
		properties[withheldProperty] = strings.Join(names, ",")
	}
	return encode(metadata)
}

// Withheld returns the names of the properties that Withhold has removed, or nil.
func Withheld(metadata json.RawMessage) []string {
	if !bytes.Contains(metadata, []byte(withheldProperty)) {
		return nil
	}
	if names := Property(metadata, withheldProperty); names != "" {
		return strings.Split(names, ",")
	}
	return nil
}

// Completes reports whether d has the metadata and rules of old, and its withheld properties too.
func Completes(d, old schema.Definition) bool {
	if Withheld(old.Metadata) == nil {
		return false
	}
	marked := Merge(d.Metadata, encode(object{"properties": object{encryptedProperty: "true"}}))
	complete := Withheld(d.Metadata) == nil && Withhold(d.Metadata) == nil
	d.Metadata = Withhold(marked)
	return complete && Of(d) == Of(old)
}
