package state

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"odradek/schema"
)

// Record is a record of the topic. An empty value is a tombstone.
type Record struct {
	Key, Value []byte
	Offset     int64 // matters only in records that Redpanda wrote
}

// The key types that have an effect.
const (
	keySchema        = "SCHEMA"
	keyConfig        = "CONFIG"
	keyMode          = "MODE"
	keyDeleteSubject = "DELETE_SUBJECT"
	keyClearSubject  = "CLEAR_SUBJECT"
	keyNoop          = "NOOP"
)

// Other registries ignore NOOP records, so those with the following subjects carry our own data.
const (
	floorPrefix     = "odradek:highest-id:" // followed by a context
	originPrefix    = "odradek:origin:"     // followed by Origin.Directory
	copiedSubject   = "odradek:copied"
	formerSubject   = "odradek:served-by-0.4"
	restoredSubject = "odradek:restored"
	startedSubject  = "odradek:started"
)

// key is the meaning of a record's key, which has many spellings.
type key struct {
	Type, Subject string
	Version       int
}

// String returns Confluent's spelling, which is the one that we write.
func (k key) String() string {
	switch {
	case k.Type == keySchema:
		return fmt.Sprintf(`{"keytype":"SCHEMA","subject":%s,"version":%d,"magic":1}`,
			encode(k.Subject), k.Version)
	case k.Subject == "" && k.Type == keyNoop:
		return `{"keytype":"NOOP","magic":0}`
	case k.Subject == "":
		return fmt.Sprintf(`{"keytype":%q,"subject":null,"magic":0}`, k.Type)
	}
	return fmt.Sprintf(`{"keytype":%q,"subject":%s,"magic":0}`, k.Type, encode(k.Subject))
}

// record returns a record with the value, or a tombstone for nil.
func (k key) record(value any) Record {
	if value == nil {
		return Record{Key: []byte(k.String())}
	}
	return Record{Key: []byte(k.String()), Value: encode(value)}
}

type schemaValue struct {
	Subject string `json:"subject"`
	Version int    `json:"version"`
	ID      int    `json:"id"`
	GUID    string `json:"guid,omitempty"`
	schema.Definition
	Deleted bool `json:"deleted"`
}

type modeValue struct {
	Subject string `json:"subject,omitempty"`
	Mode    Mode   `json:"mode"`
}

type deleteSubjectValue struct {
	Subject string `json:"subject"`
	Version int    `json:"version"`
}

type floorValue struct {
	ID int `json:"id"`
}

func (e *entry) key() key { return key{keySchema, e.subject, e.version} }

func (e *entry) value() schemaValue {
	v := schemaValue{e.subject, e.version, e.id, "", e.Definition, e.deleted}
	if e.hasGUID {
		v.GUID = e.guid.String()
	}
	if e.encrypted != nil {
		v.Metadata = e.encrypted
	}
	return v
}

// Noop returns a record without any effect.
func Noop() Record { return key{Type: keyNoop}.record(nil) }

// encode returns compact JSON. Like Confluent, it does not escape HTML.
func encode(value any) []byte {
	if s, ok := value.(string); ok && !strings.ContainsFunc(s, needsEscape) {
		return []byte(`"` + s + `"`)
	}
	var buffer bytes.Buffer
	encoder := json.NewEncoder(&buffer)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		panic(err) // raw messages are validated before they are stored
	}
	return bytes.TrimSuffix(buffer.Bytes(), []byte("\n"))
}

func needsEscape(r rune) bool { return r < ' ' || r > '~' || r == '"' || r == '\\' }
