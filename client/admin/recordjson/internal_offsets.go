package recordjson

import (
	"errors"
	"reflect"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/core/base/units"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// decodeOffsets decodes a __consumer_offsets record. It returns nil for an unknown type.
func decodeOffsets(key, value []byte) (*InternalRecord, error) {
	parsed, err := record.Parse(key, value)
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
func showGroupRecord(parsed record.Record) *InternalRecord {
	value := reflect.ValueOf(parsed).Elem()
	out := &InternalRecord{Type: value.Type().Name()}
	for _, f := range fieldsIn(value) {
		switch f.Name {
		case "value":
			out.Value, _ = f.Value.(Object) // nil for a tombstone
		case "legacy":
			if f.Value == true {
				out.Type = "Legacy" + out.Type
			}
		default:
			out.Key = append(out.Key, f)
		}
	}
	if group, ok := parsed.(*record.GroupMetadata); ok && group.Value != nil {
		decodeMembers(out.Value, group.Value)
	}
	return out
}

// fieldsIn returns the fields of a struct in declaration order.
func fieldsIn(value reflect.Value) Object {
	out := Object{}
	for i := range value.NumField() {
		if value.Field(i).Type() == reflect.TypeFor[kmsg.Tags]() {
			continue // part of the kmsg types in a topology, and always empty
		}
		out = append(out, Field{fieldName(value.Type().Field(i).Name), displayValue(value.Field(i))})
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
		text, encoded := TextOrBase64(v)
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
func decodeMembers(value Object, group *record.GroupMetadataValue) {
	if group.ProtocolType != "consumer" {
		return
	}
	for _, f := range value {
		members, ok := f.Value.([]any)
		if f.Name != "members" || !ok {
			continue
		}
		for i, member := range members {
			fields := member.(Object)
			for j := range fields {
				switch fields[j].Name {
				case "subscription":
					fields[j].Value = subscription(group.Members[i].Subscription, fields[j].Value)
				case "assignment":
					fields[j].Value = assignment(group.Members[i].Assignment, fields[j].Value)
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
	return Object{{"topics", displayValue(reflect.ValueOf(m.Topics))},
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
	return Object{{"assignedPartitions", assigned},
		{"userData", displayValue(reflect.ValueOf(a.UserData))}}
}
