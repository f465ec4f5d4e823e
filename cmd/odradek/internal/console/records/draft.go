package records

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/console/web"
)

// copyBytesMax keeps a copied record within the size limit of a form.
const copyBytesMax = 1 << 20

// draft is the content of the produce form.
type draft struct {
	Key, Value input
	Headers    []input
	// Schemas is set if the form offers the schema encoding. Warning is shown above the form.
	Schemas bool
	Warning error
}

// input is a key, value or header as typed. Only a header has a name.
type input struct {
	Name, Text, Encoding string
	Schema               schemaChoice
}

func parseInput(form url.Values, part string) input {
	get := func(suffix string) string { return strings.TrimSpace(form.Get(part + suffix)) }
	return input{Text: form.Get(part), Encoding: get("-encoding"),
		Schema: schemaChoice{get("-subject"), get("-version"), get("-message"), get("-order")}}
}

func parseDraft(form url.Values) (draft, error) {
	d := draft{Key: parseInput(form, "key"), Value: parseInput(form, "value")}
	names, values, encodings := form["header-name"], form["header-value"], form["header-encoding"]
	if len(values) != len(names) || len(encodings) != len(names) {
		return d, web.Invalid("Each header needs a name, a value and an encoding.")
	}
	for i, name := range names {
		if h := (input{Name: name, Text: values[i], Encoding: encodings[i]}); h != (input{}) {
			if len(d.Headers) == headersMax {
				return d, web.Invalid("The form accepts at most %d headers.", headersMax)
			}
			d.Headers = append(d.Headers, h)
		}
	}
	return d, nil
}

// draftOf returns a draft that reproduces the bytes of a record exactly.
func draftOf(record *kgo.Record) (draft, error) {
	size := len(record.Key) + len(record.Value)
	for _, h := range record.Headers {
		if size += len(h.Key) + len(h.Value); !editable([]byte(h.Key), false) {
			return draft{}, web.Invalid("Cannot copy the record: a header name is not printable text.")
		}
	}
	if size > copyBytesMax || len(record.Headers) > headersMax {
		return draft{}, web.Invalid("Cannot copy a record over 1 MiB or with over %d headers.",
			headersMax)
	}
	d := draft{Key: inputOf("", record.Key, false), Value: inputOf("", record.Value, true)}
	for _, h := range record.Headers {
		d.Headers = append(d.Headers, inputOf(h.Key, h.Value, false))
	}
	return d, nil
}

func inputOf(name string, data []byte, multiline bool) input {
	const hexBytesMax = 256
	switch {
	case data == nil:
		return input{Name: name, Encoding: "null"}
	case len(data) == 0:
		return input{Name: name, Encoding: "empty"}
	case editable(data, multiline):
		return input{Name: name, Text: string(data)}
	case len(data) <= hexBytesMax:
		return input{Name: name, Text: fmt.Sprintf("% x", data), Encoding: "hex"}
	}
	return input{Name: name, Text: base64.StdEncoding.EncodeToString(data), Encoding: "base64"}
}

func editable(data []byte, multiline bool) bool {
	return editableText(data) && (multiline || !strings.Contains(string(data), "\n"))
}

// record decodes the draft. A blank key is null; a blank value is empty.
func (d draft) record() (*kgo.Record, error) {
	var first error
	decode := func(what string, in input) []byte {
		data, err := in.decode()
		if err != nil {
			first = cmp.Or(first, web.Invalid("Invalid %s: %v.", what, err))
		}
		return data
	}
	record := &kgo.Record{Key: decode("key", d.Key), Value: decode("value", d.Value)}
	if len(record.Key) == 0 && d.Key.Encoding != "empty" {
		record.Key = nil
	}
	for _, h := range d.Headers {
		value := decode(fmt.Sprintf("header %.40q", h.Name), h)
		record.Headers = append(record.Headers, kgo.RecordHeader{Key: h.Name, Value: value})
	}
	return record, first
}

func (in input) decode() ([]byte, error) {
	// A browser submits every line break of a textarea as CRLF.
	text := []byte(strings.ReplaceAll(in.Text, "\r\n", "\n"))
	switch in.Encoding {
	case "":
		return text, nil
	case "json":
		return text, json.Unmarshal(text, new(json.RawMessage))
	case "hex":
		data, err := parseHex(in.Text)
		if err != nil {
			return nil, errors.New("expected pairs of hexadecimal digits")
		}
		return data, nil
	case "base64":
		compact := strings.Join(strings.Fields(in.Text), "")
		return base64.RawStdEncoding.DecodeString(strings.TrimRight(compact, "="))
	case "empty":
		return []byte{}, nil
	case "null":
		return nil, nil
	}
	return nil, fmt.Errorf("unknown encoding %.40q", in.Encoding)
}
