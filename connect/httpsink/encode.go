package httpsink

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"unicode/utf8"

	"odradek/connect"
	"odradek/connect/data"
)

// maxVariableBytes bounds an escaped key in a URL. Servers commonly limit a request line to 8 KiB.
const maxVariableBytes = 4096

// target is the method and URL, which all records of one request share.
type target struct{ method, url string }

// item is an encoded record.
type item struct {
	target
	origin connect.Origin
	body   []byte
}

func (o *options) encode(record *connect.SinkRecord) (it item, err error) {
	it = item{target: target{o.method, o.template}, origin: record.Origin}
	if strings.Contains(it.url, "${") {
		if it.url, err = expand(it.url, "${topic}", data.Value{Data: record.Topic}); err != nil {
			return it, err
		}
		if it.url, err = expand(it.url, "${key}", record.Key); err != nil {
			return it, err
		}
	}
	switch {
	case record.Value.Data == nil:
		it.method = http.MethodDelete
	case o.json:
		it.body, err = asJSON(record.Value)
	default:
		it.body, err = asText(record.Value)
	}
	return it, err
}

// expand replaces a variable with a value, escaped so that it stays one path segment or query
// value.
func expand(template, variable string, value data.Value) (string, error) {
	if !strings.Contains(template, variable) {
		return template, nil
	}
	text, err := asText(value)
	if err != nil {
		return "", err
	}
	// Reject dot segments such as "..", although slashes are escaped: some servers decode %2F before
	// they resolve the path.
	segments := "/" + strings.ReplaceAll(string(text), `\`, "/") + "/"
	if value.Data == nil || strings.Trim(segments, "./") == "" || strings.Contains(segments, "/../") {
		return "", errors.New(variable + " is null, empty or a relative path, so it cannot be in a URL")
	}
	escaped := strings.ReplaceAll(url.QueryEscape(string(text)), "+", "%20")
	if len(escaped) > maxVariableBytes {
		return "", fmt.Errorf("%s exceeds %d bytes in the URL", variable, maxVariableBytes)
	}
	return strings.ReplaceAll(template, variable, escaped), nil
}

func rawText(value data.Value) ([]byte, bool) {
	switch v := value.Data.(type) {
	case string:
		return []byte(v), true
	case []byte:
		return v, value.Schema == nil || value.Schema.Name != data.DecimalName
	}
	return nil, false
}

func asText(value data.Value) ([]byte, error) {
	if text, ok := rawText(value); ok {
		return text, nil
	}
	return data.AppendJSON(nil, value)
}

// asJSON encodes value as JSON. Text that is already a JSON object or array is embedded without
// quoting, so that a JSON topic needs no converter.
func asJSON(value data.Value) ([]byte, error) {
	if text, ok := rawText(value); ok && utf8.Valid(text) {
		var compact bytes.Buffer
		if json.Compact(&compact, text) == nil && bytes.ContainsAny(compact.Bytes()[:1], "{[") {
			return compact.Bytes(), nil
		}
	}
	return data.AppendJSON(nil, value)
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
