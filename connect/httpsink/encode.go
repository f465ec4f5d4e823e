package httpsink

import (
	"bytes"
	"encoding/json"
	"net/http"
	"unicode/utf8"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
)

// target is what all records of one request share.
type target struct{ method, url, batchKey string }

// item is an encoded record.
type item struct {
	target
	origin connect.Origin
	body   []byte
}

func (o *options) encode(record *connect.SinkRecord) (it item, err error) {
	it = item{target: target{method: o.method}, origin: record.Origin}
	if it.url, err = o.url.expand(&record.Record, escapeURL); err != nil {
		return it, err
	}
	if it.batchKey, err = o.batchKey.expand(&record.Record, escapeDollars); err != nil {
		return it, err
	}
	switch {
	case record.Value.Data == nil:
		it.method = http.MethodDelete
		return it, nil
	case o.json:
		it.body, err = asJSON(record.Value, o.jsonFormat)
	case len(o.replacements) > 0 && data.TypeOf(record.Value.Data) >= data.TypeArray:
		// Patterns for Confluent's sink expect Java's notation, such as Struct{id=1}.
		it.body = convert.AppendText(nil, record.Value)
	default:
		it.body, err = asText(record.Value, o.jsonFormat)
	}
	for _, r := range o.replacements {
		text, err := r.expand(&record.Record, escapeDollars)
		if err != nil {
			return it, err
		}
		it.body = r.pattern.ReplaceAll(it.body, []byte(text))
	}
	return it, err
}

func rawText(value data.Value) ([]byte, bool) {
	switch v := convert.UnquoteDocument(value).Data.(type) {
	case string:
		return []byte(v), true
	case []byte:
		return v, value.Schema == nil || value.Schema.Name != data.DecimalName
	}
	return nil, false
}

func asText(value data.Value, format data.JSONFormat) ([]byte, error) {
	if text, ok := rawText(value); ok {
		return text, nil
	}
	return format.Append(nil, value)
}

// asJSON encodes value as JSON. Text that is already a JSON object or array is embedded without
// quoting, so that a JSON topic needs no converter.
func asJSON(value data.Value, format data.JSONFormat) ([]byte, error) {
	if text, ok := rawText(value); ok && utf8.Valid(text) {
		var compact bytes.Buffer
		if json.Compact(&compact, text) == nil && bytes.ContainsAny(compact.Bytes()[:1], "{[") {
			return compact.Bytes(), nil
		}
	}
	return format.Append(nil, value)
}

// join builds a request body from items. It allocates a new buffer each time, because the HTTP
// transport may still read the body after the response has arrived.
func (o *options) join(items []item) []byte {
	if items[0].method == http.MethodDelete {
		return nil
	}
	size := len(o.prefix) + len(o.suffix)
	for i := range items {
		size += len(items[i].body) + len(o.separator)
	}
	body := append(make([]byte, 0, size), o.prefix...)
	for i := range items {
		if i > 0 {
			body = append(body, o.separator...)
		}
		body = append(body, items[i].body...)
	}
	return append(body, o.suffix...)
}
