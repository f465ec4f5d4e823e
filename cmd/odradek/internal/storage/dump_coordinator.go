package storage

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"odradek/client/admin"
	"odradek/client/admin/recordjson"
	"odradek/cmd/internal/cli"
	"odradek/core/batch"
	"odradek/core/kafka"
)

// coordinatorRecord decodes a record of a coordinator's topic. It returns nil for any other record
// and for an unknown type. For a corrupt record, it reports a problem and returns nil.
// The directory takes precedence over the flags: the wrong decoder would report false corruption.
func (d *dump) coordinatorRecord(
	w *segmentWalk, b batch.Batch, r batch.Record,
) *recordjson.InternalRecord {
	var topic string
	switch {
	case b.IsControl(), d.inMetadata():
		return nil
	case d.inTopic(kafka.ConsumerOffsetsTopic):
		topic = kafka.ConsumerOffsetsTopic
	case d.inTopic(kafka.ShareGroupStateTopic):
		topic = kafka.ShareGroupStateTopic
	case d.inTopic(kafka.TransactionStateTopic) && !d.transactionDecoder:
		return nil // scripts may rely on the raw key and value
	case d.transactionDecoder:
		topic = kafka.TransactionStateTopic
	case d.offsetsDecoder:
		topic = kafka.ConsumerOffsetsTopic
	default:
		return nil
	}
	decoded, err := recordjson.InternalDecoderFor(topic)(r.Key, r.Value)
	if err != nil {
		d.problem(w.position, "the record at offset %d: %v", b.Offset(r), err)
	}
	return decoded
}

// inTopic reports whether the current file is in a partition directory of a topic.
func (d *dump) inTopic(topic string) bool {
	return strings.HasPrefix(filepath.Base(filepath.Dir(d.file)), topic+"-")
}

func recordText(r *recordjson.InternalRecord) string {
	value := "tombstone"
	if r.Value != nil {
		value = objectText(r.Value)
	}
	return fmt.Sprintf("%s %s: %s", r.Type, objectText(r.Key), value)
}

// objectText formats an object as topic=orders partition=1.
func objectText(o recordjson.Object) string {
	parts := make([]string, len(o))
	for i, f := range o {
		parts[i] = f.Name + "=" + textOf(f.Value)
	}
	return strings.Join(parts, " ")
}

// bareWord matches strings that need no quotes.
var bareWord = regexp.MustCompile(`^[A-Za-z0-9._/:+=-]+$`)

func textOf(value any) string {
	switch v := value.(type) {
	case nil:
		return "null"
	case recordjson.Object:
		return "{" + objectText(v) + "}"
	case admin.Assignment:
		return "[" + v.String() + "]"
	case []any:
		parts := make([]string, len(v))
		for i, one := range v {
			parts[i] = textOf(one)
		}
		return "[" + strings.Join(parts, ", ") + "]"
	case string:
		if bareWord.MatchString(v) && v != "null" {
			return v
		}
		return strconv.Quote(v)
	}
	return cli.FormatTerminal(value)
}
