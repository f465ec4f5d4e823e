package mapping

import (
	"fmt"
	"unicode/utf16"

	"odradek/connect"
)

// NameMode is one of Debezium's modes that adjust names to Avro's rules: a value of
// SchemaNameSetting or FieldNameSetting. The zero value changes no name.
type NameMode string

var nameModes = []string{"none", "avro", "avro_unicode"}

// The settings that choose a NameMode.
var (
	SchemaNameSetting = connect.Setting{Name: "schema.name.adjustment.mode", Default: "none",
		Values: nameModes, Doc: "How characters that Avro forbids in schema names are replaced."}
	FieldNameSetting = connect.Setting{Name: "field.name.adjustment.mode", Default: "none",
		Values: nameModes, Doc: "How characters that Avro forbids in field names are replaced."}
)

// Schema adjusts a schema name, which may have dots.
func (m NameMode) Schema(name string) string { return m.adjust(name, true) }

// Field adjusts a field name.
func (m NameMode) Field(name string) string { return m.adjust(name, false) }

func (m NameMode) adjust(name string, dots bool) string {
	if m == "" || m == "none" {
		return name
	}
	var result []byte
	for i, c := range utf16.Encode([]rune(name)) {
		letter, digit := 'a' <= c|0x20 && c|0x20 <= 'z', '0' <= c && c <= '9'
		switch {
		case letter || i > 0 && (digit || dots && c == '.'):
			result = append(result, byte(c))
		case m == "avro" && digit:
			result = append(result, '_', byte(c))
		case m == "avro":
			result = append(result, '_')
		case c <= 0xff:
			result = fmt.Appendf(result, "_u00%x", c)
		default:
			result = fmt.Appendf(result, "_u%x", c)
		}
	}
	return string(result)
}
