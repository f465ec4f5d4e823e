package logfile

import (
	"slices"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
)

var (
	stringSchema    = &data.Schema{Type: data.TypeString}
	continuedHeader = connect.Header{Key: "file.continued", Value: []byte("true")}
)

// StringValue returns text with its schema.
func StringValue(text string) data.Value { return data.Value{Schema: stringSchema, Data: text} }

// Fill makes the line the value of record.
func (l Line) Fill(record *connect.Record) {
	record.Value = StringValue(l.Text)
	if l.Continued {
		record.Headers = append(slices.Clip(record.Headers), continuedHeader)
	}
}

// AppendLine appends the value of record and a newline, or passes the record to task.Reject.
func AppendLine(dst []byte, task *connect.Task, record *connect.SinkRecord) ([]byte, error) {
	line, err := appendValue(dst, convert.UnquoteDocument(record.Value))
	if err != nil {
		return dst, task.Reject(*record, err)
	}
	return append(line, '\n'), nil
}

// appendValue appends strings and bytes unchanged, and other values as JSON.
func appendValue(dst []byte, value data.Value) ([]byte, error) {
	switch v := value.Data.(type) {
	case string:
		return append(dst, v...), nil
	case []byte:
		if value.Schema == nil || value.Schema.Name != data.DecimalName {
			return append(dst, v...), nil
		}
	}
	return data.AppendJSON(dst, value)
}
