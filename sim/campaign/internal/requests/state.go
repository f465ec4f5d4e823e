package requests

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/wire"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/client"
)

// fillFromState sets a field whose plausible value depends on the cluster or on other fields. It
// reports whether the field is one of those.
func (g *generator) fillFromState(name string, field reflect.Value) bool {
	switch name {
	case "Group", "GroupID":
		field.SetString(g.group)
	case "MemberID":
		if g.api.Key != wire.KeyJoinGroup {
			field.SetString(g.member)
		}
	case "TransactionalID", "TransactionID":
		field.SetString(g.transaction)
	case "TopicID":
		usual, unusual := g.valuesOf(name)
		usual = append(usual, pick(g.op, unusual...))
		if topic := g.Run.NewestImage().Topic(pick(g.op, usual...)); topic != nil {
			field.Set(reflect.ValueOf([16]byte(topic.ID)))
		}
	case "ClusterID":
		if leader := g.Run.QuorumLeader(); leader != nil {
			field.SetString(leader.Quorum().ClusterID)
		}
	case "IncarnationID", "LogDirs", "VoterDirectoryID":
		field.Set(reflect.ValueOf([16]byte{0: 1, 15: pick[byte](g.op, 1, 2)}))
	case "Records":
		field.SetBytes(g.records())
	case "Metadata":
		subscription := kmsg.ConsumerMemberMetadata{Topics: initialTopics()}
		set(field, string(subscription.AppendTo(nil)))
	case "MemberAssignment":
		field.SetBytes(new(kmsg.ConsumerMemberAssignment).AppendTo(nil))
	case "RequestData":
		inner, _ := wire.Lookup(pick(g.op, wire.KeyCreateTopics, wire.KeyAlterConfigs, wire.KeyMetadata,
			wire.KeyCreateDelegationToken, wire.KeyDescribeQuorum, wire.KeyCreateACLs))
		frame := harness.Frame(newGenerator(g.sender, g.op, inner).request())
		field.SetBytes(frame[4 : len(frame)-pick(g.op, 0, 0, 1)])
	case "RequestPrincipal":
		field.SetBytes([]byte("\x00\x00\x05User\x06alice\x00\x00"))
	case "ClientHostAddress":
		field.SetBytes([]byte{10, 0, 0, 1})
	default:
		return g.fillConfig(name, field)
	}
	return true
}

// fillConfig is fillFromState for the fields of configuration resources.
func (g *generator) fillConfig(name string, field reflect.Value) bool {
	switch g.api.Key {
	case wire.KeyDescribeConfigs, wire.KeyAlterConfigs, wire.KeyIncrementalAlterConfigs,
		wire.KeyCreateTopics:
	default:
		return false
	}
	names, table := []string{"one", "two", "new-1"}, config.Topics()
	switch g.resource {
	case kmsg.ConfigResourceTypeBroker, kmsg.ConfigResourceTypeBrokerLogger:
		names, table = []string{"", "1", "1", "2"}, config.Brokers()
	case kmsg.ConfigResourceTypeGroupConfig:
		names, table = []string{g.group}, config.Groups()
	}
	switch name {
	case "ResourceType":
		g.resource = pick[kmsg.ConfigResourceType](g.op, 2, 2, 4, 4, 8, 16, 32)
		field.SetInt(int64(g.resource))
	case "ResourceName":
		field.SetString(pick(g.op, names...))
	case "Name":
		definition := pick(g.op, table...)
		switch g.resource {
		case kmsg.ConfigResourceTypeBrokerLogger:
			definition.Name, definition.Default = "root", "INFO"
		case kmsg.ConfigResourceTypeClientMetrics:
			definition.Name, definition.Default = pick(g.op, "metrics", "interval.ms", "match"), "100"
		}
		field.SetString(definition.Name)
		g.setting = definition
	case "Value":
		value := pick(g.op, g.setting.Default, pick(g.op, "-1", "0", "1", "100", "1048576", "true",
			"false", "compact", "one", "a,b", fmt.Sprint(int64(1)<<62)))
		if g.setting.Name == config.UncleanLeaderElection && value == "true" {
			value = "false" // the rules permit unclean elections only in the topic of their scenario
		}
		field.SetString(value)
	default:
		return false
	}
	return true
}

// The positions of the batch header's fields that records edits.
const crcAt, attributesAt, transactionalFlag = 17, 21, 0x10

// records returns a batch. Some have a corrupt byte, usually with a matching checksum.
func (g *generator) records() []byte {
	producer := client.Anonymous()
	var id int64
	var epoch int16
	if g.op.OneIn(2) && g.recall("ProducerID", reflect.ValueOf(&id).Elem()) &&
		g.recall("ProducerEpoch", reflect.ValueOf(&epoch).Elem()) {
		producer = client.Producer{ID: kafka.ProducerID(id), Epoch: kafka.ProducerEpoch(epoch),
			Sequence: pick[kafka.Sequence](g.op, 0, 0, 2, 4)}
	}
	built, _ := g.Run.Builder.Build(client.Origin{}, client.Shape{Records: 2, ValueBytes: 20,
		Codec: pick[batch.Codec](g.op, 0, 0, 0, 1, 2, 2, 3, 4), Keys: !g.op.OneIn(4),
		Headers: g.op.OneIn(2), Timestamp: g.World.Clock.Wall()}, producer)
	b := append([]byte(nil), built...)
	if producer != client.Anonymous() && g.op.OneIn(2) {
		b[attributesAt+1] |= transactionalFlag
	}
	if g.op.OneIn(2) {
		b[g.op.Below(uint64(len(b)))] ^= pick[byte](g.op, 0xff, 1<<g.op.Below(8))
	}
	if !g.unusual() {
		binary.BigEndian.PutUint32(b[crcAt:],
			crc32.Checksum(b[attributesAt:], crc32.MakeTable(crc32.Castagnoli)))
	}
	if g.unusual() {
		return pick(g.op, append(b, b...), b[:g.op.Below(uint64(len(b)))])
	}
	return b
}
