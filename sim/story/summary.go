package story

import (
	"cmp"
	"fmt"
	"math"
	"reflect"
	"strings"

	"odradek/core/base/readable"
	"odradek/core/base/units"
	"odradek/core/batch"
	"odradek/core/kafka"
)

// Messages are summarised by field name, following Kafka's message definitions. A message is a tree
// of topics and partitions, of groups, or of neither. Each partition, topic or group becomes a part
// that lists its notable fields.

// part summarises one partition, topic or group of a message, or its top-level fields.
type part struct {
	subject string
	facts   []string
	failed  bool
	// records counts the records in the part. If appended is set, the part is a Produce response that
	// reports baseOffset.
	records    int32
	appended   bool
	baseOffset kafka.Offset
}

// String returns the subject followed by the facts.
func (p *part) String() string {
	return strings.TrimSpace(readable.Line(p.subject + " " + strings.Join(p.facts, ", ")))
}

// fieldFormats returns the format for each field that is shown.
func fieldFormats() map[string]string {
	return map[string]string{
		"FetchOffset": "from offset %v", "BaseOffset": "at offset %v", "Offset": "offset %v",
		"HighWatermark": "high watermark %v", "LowWatermark": "low watermark %v",
		"LogStartOffset": "log start offset %v",
		"EndOffset":      "end offset %v", "Leader": "leader %v", "Acks": "acks=%v",
		"Generation": "generation %v", "MemberEpoch": "member epoch %v", "MemberID": "member %v",
		"ProducerID": "producer %v", "SessionID": "session %v", "NumPartitions": "%v partitions",
		"Count": "%v partitions", "NodeID": "broker %v", "CoordinatorKey": "key %v",
		"InstanceID": "instance %v", "Metadata": "metadata %q", "SubscribedTopicRegex": "regex %q",
		"ResourceName": "resource %v", "FirstOffset": "first offset %v", "LastOffset": "last offset %v",
	}
}

// topicNames maps topic IDs to the names seen in messages.
type topicNames map[kafka.TopicID]string

// learn records the topic names in a message.
func (n topicNames) learn(message any) {
	if message == nil {
		return
	}
	topics := reflect.Indirect(reflect.ValueOf(message)).FieldByName("Topics")
	if topics.Kind() != reflect.Slice {
		return
	}
	for i := range topics.Len() {
		one := topics.Index(i)
		if one.Kind() != reflect.Struct {
			return
		}
		id, hasID := one.FieldByName("TopicID"), false
		if id.IsValid() {
			hasID = !id.IsZero()
		}
		if name := textOf(one.FieldByName("Topic")); hasID && name != "" {
			n[kafka.TopicID(id.Interface().([16]byte))] = name
		}
	}
}

// textOf returns the value of a string or *string field, or "".
func textOf(v reflect.Value) string {
	if v.Kind() == reflect.Pointer && !v.IsNil() {
		v = v.Elem()
	}
	if v.Kind() != reflect.String {
		return ""
	}
	return v.String()
}

// summariser splits a message into parts.
type summariser struct {
	names        topicNames
	fieldFormats map[string]string
	parts        []part
	// response is set if the message is a response.
	response bool
	// protocolType is that of the classic group being summarised, if the message has it.
	protocolType string
}

func (t *summariser) summarise(message any) {
	if message != nil {
		t.fieldFormats = fieldFormats()
		t.walk(reflect.Indirect(reflect.ValueOf(message)), "")
	}
}

// walk summarises a struct recursively. topic is the enclosing topic, or "".
func (t *summariser) walk(v reflect.Value, topic string) {
	subject := t.subjectOf(v, &topic)
	p := part{subject: subject}
	var inner []reflect.Value
	if protocolType := v.FieldByName("ProtocolType"); protocolType.IsValid() {
		t.protocolType = textOf(protocolType)
	}
	for i := range v.NumField() {
		field, name := v.Field(i), v.Type().Field(i).Name
		switch fact, isMembership := t.membership(name, field); {
		case isMembership:
			if fact != "" {
				p.facts = append(p.facts, fact)
			}
		case name == "Groups" && field.Type() == reflect.TypeFor[[]string]():
			for j := range field.Len() {
				t.parts = append(t.parts, part{subject: groupPrefix + field.Index(j).String()})
			}
		case name == "Records" || name == "RecordBatches":
			if field.Kind() == reflect.Slice && field.Type().Elem().Kind() == reflect.Uint8 {
				p.addRecords(field.Bytes(), t.response)
			}
		case name == "Partitions" && field.Kind() == reflect.Slice &&
			field.Type().Elem().Kind() == reflect.Int32:
			for j := range field.Len() {
				t.parts = append(t.parts, part{subject: partitionName(topic, field.Index(j).Int())})
			}
		case field.Kind() == reflect.Slice && field.Type().Elem().Kind() == reflect.Struct:
			inner = append(inner, field)
		case name == "Timestamp" && v.FieldByName("Offset").IsValid():
			// A struct with both Timestamp and Offset belongs to a ListOffsets response. Its Timestamp is a
			// record's timestamp, not "latest" or "earliest", so omit it.
		default:
			p.addField(name, field, t.fieldFormats[name])
		}
	}
	// A topic needs no part of its own if its partitions are listed.
	partitions := v.FieldByName("Partitions")
	implied := subject != "" && subject == topic && partitions.IsValid() && len(p.facts) == 0 &&
		partitions.Kind() == reflect.Slice && partitions.Len() > 0
	if (subject != "" || len(p.facts) > 0) && !implied {
		t.parts = append(t.parts, p)
	}
	for _, list := range inner {
		for i := range list.Len() {
			t.walk(list.Index(i), topic)
		}
	}
}

