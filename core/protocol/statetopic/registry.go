package statetopic

import (
	"bytes"
	"encoding/json"
)

// IsRegistryKey reports whether a record key is that of a schema registry. It identifies a
// registry's topic that has another name and no Setting, as in Apache Kafka.
func IsRegistryKey(key []byte) bool {
	var fields struct {
		Keytype string
		Magic   *int
	}
	if !bytes.Contains(key, []byte(`"keytype"`)) || json.Unmarshal(key, &fields) != nil {
		return false
	}
	return fields.Keytype != "" && fields.Magic != nil
}
