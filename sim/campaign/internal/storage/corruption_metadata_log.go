package storage

import (
	"fmt"
	"math"
	"slices"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/sim/campaign/internal/harness"
)

// invalidMetadata lists faults that append an invalid or unsupported metadata record. Startup must
// fail, because skipping the record would yield wrong metadata.
func invalidMetadata(n *harness.Node) []fileFault {
	m := harness.ReadMetadata(n)
	if m.Image == nil {
		return nil
	}
	unknownID, existingID := kafka.TopicID{0xda, 0xed}, kafka.TopicID{}
	name := ""
	for topic := range m.Image.Topics() {
		existingID, name = topic.ID, topic.Name
	}
	const unknownBroker = kafka.BrokerID(math.MaxInt32)
	var all []fileFault
	for _, records := range [][]record.Record{
		{&record.RemoveTopicRecord{TopicID: unknownID}},
		{&record.PartitionRecord{TopicID: unknownID}},
		{&record.PartitionChangeRecord{TopicID: unknownID}},
		{&record.TopicRecord{TopicID: unknownID}},
		{&record.TopicRecord{Name: name, TopicID: unknownID}},
		{&record.TopicRecord{Name: "another", TopicID: existingID}},
		{&record.TopicRecord{Name: "another", TopicID: unknownID},
			&record.PartitionRecord{TopicID: unknownID, PartitionID: -1}},
		{&record.TopicRecord{Name: "another", TopicID: unknownID},
			&record.PartitionRecord{TopicID: unknownID, PartitionID: 1}, &record.BeginTransactionRecord{}},
		{&record.ClearELRRecord{TopicName: "another"}},
		{&record.FenceBrokerRecord{BrokerID: unknownBroker}},
		{&record.UnregisterBrokerRecord{BrokerID: n.ID, BrokerEpoch: -7}},
		{&record.ProducerIDsRecord{BrokerID: n.ID, NextProducerID: math.MinInt64}},
		{&record.EndTransactionRecord{}}, {&record.AbortTransactionRecord{}},
		{&record.BeginTransactionRecord{}, &record.BeginTransactionRecord{}},
	} {
		all = append(all, foreignMetadata(n, records[len(records)-1].Key().String(), func() {
			files := harness.ReadMetadata(n)
			harness.AppendMetadata(n, &files, records)
		}))
	}
	good := record.Append(nil, &record.RemoveTopicRecord{TopicID: existingID})
	for _, value := range append(malformedRecords(), nil, []byte{1}, good[:len(good)-1],
		append(good[:len(good):len(good)], 0), []byte{9, 0, 0, 0}, []byte{1, 99, 0, 0},
		[]byte{1, 0, 99, 0}, []byte{1, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff}) {
		all = append(all, foreignMetadata(n, fmt.Sprintf("%x", value), func() {
			files := harness.ReadMetadata(n)
			b := batch.NewBuilder()
			b.Append(1, nil, value)
			harness.AppendMetadataBatch(n, &files, b)
		}))
	}
	return append(all, invalidControls(n)...)
}

// malformedRecords returns records of known types with one invalid field each: a null or oversized
// string or list, a boolean of 2, or malformed tagged fields.
func malformedRecords() (all [][]byte) {
	const fieldsAt, flagAt, replicasAt = 3, 3 + 4, 3 + 4 + 16
	topic := record.Append(nil, &record.TopicRecord{Name: "another"})
	nameEnds := fieldsAt + 1 + len("another")
	partition := record.Append(nil, &record.PartitionRecord{})
	broker := record.Append(nil, &record.RegisterBrokerRecord{})
	with := func(good []byte, from, to int, bytes ...byte) {
		all = append(all, slices.Concat(good[:from], bytes, good[to:]))
	}
	with(topic, fieldsAt, nameEnds, 0)
	with(topic, fieldsAt, nameEnds, 0xff, 0xff, 0x7f)
	with(topic, fieldsAt, nameEnds, 0xff, 0xff, 0xff, 0xff, 0x7f)
	with(topic, len(topic)-1, len(topic), 2, 1, 0, 0, 0) // tags out of order
	with(topic, len(topic)-1, len(topic), 1, 0, 99)
	with(partition, replicasAt, replicasAt+1, 0)
	with(partition, replicasAt, replicasAt+1, 99)
	with(partition, len(partition)-1, len(partition), 1, 0, 0)
	with(broker, flagAt, flagAt+1, 2)
	with(broker, len(broker)-1, len(broker), 1, 0, 2, 1, 0) // a list with a trailing byte
	return all
}

// invalidControls lists unsupported quorum control records.
func invalidControls(n *harness.Node) (all []fileFault) {
	leader := record.AppendControl(nil, &record.LeaderChange{LeaderID: n.ID})
	for _, one := range []struct{ key, value []byte }{
		{nil, nil}, {[]byte{0, 0, 0}, nil}, {[]byte{0, 0, 0, 99}, nil},
		{[]byte{0, 0, 0, 2}, []byte{0, 99}}, {[]byte{0, 0, 0, 2}, leader[:len(leader)-1]},
		{[]byte{0, 0, 0, 2}, append(leader[:len(leader):len(leader)], 0)},
	} {
		all = append(all, foreignMetadata(n, fmt.Sprintf("control %x=%x", one.key, one.value), func() {
			files := harness.ReadMetadata(n)
			b := batch.NewBuilder().Control()
			b.Append(1, one.key, one.value)
			harness.AppendMetadataBatch(n, &files, b)
		}))
	}
	return all
}

// foreignMetadata simulates appends to the metadata log by another program.
func foreignMetadata(n *harness.Node, what string, do func()) fileFault {
	return fileFault{description: "the metadata log continues with " + what,
		errorText: "metadata", mustFail: true,
		do: func(n *harness.Node) {
			n.Disk().Put(".kafka_cleanshutdown", []byte(`{"version":0,"brokerEpoch":3}`))
			do()
		}}
}