// subjectOf returns the partition, topic or group that a struct describes, or "". *topic is the
// enclosing topic, and is updated if the struct names a topic itself.
func (t *summariser) subjectOf(v reflect.Value, topic *string) string {
	own := t.topicOf(v)
	if own != "" {
		*topic = own
	}
	if number := v.FieldByName("Partition"); *topic != "" && number.Kind() == reflect.Int32 {
		return partitionName(*topic, number.Int())
	}
	for _, name := range []string{"Group", "GroupID"} {
		if group := textOf(v.FieldByName(name)); group != "" {
			return groupPrefix + group
		}
	}
	return own
}

// topicOf returns the topic that a struct identifies by name or by ID, or "".
func (t *summariser) topicOf(v reflect.Value) string {
	name := textOf(v.FieldByName("Topic"))
	if id := v.FieldByName("TopicID"); name == "" && id.IsValid() && !id.IsZero() {
		key := kafka.TopicID(id.Interface().([16]byte))
		return cmp.Or(t.names[key], key.String())
	}
	return name
}

// groupPrefix marks a subject as a group.
const groupPrefix = "group "

func partitionName(topic string, number int64) string { return fmt.Sprintf("%s-%d", topic, number) }

// The ListOffsets timestamps that select an end of the log.
const (
	latest   = -1
	earliest = -2
)

// addField adds one field to the facts. It omits unset values such as -1 and "".
func (p *part) addField(name string, field reflect.Value, word string) {
	if field.Kind() == reflect.Pointer {
		field = reflect.ValueOf(textOf(field))
	}
	switch name {
	case "ErrorCode":
		if code := kafka.ErrorCode(field.Int()); code != kafka.None {
			p.facts, p.failed = append(p.facts, code.String()), true
		}
		return
	case "BaseOffset":
		p.setBaseOffset(field)
	case "Timestamp":
		if !field.CanInt() {
			return
		}
		switch field.Int() {
		case latest:
			p.facts = append(p.facts, "latest offset")
		case earliest:
			p.facts = append(p.facts, "earliest offset")
		}
		return
	}
	if word == "" || !field.IsValid() || field.Kind() == reflect.String && field.Len() == 0 {
		return
	}
	if field.CanInt() {
		none := field.Int() == -1 && name != "Acks" || field.Int() == math.MaxInt64
		if none || field.Int() == 0 && (name == "SessionID" || name == "LogStartOffset") {
			return
		}
	}
	p.facts = append(p.facts, fmt.Sprintf(word, field))
}

// addRecords summarises records from their batch headers. Only stored records have offsets.
func (p *part) addRecords(bytes []byte, stored bool) {
	records, first, last := int32(0), kafka.NoOffset, kafka.NoOffset
	sequence := kafka.Sequence(-1)
	for len(bytes) > 0 {
		b, rest, err := batch.Next(bytes)
		if err != nil || len(b) < batch.HeaderSize {
			break
		}
		if first == kafka.NoOffset {
			first, sequence = b.BaseOffset(), b.BaseSequence()
		}
		last = b.LastOffset()
		records += b.RecordCount()
		bytes = rest
	}
	if records <= 0 {
		return
	}
	p.records = records
	fact := units.Plural(int64(records), "record")
	switch {
	case stored:
		fact += " at " + offsetRange(first, last+1)
	case sequence >= 0:
		fact += fmt.Sprintf(" from sequence %d", sequence)
	}
	p.facts = append(p.facts, fact)
}
