package pipeline

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"unicode"
	"unicode/utf8"

	"odradek/connect"
	"odradek/connect/internal/convert"
	"odradek/schema/serde"
)

// mismatch is the error for data in another format than its converter's. It names the settings
// that read the data.
type mismatch string

// Error implements error.
func (m mismatch) Error() string { return string(m) }

// IsMismatch reports whether an error of Decode suggests that the topic needs another converter.
// errors.tolerance applies to it, but could skip every record, so the error has its own advice.
func IsMismatch(err error) bool { return errors.As(err, new(mismatch)) }

func (c *converter) setting() string {
	if c.isKey {
		return "key.converter"
	}
	return "value.converter"
}

func (c *converter) guessID(o *connect.Origin, raw []byte) serde.Guess {
	return serde.GuessID(raw, serde.Header(o.Headers, c.isKey))
}

// explain returns a mismatch if raw seems to have another format, and otherwise err.
func (c *converter) explain(o *connect.Origin, raw []byte, err error) error {
	if c.remote != nil && !errors.Is(err, serde.ErrNoSchema) {
		return err
	}
	advice := c.advise(o, raw, err)
	if advice == "" {
		return err
	}
	return mismatch(advice)
}

func (c *converter) advise(o *connect.Origin, raw []byte, err error) string {
	name, isJSON := c.setting(), c.class == convert.JSONClass
	text := bytes.TrimSpace(bytes.TrimPrefix(raw, []byte("\uFEFF")))
	isDocument := len(text) > 0 && (text[0] == '{' || text[0] == '[')
	otherFormat := func(format, settings string) string {
		return fmt.Sprintf("the data is %s; if the whole topic has that format, set %s=%s; if only a "+
			"few records do, errors.tolerance=all skips them", format, name, settings)
	}
	isMalformed := isJSON && isDocument && !json.Valid(text)
	switch guess := c.guessID(o, raw); {
	case guess == serde.LikelyID:
		return c.registryAdvice(raw)
	case guess == serde.IDOrInteger:
		return fmt.Sprintf("%s; if it is a 64-bit integer instead, set %s=LongConverter",
			c.registryAdvice(raw), name)
	case len(text) == 0, isMalformed, !isJSON && c.remote == nil:
		return ""
	case !isText(text):
		return otherFormat("binary, and has no schema ID", "ByteArrayConverter")
	case isJSON && json.Valid(text) && !errors.Is(err, convert.ErrEnvelope):
		return "" // it does not fit its schema
	case json.Valid(text) && (isDocument || isJSON):
		return otherFormat("JSON",
			fmt.Sprintf("JsonConverter and %s.schemas.enable=%t", name, !isJSON && isEnvelope(text)))
	case isDocument, isJSON && !c.isKey && !errors.Is(err, convert.ErrEnvelope):
		return "" // probably one malformed record
	}
	return otherFormat("plain text", "StringConverter")
}

func (c *converter) registryAdvice(raw []byte) string {
	class, other := "AvroConverter", " (or ProtobufConverter)"
	// The ID is in a header or a prefix. A document that starts later is the last field of a record.
	const prefixBytes = 5
	start := bytes.IndexByte(raw, '{')
	if (start == 0 || start == prefixBytes) && json.Valid(raw[start:]) {
		class, other = "JsonSchemaConverter", ""
	}
	return fmt.Sprintf("the data seems to have the schema ID of a registry; set %[1]s=%[2]s%[3]s "+
		"and %[1]s.schema.registry.url=URL", c.setting(), class, other)
}

// checkFirstString warns if the first data of a StringConverter, which never fails, is not text.
func (p *Pipeline) checkFirstString(c *converter, o *connect.Origin, raw []byte) {
	if c.checked || raw == nil {
		return
	}
	c.checked = true
	if c.class == convert.StringClass && p.Logger != nil && c.guessID(o, raw) == serde.LikelyID {
		p.Logger.Warn("StringConverter leaves records encoded: "+c.registryAdvice(raw), "topic", o.Topic)
	}
}

func isText(data []byte) bool {
	isBinary := func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }
	return utf8.Valid(data) && !bytes.ContainsFunc(data, isBinary)
}

func isEnvelope(document []byte) bool {
	var members map[string]json.RawMessage
	_ = json.Unmarshal(document, &members) // other documents have no members
	return len(members) == 2 && members["schema"] != nil && members["payload"] != nil
}
