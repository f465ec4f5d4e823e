package state

import (
	"encoding/json"
	"errors"
	"strings"

	"github.com/tidwall/gjson"

	"odradek/schema"
)

// Keys and SCHEMA values are decoded with gjson, because encoding/json would take most of the time
// of a load.

// members calls visit for each member of a JSON object. It returns false for any other text.
func members(data []byte, visit func(name string, value gjson.Result)) bool {
	text := string(data)
	object := gjson.Parse(text)
	if !object.IsObject() || !gjson.Valid(text) {
		return false
	}
	object.ForEach(func(name, value gjson.Result) bool {
		visit(name.Str, value)
		return true
	})
	return true
}

// integer returns -1 for a value of another type.
func integer(value gjson.Result) int64 {
	if value.Type != gjson.Number {
		return -1
	}
	return value.Int()
}

// decodeKey returns a key and its seq, which is -1 unless Redpanda wrote it.
func decodeKey(data []byte) (k key, seq int64, err error) {
	seq = -1
	members(data, func(name string, value gjson.Result) {
		switch name {
		case "keytype":
			k.Type = value.Str
		case "subject":
			k.Subject = canonical(strings.Clone(value.Str))
		case "version":
			k.Version = int(integer(value))
		case "seq":
			seq = integer(value)
		}
	})
	if k.Type == "" {
		err = errors.New("the key is not that of a schema registry")
	} else if k.Type != keySchema {
		k.Version = 0
	}
	return k, seq, err
}

// decodeSchemaValue omits the fields that the key has too. A missing ID is -1.
func decodeSchemaValue(data []byte) (v schemaValue, err error) {
	v.ID = -1
	valid := members(data, func(name string, value gjson.Result) {
		switch name {
		case "id":
			v.ID = int(integer(value))
		case "guid":
			v.GUID = value.Str
		case "schemaType":
			v.Type = schema.Type(strings.Clone(value.Str)) // a substring would retain the whole record
		case "schema":
			v.Text = value.Str
		case "references":
			err = json.Unmarshal([]byte(value.Raw), &v.References)
		case "metadata":
			v.Metadata = []byte(value.Raw)
		case "ruleSet":
			v.RuleSet = []byte(value.Raw)
		case "deleted":
			v.Deleted = value.Type == gjson.True
		}
	})
	if !valid {
		err = errors.New("it is not a JSON object")
	}
	return v, err
}
