package model

import (
	"cmp"
	"reflect"

	"odradek/core/order"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// sortedResponse returns a copy of a response with all lists sorted. Apache Kafka returns topics,
// partitions and resources in arbitrary order.
func sortedResponse(response kmsg.Response) kmsg.Response {
	sorted := kmsg.ResponseForKey(response.Key())
	sorted.SetVersion(response.GetVersion())
	if err := sorted.ReadFrom(response.AppendTo(nil)); err != nil {
		return response // the comparison will report the problem
	}
	sortLists(reflect.ValueOf(sorted).Elem())
	return sorted
}

func sortLists(part reflect.Value) {
	switch part.Kind() {
	case reflect.Pointer:
		if !part.IsNil() {
			sortLists(part.Elem())
		}
	case reflect.Struct:
		for i := range part.NumField() {
			sortLists(part.Field(i))
		}
	case reflect.Slice:
		if part.Type().Elem().Kind() != reflect.Struct {
			return
		}
		items := make([]reflect.Value, part.Len())
		for i := range items {
			items[i] = reflect.New(part.Type().Elem()).Elem()
			items[i].Set(part.Index(i))
			sortLists(items[i])
		}
		order.SortStable(items, func(a, b reflect.Value) int {
			return cmp.Compare(sortKey(a), sortKey(b))
		})
		for i := range items {
			part.Index(i).Set(items[i])
		}
	}
}

// sortKey returns the identifying fields of a list item as a string.
func sortKey(item reflect.Value) string {
	text := ""
	for _, name := range []string{"ResourceName", "Topic", "TopicID", "Partition", "Name",
		"Type", "User"} {
		if field := item.FieldByName(name); field.IsValid() {
			text += write(field) + " "
		}
	}
	return text
}
