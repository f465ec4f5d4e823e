package oracle

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"odradek/core/order"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file handles the subscriptions and assignments that consumers exchange through the
// coordinator. The classic protocol treats them as opaque bytes. Each starts with its version.
//	Metadata: subscription({Version: 1, Topics: ["$a"], OwnedPartitions: [...]})
//	MemberAssignment: assignment({Topics: [{Topic: "$a", Partitions: [0, 1]}]})

// codec is implemented by kmsg's subscription and assignment types.
type codec interface {
	AppendTo([]byte) []byte
	ReadFrom([]byte) error
}

// maxMemberVersion is the latest version of subscriptions and assignments (KIP-881).
const maxMemberVersion = 3

// encodeMember evaluates subscription({...}) and assignment({...}).
func encodeMember(into codec, args []any) ([]byte, error) {
	fields, ok := only[*object](args)
	if !ok {
		return nil, errors.New("expected one {Field: value, ...}")
	}
	target := newDefault(reflect.TypeOf(into).Elem())
	if err := bindStruct(target.Elem(), fields); err != nil {
		return nil, err
	}
	filled, ok := target.Interface().(codec)
	if !ok {
		return nil, fmt.Errorf("%T has no encoding", target.Interface())
	}
	return filled.AppendTo(nil), nil
}

// bytes formats a byte field, decoding it if it is a subscription or an assignment.
func (r *renderer) bytes(content []byte, name string) string {
	switch name {
	case "ProtocolMetadata":
		var read kmsg.ConsumerMemberMetadata
		if decodesExactly(&read, content) {
			return r.normal.subscription(read)
		}
	case "MemberAssignment":
		var read kmsg.ConsumerMemberAssignment
		if decodesExactly(&read, content) {
			return r.normal.assignment(read)
		}
	}
	return r.normal.content(content)
}

// decodesExactly decodes content, and reports whether it has a known version and re-encodes to the
// same bytes.
func decodesExactly(into codec, content []byte) bool {
	return len(content) > 2 && content[0] == 0 && content[1] <= maxMemberVersion &&
		into.ReadFrom(content) == nil && bytes.Equal(into.AppendTo(nil), content)
}

func (n *normaliser) subscription(s kmsg.ConsumerMemberMetadata) string {
	var out strings.Builder
	topics := make([]string, len(s.Topics))
	for i, topic := range s.Topics {
		topics[i] = n.quote(topic)
	}
	slices.Sort(topics)
	fmt.Fprintf(&out, "subscription v%d [%s]", s.Version, strings.Join(topics, ", "))
	if s.Version >= 1 {
		owned := make([]topicPartitions, len(s.OwnedPartitions))
		for i, o := range s.OwnedPartitions {
			owned[i] = topicPartitions{o.Topic, o.Partitions}
		}
		fmt.Fprintf(&out, " owns %s", n.partitions(owned))
	}
	if s.Version >= 2 {
		fmt.Fprintf(&out, " generation %d", s.Generation)
	}
	if s.Version >= 3 && s.Rack != nil {
		fmt.Fprintf(&out, " rack %s", n.quote(*s.Rack))
	}
	fmt.Fprintf(&out, " userData %s", n.content(s.UserData))
	return out.String()
}

func (n *normaliser) assignment(a kmsg.ConsumerMemberAssignment) string {
	assigned := make([]topicPartitions, len(a.Topics))
	for i, t := range a.Topics {
		assigned[i] = topicPartitions{t.Topic, t.Partitions}
	}
	return fmt.Sprintf("assignment v%d %s userData %s", a.Version, n.partitions(assigned),
		n.content(a.UserData))
}

type topicPartitions struct {
	topic      string
	partitions []int32
}

// partitions formats topics and partitions in sorted order, because their order has no meaning.
func (n *normaliser) partitions(of []topicPartitions) string {
	order.Sort(of, func(a, b topicPartitions) int { return cmp.Compare(a.topic, b.topic) })
	shown := make([]string, len(of))
	for i, t := range of {
		slices.Sort(t.partitions)
		shown[i] = fmt.Sprintf("%s: %v", n.quote(t.topic), t.partitions)
	}
	return "{" + strings.Join(shown, ", ") + "}"
}
