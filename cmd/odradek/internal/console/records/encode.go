package records

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin/recordjson"
	"odradek/core/base/units"
)

// encoder writes one record of an export.
type encoder func(*kgo.Record) error

// encoders maps a file extension to the function that starts such a file.
var encoders = map[string]func(io.Writer, *scanTopic) encoder{"jsonl": jsonLines, "csv": csvRows}

// jsonLines writes the format of `odradek consume --json`.
func jsonLines(out io.Writer, topic *scanTopic) encoder {
	lines := json.NewEncoder(out)
	lines.SetEscapeHTML(false)
	return func(record *kgo.Record) error {
		line := recordjson.From(record)
		line.PartitionCount = int32(topic.PartitionCount)
		return lines.Encode(line)
	}
}

// csvRows writes CSV (RFC 4180) with a byte order mark, which spreadsheets need to detect UTF-8. It
// ignores an error in writing the header, so out must repeat that error on later writes, as
// bufio.Writer does.
func csvRows(out io.Writer, _ *scanTopic) encoder {
	fmt.Fprint(out, "\ufeffpartition,offset,timestamp,key,keyEncoding,value,valueEncoding,headers\r\n")
	return func(record *kgo.Record) error {
		var headers []byte
		if len(record.Headers) > 0 {
			// Marshal cannot fail: the headers hold only strings.
			headers, _ = json.Marshal(recordjson.From(&kgo.Record{Headers: record.Headers}).Headers)
		}
		_, err := fmt.Fprintf(out, "%d,%d,%s,%s,%s,%s\r\n", record.Partition, record.Offset,
			csvCell(units.Timestamp(record.Timestamp.UnixMilli()).String()),
			csvField(record.Key), csvField(record.Value), csvCell(string(headers)))
		return err
	}
}

// csvField returns two CSV cells: the key or value, and the name of its encoding.
func csvField(data []byte) string {
	unusual := func(r rune) bool { return r < ' ' && !strings.ContainsRune("\t\r\n", r) }
	switch text := string(data); {
	case data == nil:
		return ",null"
	case utf8.Valid(data) && !strings.ContainsFunc(text, unusual):
		return csvCell(text) + ",text"
	}
	return csvCell(base64.StdEncoding.EncodeToString(data)) + ",base64"
}

// csvCell quotes text, and inserts an apostrophe wherever a spreadsheet could see the start of a
// formula. That includes the positions after semicolons, tabs and line breaks, because a
// spreadsheet that splits at semicolons or tabs ignores the quotes.
func csvCell(text string) string {
	var out strings.Builder
	out.Grow(len(text) + 2)
	out.WriteByte('"')
	atStart := true
	for _, r := range text {
		if r == '"' {
			out.WriteByte('"')
		} else if atStart && strings.ContainsRune("=+-@＝＋－＠", r) {
			out.WriteByte('\'')
		}
		out.WriteRune(r)
		atStart = r == ';' || r < ' ' || atStart && (r == '"' || r == ' ' || !unicode.IsPrint(r))
	}
	out.WriteByte('"')
	return out.String()
}
