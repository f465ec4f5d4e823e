package story

import (
	"fmt"
	"reflect"
	"strings"

	"odradek/core/base/units"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// consumerProtocol is the protocol type of classic groups whose members are consumers. The members
// of other groups define their own formats for subscriptions and assignments.
const consumerProtocol = "consumer"

// membership describes a field that holds a group member's subscription or assignment. ok is false
// for any other field. text is "" if the message omits the field.
func (t *summariser) membership(name string, field reflect.Value) (text string, ok bool) {
	switch name {
	case "Metadata", "ProtocolMetadata":
		if raw, isBytes := field.Interface().([]byte); isBytes {
			return t.classicSubscription(raw), true
		}
	case "MemberAssignment":
		return t.classicAssignment(field.Bytes()), true
	case "SubscribedTopicNames":
		if topics := field.Interface().([]string); topics != nil {
			text = "subscribes to " + list(topics)
		}
		return text, true
	case "Assignment", "TargetAssignment":
		if held := reflect.Indirect(field); held.Kind() == reflect.Struct {
			return assignmentLabels[name] + " " + list(t.assigned(held)), true
		}
	case "ActiveTasks", "StandbyTasks", "WarmupTasks":
		if tasks := t.assigned(field); len(tasks) > 0 {
			text = strings.ToLower(strings.TrimSuffix(name, "Tasks")) + " tasks " + list(tasks)
		}
		return text, true
	}
	return "", false
}

var assignmentLabels = map[string]string{"Assignment": "assigned", "TargetAssignment": "target"}

// classicSubscription decodes a member's metadata in the classic group protocol.
func (t *summariser) classicSubscription(raw []byte) string {
	var m kmsg.ConsumerMemberMetadata
	if !t.mayBeConsumer() || m.ReadFrom(raw) != nil {
		return opaque("metadata", raw)
	}
	text := "subscribes to " + list(m.Topics)
	if owned := t.assigned(reflect.ValueOf(m.OwnedPartitions)); len(owned) > 0 {
		text += ", owns " + list(owned)
	}
	return text
}

// classicAssignment decodes a member's assignment in the classic group protocol.
func (t *summariser) classicAssignment(raw []byte) string {
	var a kmsg.ConsumerMemberAssignment
	if !t.mayBeConsumer() || a.ReadFrom(raw) != nil {
		return opaque("assignment", raw)
	}
	return "assigned " + list(t.assigned(reflect.ValueOf(a.Topics)))
}

// mayBeConsumer reports whether the message is about consumers. Old versions of JoinGroup and
// SyncGroup omit the protocol type.
func (t *summariser) mayBeConsumer() bool {
	return t.protocolType == "" || t.protocolType == consumerProtocol
}

// opaque describes a field that cannot be decoded by its size. It returns "" for an empty one.
func opaque(name string, raw []byte) string {
	if len(raw) == 0 {
		return ""
	}
	return name + " of " + units.Plural(int64(len(raw)), "byte")
}

// assigned returns the names of all partitions and stream tasks in a struct or slice.
func (t *summariser) assigned(v reflect.Value) (names []string) {
	switch {
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Struct:
		for i := range v.Len() {
			names = append(names, t.assigned(v.Index(i))...)
		}
	case v.Kind() != reflect.Struct:
	case v.FieldByName("Partitions").IsValid():
		prefix := t.topicOf(v) + "-"
		if subtopology := v.FieldByName("SubtopologyID"); subtopology.IsValid() {
			prefix = subtopology.String() + "_" // the form of Kafka Streams' task IDs
		}
		numbers, _ := v.FieldByName("Partitions").Interface().([]int32)
		for _, number := range numbers {
			names = append(names, fmt.Sprint(prefix, number))
		}
	default:
		for i := range v.NumField() {
			if v.Type().Field(i).Name != "UnknownTags" {
				names = append(names, t.assigned(v.Field(i))...)
			}
		}
	}
	return names
}

// namesInList limits the names in a subscription or an assignment.
const namesInList = 12

// list formats names as "[a b]", or as "nothing".
func list(names []string) string {
	if len(names) == 0 {
		return "nothing"
	}
	text := strings.Join(names[:min(len(names), namesInList)], " ")
	if more := len(names) - namesInList; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return "[" + text + "]"
}
