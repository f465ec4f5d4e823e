package schemas

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"strings"
	"unicode/utf8"

	"odradek/cmd/internal/cli"
	"odradek/schema"
)

// errUnknownType is the cause of an error about a file whose format must be specified.
var errUnknownType = errors.New("unknown schema type")

// fileBytesMax allows for UTF-16. The registry applies its own limit to the text.
const fileBytesMax = 4 * schema.TextBytesMax

// ReadFile returns the schema in a file. The path "-" selects in, unless in is nil. If format is
// empty, it is taken from the extension or the content.
func ReadFile(in io.Reader, path string, format schema.Type) (d schema.Definition, err error) {
	text, name, err := cli.ReadText(in, path, fileBytesMax)
	switch extension := strings.ToLower(filepath.Ext(path)); {
	case err != nil:
		return d, err
	case strings.TrimSpace(text) == "":
		return d, &cli.Error{Message: name + " is empty"}
	case !utf8.ValidString(text): // encoding the request would replace the bytes
		return d, &cli.Error{Hint: "save the file as UTF-8 text", Message: fmt.Sprintf(
			"%s: line %d is not valid UTF-8", name, lineAt(text, strings.IndexRune(text, utf8.RuneError)))}
	case format != "":
	case extension == ".avsc":
		format = schema.Avro
	case extension == ".proto":
		format = schema.Protobuf
	case extension == ".avdl":
		return d, &cli.Error{Message: name + ": Avro IDL is not supported",
			Hint: "convert it to .avsc with `avro-tools idl2schemata`"}
	default:
		if format, err = detectFormat(text); err != nil {
			return d, &cli.Error{Message: name + ": " + err.Error(), Cause: err}
		}
	}
	if d.Text = text; format != schema.Avro { // old registries know no schemaType
		d.Type = format
	}
	return d, nil
}

func lineAt(text string, at int) int { return 1 + strings.Count(text[:at], "\n") }

var protobufStatement = regexp.MustCompile(
	`(?m)(^|;|\*/)\s*((syntax|edition)\s*=|(message|enum)\s+\w+\s*\{)`)

func detectFormat(text string) (schema.Type, error) {
	var root any
	err := json.Unmarshal([]byte(text), &root)
	if err != nil && protobufStatement.MatchString(text) {
		return schema.Protobuf, nil
	} else if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		return "", fmt.Errorf("line %d: it is neither Protobuf nor valid JSON: %v",
			lineAt(text, max(0, int(syntax.Offset)-1)), err)
	}
	if format := formatOf(root); format != "" {
		return format, nil
	}
	return "", fmt.Errorf("%w: nothing in it distinguishes Avro from JSON Schema", errUnknownType)
}

// formatOf returns "" for what both languages allow, such as {"type": "string"}.
func formatOf(node any) schema.Type {
	switch node.(type) {
	case string, []any:
		return schema.Avro
	case bool:
		return schema.JSON
	}
	object, _ := node.(map[string]any)
	switch name, _ := object["type"].(string); name {
	case "record", "error", "enum", "fixed", "map", "int", "long", "float", "double", "bytes":
		return schema.Avro
	case "object", "integer", "number":
		return schema.JSON
	}
	for _, keyword := range []string{"$schema", "$id", "$ref", "$defs", "definitions", "properties",
		"oneOf", "anyOf", "allOf", "enum", "const"} {
		if _, ok := object[keyword]; ok {
			return schema.JSON
		}
	}
	if _, isList := object["items"].([]any); object["items"] != nil && !isList {
		return formatOf(object["items"])
	} else if object["logicalType"] != nil {
		return schema.Avro
	}
	return ""
}
