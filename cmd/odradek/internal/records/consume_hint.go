package records

import (
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/schema/serde"
)

// hintRecordsMax is how many records are inspected for a schema ID. Among many binary keys, such as
// hashes, some begin like one by chance.
const hintRecordsMax = 20

// hintAtDecoding suggests --decode once, if a printed key or value seems to have a schema ID.
func (o *consume) hintAtDecoding(record *kgo.Record) {
	if o.inspected == hintRecordsMax {
		return
	}
	o.inspected++
	hasID := func(data []byte, isKey bool) bool {
		return serde.GuessID(data, serde.Header(record.Headers, isKey)) == serde.LikelyID
	}
	printsKey := *o.asJSON || strings.Contains(o.format, "%k")
	printsValue := o.format == "" || strings.Contains(o.format, "%s") ||
		strings.Contains(o.format, "%v")
	key, value := printsKey && hasID(record.Key, true), printsValue && hasID(record.Value, false)
	var parts, flag string
	switch {
	case key && value:
		parts, flag = "keys and values", "--decode"
	case key:
		parts, flag = "keys", "--decode=key"
	case value:
		parts, flag = "values", "--decode=value"
	default:
		return
	}
	o.inspected = hintRecordsMax
	fmt.Fprintf(o.Console.Err, "odradek: note: the %s seem to have the schema ID of a registry; "+
		"%s prints them as JSON\n", parts, flag)
}
