package oracle

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/core/protocol/dirstate"
	"odradek/core/protocol/wiretag"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// renderer formats a response as indented lines: a struct's scalar fields on one line, and each
// array of structs below it.
type renderer struct {
	normal  *normaliser
	wire    presence
	request string // the request, as written in the script
}

// renderResponse formats a response that was decoded from body.
func renderResponse(n *normaliser, response message, body []byte, request string) []string {
	r := renderer{normal: n, wire: presenceOf(response), request: request}
	lines := r.structure(reflect.ValueOf(response).Elem(), "")
	if again := response.AppendTo(nil); !bytes.Equal(again, body) {
		lines = append(lines, fmt.Sprintf("! reply of %d bytes, its canonical form has %d",
			len(body), len(again)))
	}
	return lines
}

// longBlock is the number of lines from which a list counts as long. If its field is in the map
// repeated, a long list is shown only once in a transcript. Later identical lists refer to the
// first.
const longBlock = 20

var repeated = map[string]bool{"ApiKeys": true, "Configs": true}

// isClockWarning reports whether a tag holds only the health condition that an earlier script
// raises by producing a timestamp in the future.
func isClockWarning(message reflect.Value, tags *kmsg.Tags, tag uint32) bool {
	isLogDirs := message.Type() == reflect.TypeFor[kmsg.DescribeLogDirsResponse]()
	return isLogDirs && tag == wiretag.Conditions &&
		dirstate.ReadConditions(tags) == dirstate.ClockBehindProducers
}

func (r *renderer) structure(v reflect.Value, path string) []string {
	r.learnTopicID(v)
	var plain, nested []string
	for i := range v.NumField() {
		field, name := v.Field(i), v.Type().Field(i).Name
		at := strings.TrimPrefix(path+"."+name, ".")
		if tags, ok := field.Interface().(kmsg.Tags); ok {
			tags.Each(func(tag uint32, content []byte) {
				if isClockWarning(v, &tags, tag) {
					return
				}
				plain = append(plain, fmt.Sprintf("unknown tag %d of %d bytes", tag, len(content)))
			})
			continue
		}
		if !r.wire.onWire[at] || name == "ThrottleMillis" || isDefault(field) {
			continue
		}
		below := r.nested(v, field, name, at)
		if below == nil {
			text, isFixed := placeholders[v.Type().Name()+"."+name]
			if !isFixed || isAbsent(field) {
				text = r.scalar(r.sorted(v, field, name), name, at)
			}
			plain = append(plain, name+" "+text)
			continue
		}
		if len(below) == 0 && field.Kind() == reflect.Slice {
			plain = append(plain, name+" []") // all of its entries are hidden
			continue
		}
		if repeated[name] && len(below) >= longBlock {
			if exchange, again := r.normal.block(below); again {
				nested = append(nested, fmt.Sprintf("%s: as in exchange %d", name, exchange))
				continue
			}
			name += fmt.Sprintf(" (exchange %d)", r.normal.exchange)
		}
		nested = append(nested, name+":")
		for _, line := range below {
			nested = append(nested, "  "+line)
		}
	}
	if len(plain) > 0 {
		return append([]string{strings.Join(plain, ", ")}, nested...)
	}
	return nested
}

// learnTopicID records the topic name and ID if v has both.
func (r *renderer) learnTopicID(v reflect.Value) {
	id, topic := v.FieldByName("TopicID"), v.FieldByName("Topic")
	if !id.IsValid() || !topic.IsValid() {
		return
	}
	topic = reflect.Indirect(topic)
	if topic.IsValid() && topic.Kind() == reflect.String {
		r.normal.nameTopicID(id.Interface().([16]byte), topic.String())
	}
}

// isDefault reports whether field is a tagged struct that is not sent because it has only default
// values.
func isDefault(field reflect.Value) bool {
	// When a ShareFetch error has no leader hint, Kafka sends zeros (the default) and Odradek sends
	// -1. Treat both as absent.
	hint, ok := reflect.TypeAssert[kmsg.ShareFetchResponseTopicPartitionCurrentLeader](field)
	if ok && hint.LeaderID == -1 && hint.LeaderEpoch == -1 {
		return true
	}
	return field.Kind() == reflect.Struct &&
		reflect.DeepEqual(field.Interface(), newDefault(field.Type()).Elem().Interface())
}

// nested formats a field that is shown on lines of its own: record batches, a struct or an array of
// structs. It returns nil for any other field.
func (r *renderer) nested(of, field reflect.Value, name, at string) []string {
	switch {
	case (name == "RecordBatches" || name == "Records") && field.Len() > 0:
		return r.normal.describeBatches(field.Bytes())
	case field.Kind() == reflect.Struct:
		return r.structure(field, at)
	case field.Kind() == reflect.Pointer && !field.IsNil() &&
		field.Type().Elem().Kind() == reflect.Struct:
		return r.structure(field.Elem(), at)
	case isStructSlice(field.Type()) && field.Len() > 0:
		return r.list(of, field, name, at)
	}
	return nil
}

func (r *renderer) list(of, field reflect.Value, name, at string) []string {
	var blocks []string
	order := r.listOrder(of, field, name)
	for _, i := range order {
		element := field.Index(i)
		if r.skip(element) {
			continue
		}
		lines := r.structure(element, at)
		blocks = append(blocks, "- "+strings.Join(lines, "\n  "))
	}
	lines := []string{}
	for _, block := range blocks {
		lines = append(lines, strings.Split(block, "\n")...)
	}
	return lines
}

