package storage

import (
	"fmt"
	"reflect"
	"strings"

	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/ancestry"
)

// fieldsOf formats a metadata or control record as {Name:orders TopicID:...}. It hides the value of
// a broker setting that is a password or is unknown.
func fieldsOf(entry any) string {
	if topic, ok := entry.(*record.TopicRecord); ok {
		return topicFields(topic)
	}
	c, ok := entry.(*record.ConfigRecord)
	if ok && c.ResourceType == record.BrokerResource && c.Value != nil {
		definition, known := config.Broker(c.Name)
		if !known {
			definition, known = config.Dynamic(c.Name)
		}
		inLedger := ledger.Has(image.Resource{Type: c.ResourceType, Name: c.ResourceName})
		if !inLedger && (!known || definition.Type == config.Password) {
			hidden := *c
			hidden.Value = new("[hidden]")
			entry = hidden
		}
	}
	return valueText(reflect.ValueOf(entry))
}

// topicFields formats a topic, with its ancestors if it was restored.
func topicFields(topic *record.TopicRecord) string {
	text := fmt.Sprintf("Name:%s TopicID:%v", topic.Name, topic.TopicID)
	ancestors, err := ancestry.DecodeAncestors([]byte(topic.Ancestry))
	if err != nil {
		text += fmt.Sprintf(" Ancestry:%x", topic.Ancestry)
	}
	for _, a := range ancestors {
		text += fmt.Sprintf(" Ancestor:{ID:%v Ends:%v NotBackedUp:%t Damaged:%t}", kafka.TopicID(a.ID),
			a.Ends, a.NotBackedUp, a.HasLoss)
	}
	return "{" + text + "}"
}

// valueText formats a value like %+v, but follows pointers instead of printing their addresses.
func valueText(v reflect.Value) string {
	var parts []string
	switch {
	case v.Type().Implements(reflect.TypeFor[fmt.Stringer]()):
	case v.Kind() == reflect.Pointer && !v.IsNil():
		return valueText(v.Elem())
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			parts = append(parts, v.Type().Field(i).Name+":"+valueText(v.Field(i)))
		}
		return "{" + strings.Join(parts, " ") + "}"
	case v.Kind() == reflect.Slice:
		for i := range v.Len() {
			parts = append(parts, valueText(v.Index(i)))
		}
		return "[" + strings.Join(parts, " ") + "]"
	}
	return fmt.Sprintf("%+v", v)
}
