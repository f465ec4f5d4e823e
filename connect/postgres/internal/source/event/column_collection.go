package event

import (
	"errors"
	"strings"

	"odradek/connect/data"
)

var errDimensions = errors.New("multidimensional arrays of this type are not supported")

// array flattens a multidimensional array, whose note has its shape. A sink cannot use that note if
// it stores the elements as JSON.
func (m ColumnModes) array(element ColumnCodec) ColumnCodec {
	asJSON := element.Schema.Type >= data.TypeArray || element.Schema.Name == "io.debezium.data.Json"
	c := newCodec(data.TypeArray, "", "{}", func(text string) (any, error) {
		if asJSON && isMultidimensional(text) {
			return nil, errDimensions
		}
		return decodeArray(text, element.Decode)
	})
	c.Lossy = func(text string) bool {
		hasBounds := strings.HasPrefix(text, "[") // a lower bound is not 1
		lossy := hasBounds || isMultidimensional(text)
		if element.Lossy != nil {
			_, _ = decodeArray(text, func(item string) (any, error) { // Decode reports any error
				lossy = lossy || element.Lossy(item)
				return nil, nil
			})
		}
		return lossy
	}
	element.Schema.Optional = true
	c.Schema.Value = &element.Schema
	var codes []any
	for _, b := range []byte(m.Placeholder) {
		switch element.Schema.Type {
		case data.TypeInt32:
			codes = append(codes, int32(int8(b)))
		case data.TypeInt64:
			codes = append(codes, int64(int8(b)))
		}
	}
	if element.Unavailable != nil {
		c.Unavailable = []any{element.Unavailable}
	} else if codes != nil && element.Schema.Name == "" {
		c.Unavailable = codes
	}
	return c
}

func isMultidimensional(array string) bool {
	_, elements, _ := strings.Cut(array, "{")
	return strings.HasPrefix(elements, "{")
}

func decodeArray(text string, decode func(string) (any, error)) (any, error) {
	_, text, opened := strings.Cut(text, "{") // skips bounds such as [0:2]=
	text, closed := strings.CutSuffix(text, "}")
	if !opened || !closed {
		return nil, errSyntax
	}
	values := []any{}
	for text != "" {
		item, rest, null, err := cutItem(strings.TrimLeft(text, "{"), ",")
		var value any
		if err == nil && !null {
			value, err = decode(item)
		}
		if err != nil {
			return nil, err
		}
		values = append(values, value)
		text = strings.TrimLeft(rest, "},")
	}
	return values, nil
}

// cutItem removes a bare or quoted item and the separator that follows it.
func cutItem(text, separator string) (item, rest string, null bool, err error) {
	if !strings.HasPrefix(text, `"`) {
		item, rest, _ = strings.Cut(text, separator)
		item = strings.TrimRight(item, "}") // the end of an inner array
		return item, rest, item == "NULL", nil
	}
	var unquoted strings.Builder
	for i := 1; i < len(text); i++ {
		if text[i] == '"' {
			return unquoted.String(), strings.TrimPrefix(text[i+1:], separator), false, nil
		}
		if text[i] == '\\' && i+1 < len(text) {
			i++
		}
		unquoted.WriteByte(text[i])
	}
	return "", "", false, errSyntax
}

func (m ColumnModes) hstore() ColumnCodec {
	unavailable := data.Map{{Key: m.Placeholder, Value: m.Placeholder}}
	if m.Hstore == "map" {
		c := newCodec(data.TypeMap, "", "", decodeHstore)
		c.Schema.Key = &data.Schema{Type: data.TypeString}
		c.Schema.Value = &data.Schema{Type: data.TypeString, Optional: true}
		c.Unavailable = unavailable
		return c
	}
	toJSON := func(entries any) string {
		text, _ := data.AppendJSON(nil, data.Value{Data: entries}) // strings always encode
		return string(text)
	}
	c := newCodec(data.TypeString, "io.debezium.data.Json", "", func(text string) (any, error) {
		entries, err := decodeHstore(text)
		return checked(toJSON(entries), err)
	})
	c.Unavailable = toJSON(unavailable)
	return c
}

func decodeHstore(text string) (any, error) {
	entries := data.Map{}
	for text != "" {
		key, rest, _, keyErr := cutItem(text, "=>")
		value, rest, null, valueErr := cutItem(rest, ", ")
		if keyErr != nil || valueErr != nil {
			return nil, errSyntax
		}
		entry := data.Entry{Key: key}
		if !null {
			entry.Value = value
		}
		entries, text = append(entries, entry), rest
	}
	return entries, nil
}