// listOrder returns the order in which to show a list's elements. If Kafka does not guarantee the
// list's order, it sorts by sortKey. Sorting precedes formatting, so that placeholders are numbered
// in the sorted order.
func (r *renderer) listOrder(of, field reflect.Value, name string) []int {
	order := make([]int, field.Len())
	keys := make([]string, field.Len())
	for i := range order {
		order[i], keys[i] = i, r.sortKey(field.Index(i))
	}
	if unordered[of.Type().Name()+"."+name] {
		slices.SortStableFunc(order, func(a, b int) int { return strings.Compare(keys[a], keys[b]) })
	}
	return order
}

// sorted sorts a list of strings or numbers if Kafka does not guarantee its order.
func (r *renderer) sorted(of, field reflect.Value, name string) reflect.Value {
	if field.Kind() != reflect.Slice || !unordered[of.Type().Name()+"."+name] {
		return field
	}
	switch items := field.Interface().(type) {
	case []string:
		return reflect.ValueOf(slices.Sorted(slices.Values(items)))
	case []int32:
		return reflect.ValueOf(slices.Sorted(slices.Values(items)))
	}
	return field
}

// sortKey joins the fields that identify an element. Numbers are zero-padded to sort numerically.
func (r *renderer) sortKey(element reflect.Value) string {
	var key strings.Builder
	for i := range element.NumField() {
		field := element.Field(i)
		switch name := element.Type().Field(i).Name; {
		case name == "ErrorCode" || name == "ErrorMessage":
			continue
		case name == "MemberID" && field.Kind() == reflect.String:
			key.WriteString(r.normal.knownMember(field.String()) + "\x00")
			continue
		case name == "Entity": // a client quota entity
			fmt.Fprintf(&key, "%020d\x00", field.Len())
			for _, part := range r.listOrder(element, field, name) {
				key.WriteString(r.sortKey(field.Index(part)))
			}
		case field.Kind() == reflect.Pointer && !field.IsNil():
			field = field.Elem()
		}
		switch {
		case field.Kind() == reflect.String:
			key.WriteString(r.normal.known(field.String()) + "\x00")
		case field.CanInt():
			fmt.Fprintf(&key, "%020d\x00", field.Int())
		}
		switch v := field.Interface().(type) {
		case [16]byte:
			key.WriteString(r.normal.ids(kafka.TopicID(v).String()) + "\x00")
		case []byte:
			key.WriteString(string(v) + "\x00")
		}
	}
	return key.String()
}

// skip reports whether a list entry is about a topic or group unrelated to the script.
func (r *renderer) skip(element reflect.Value) bool {
	for _, name := range []string{"Topic", "Name", "Group"} {
		field := element.FieldByName(name)
		if !field.IsValid() {
			continue
		}
		if field.Kind() == reflect.Pointer && !field.IsNil() {
			field = field.Elem()
		}
		if field.Kind() == reflect.String && r.normal.hidden(field.String(), r.request) {
			return true
		}
	}
	return false
}

func (r *renderer) scalar(field reflect.Value, name, at string) string {
	if field.Kind() == reflect.Pointer {
		if field.IsNil() {
			return "null"
		}
		field = field.Elem()
	}
	if placeholder, ok := placeholders[name]; ok && !isAbsent(field) {
		return placeholder
	}
	switch v := field.Interface().(type) {
	case [16]byte:
		return r.normal.topicID(v)
	case fmt.Stringer:
		return v.String()
	case []byte:
		return r.bytes(v, name)
	}
	switch {
	case name == "MemberID" || name == "LeaderID" && field.Kind() == reflect.String:
		return r.normal.member(field.String())
	case strings.HasSuffix(name, "ErrorCode"):
		return kafka.ErrorCode(field.Int()).String()
	case name == "ProducerID":
		return r.normal.producer(field.Int())
	case name == "ControllerID" && r.normal.inCluster && field.Int() > 0:
		return "<controller>" // a broker may report any node as the controller
	case (name == "LeaderID" || strings.HasSuffix(at, "NodeEndpoints.NodeID")) &&
		r.normal.active > 0 && field.Int() == int64(r.normal.active):
		return "<active>"
	case name == "SessionID":
		return r.normal.session(field.Int())
	case name == "ApiKey":
		return fmt.Sprintf("%d %s", field.Int(), kmsg.NameForKey(int16(field.Int())))
	case field.CanInt():
		return r.normal.number(field.Int())
	case field.Kind() == reflect.String:
		return r.normal.quote(field.String())
	case field.Kind() == reflect.Slice:
		return r.scalars(field, name, at)
	}
	return fmt.Sprint(field.Interface())
}

// isAbsent reports whether field is empty or negative. Such values mean "none", and are shown
// instead of a placeholder.
func isAbsent(field reflect.Value) bool {
	hasLength := field.Kind() == reflect.String || field.Kind() == reflect.Slice
	return hasLength && field.Len() == 0 || field.CanInt() && field.Int() < 0
}

func (r *renderer) scalars(field reflect.Value, name, at string) string {
	if field.IsNil() && r.wire.nullable[at] {
		return "null"
	}
	items := make([]string, field.Len())
	for i := range items {
		items[i] = r.scalar(field.Index(i), name, at)
	}
	return "[" + strings.Join(items, ", ") + "]"
}
