package dump

import (
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"regexp"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/console"
	"odradek/core/batch"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
	"odradek/internal/app/admin"
	"odradek/internal/app/admin/recordjson"
	"odradek/internal/base/units"
)

// object is an ordered list of fields, formatted as {"topic":"orders","partition":1} in JSON and as
// topic=orders partition=1 in text.
type object []field

// MarshalJSON implements json.Marshaler.
func (o object) MarshalJSON() ([]byte, error) {
	var out strings.Builder
	for i, f := range o {
		encoded, err := console.EncodeJSON(f.value)
		if err != nil {
			return nil, err
		}
		if i > 0 {
			out.WriteByte(',')
		}
		fmt.Fprintf(&out, "%q:%s", f.name, encoded)
	}
	return []byte("{" + out.String() + "}"), nil
}

// String returns the text form.
func (o object) String() string {
	parts := make([]string, len(o))
	for i, f := range o {
		parts[i] = f.name + "=" + textOf(f.value)
	}
	return strings.Join(parts, " ")
}

// bareWord matches strings that need no quotes.
var bareWord = regexp.MustCompile(`^[A-Za-z0-9._/:+=-]+$`)

func textOf(value any) string {
	switch v := value.(type) {
	case nil:
		return "null"
	case object:
		return "{" + v.String() + "}"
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
	return console.FormatTerminal(value)
}

// groupRecord is a decoded record of __consumer_offsets or __share_group_state.
type groupRecord struct {
	kind string
	key  object
	// value is nil for a tombstone.
	value any
}

func (r *groupRecord) String() string {
	if r.value == nil {
		return fmt.Sprintf("%s %s: tombstone", r.kind, r.key)
	}
	return fmt.Sprintf("%s %s: %s", r.kind, r.key, r.value)
}

// inTopic reports whether the current file is in a partition directory of a topic.
func (d *dump) inTopic(topic string) bool {
	return strings.HasPrefix(filepath.Base(filepath.Dir(d.file)), topic+"-")
}

// groupRecord decodes a record of the group coordinator or the share coordinator. It returns nil
// for any other record and for an unknown type. For a corrupt record, it reports a problem and
// returns nil.
func (d *dump) groupRecord(w *segmentWalk, b batch.Batch, r batch.Record) (shown *groupRecord) {
	var err error
	switch {
	case b.IsControl():
	case d.offsetsDecoder || d.inTopic(kafka.ConsumerOffsetsTopic):
		shown, err = decodeOffsets(r)
	case d.inTopic(kafka.ShareGroupStateTopic):
		shown, err = decodeShareState(r)
	}
	if err != nil {
		d.problem(w.position, "the record at offset %d: %v", b.Offset(r), err)
	}
	return shown
}

// decodeOffsets decodes a __consumer_offsets record. It returns nil for an unknown type.
func decodeOffsets(r batch.Record) (*groupRecord, error) {
	parsed, err := record.Parse(r.Key, r.Value)
	switch {
	case errors.Is(err, record.ErrUnknown):
		return nil, nil
	case err != nil:
		return nil, err
	}
	return showGroupRecord(parsed), nil
}

// showGroupRecord converts a record using the field names of kafka-dump-log. All struct fields
// except Value and Legacy belong to the key.
func showGroupRecord(parsed record.Record) *groupRecord {
	value := reflect.ValueOf(parsed).Elem()
	out := &groupRecord{kind: value.Type().Name()}
	for _, f := range fieldsIn(value) {
		switch f.name {
		case "value":
			out.value = f.value
		case "legacy":
			if f.value == true {
				out.kind = "Legacy" + out.kind
			}
		default:
			out.key = append(out.key, f)
		}
	}
	if group, ok := parsed.(*record.GroupMetadata); ok && group.Value != nil {
		decodeMembers(out.value.(object), group.Value)
	}
	return out
}

// fieldsIn returns the fields of a struct in declaration order.
func fieldsIn(value reflect.Value) object {
	out := object{}
	for i := range value.NumField() {
		out = append(out, field{fieldName(value.Type().Field(i).Name), displayValue(value.Field(i))})
	}
	return out
}

// fieldName converts a Go field name to Kafka's JSON style: TopicID becomes topicId.
func fieldName(name string) string {
	name = strings.ReplaceAll(name, "ID", "Id")
	return strings.ToLower(name[:1]) + name[1:]
}

// displayValue converts a value to scalars, slices and objects, preserving field order.
func displayValue(value reflect.Value) any {
	switch v := value.Interface().(type) {
	case kafka.TopicID:
		return v.String()
	case kafka.Timestamp:
		return units.Timestamp(v)
	case []byte:
		text, encoded := recordjson.TextOrBase64(v)
		if encoded != "" {
			return encoded
		}
		return displayValue(reflect.ValueOf(text))
	}
	switch value.Kind() {
	case reflect.Pointer:
		if value.IsNil() {
			return nil
		}
		return displayValue(value.Elem())
	case reflect.Struct:
		return fieldsIn(value)
	case reflect.Slice:
		if value.IsNil() {
			return []any{}
		}
		out := []any{}
		for i := range value.Len() {
			out = append(out, displayValue(value.Index(i)))
		}
		return out
	case reflect.String:
		return value.String()
	case reflect.Bool:
		return value.Bool()
	case reflect.Uint16:
		return int64(value.Uint())
	}
	return value.Int()
}

// decodeMembers decodes the member subscriptions and assignments in place if the protocol type is
// "consumer".
func decodeMembers(value object, group *record.GroupMetadataValue) {
	if group.ProtocolType != "consumer" {
		return
	}
	for _, f := range value {
		members, ok := f.value.([]any)
		if f.name != "members" || !ok {
			continue
		}
		for i, member := range members {
			fields := member.(object)
			for j := range fields {
				switch fields[j].name {
				case "subscription":
					fields[j].value = subscription(group.Members[i].Subscription, fields[j].value)
				case "assignment":
					fields[j].value = assignment(group.Members[i].Assignment, fields[j].value)
				}
			}
		}
	}
}

// subscription decodes a member's subscription. If bytes is malformed, it returns the fallback
// value, undecoded.
func subscription(bytes []byte, undecoded any) any {
	var m kmsg.ConsumerMemberMetadata
	if m.ReadFrom(bytes) != nil {
		return undecoded
	}
	owned := admin.Assignment{}
	for _, t := range m.OwnedPartitions {
		owned = append(owned, admin.TopicPartitions{Topic: t.Topic, Partitions: t.Partitions})
	}
	return object{{"topics", displayValue(reflect.ValueOf(m.Topics))},
		{"userData", displayValue(reflect.ValueOf(m.UserData))}, {"ownedPartitions", owned},
		{"generation", int64(m.Generation)}, {"rack", displayValue(reflect.ValueOf(m.Rack))}}
}

// assignment decodes a member's assignment. If bytes is malformed, it returns the fallback value,
// undecoded.
func assignment(bytes []byte, undecoded any) any {
	var a kmsg.ConsumerMemberAssignment
	if a.ReadFrom(bytes) != nil {
		return undecoded
	}
	assigned := admin.Assignment{}
	for _, t := range a.Topics {
		assigned = append(assigned, admin.TopicPartitions{Topic: t.Topic, Partitions: t.Partitions})
	}
	return object{{"assignedPartitions", assigned},
		{"userData", displayValue(reflect.ValueOf(a.UserData))}}
}
