package restore

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/protocol/statetopic"
	"odradek/core/protocol/wiretag"
	"odradek/core/remote"
	"odradek/core/task"
)

// A placeholder is a topic that a service or client has created under the name of a lost one, and
// that holds nothing of value. A restore replaces it in three steps, so that no write is lost:
//
//  1. seal it with max.message.bytes=0, and wait until every broker enforces that;
//  2. read it again, to the end of each log;
//  3. delete it and create the restored topic in one change of the metadata.

const (
	sealedBytesMax = "0"
	fetchBytesMax  = 1 << 20
)

var errExists = errors.New("the cluster has a topic with this name. Stop the clients that write " +
	"to it, copy any records that you need, delete it, and run the command again")

// isBookkeeping reports whether a service writes a record even if nobody uses it.
func isBookkeeping(kind statetopic.Kind, r batch.Record) bool {
	switch kind {
	case statetopic.SchemaIDs, statetopic.ConnectorStatus, statetopic.StreamManifest:
		return true
	case statetopic.Schemas:
		var key struct{ Keytype string }
		return json.Unmarshal(r.Key, &key) == nil && key.Keytype == "NOOP"
	case statetopic.ConnectorConfigs: // the second key is Kafka Connect's
		return r.Value == nil || string(r.Key) == "v1/group" || string(r.Key) == "session-key"
	case statetopic.ConnectorOffsets:
		return r.Value == nil || bytes.HasPrefix(r.Key, []byte(`["",`))
	}
	return false
}

// isRestored reports whether the cluster has a topic with a name that a restore has created.
func (p *Plan) isRestored(name string) bool {
	existing := p.find(name)
	if existing == nil {
		return false
	}
	_, hasAncestors := wiretag.Read(&existing.UnknownTags, wiretag.Ancestry)
	return hasAncestors
}

// planReplacement sets topic.replaces, or fails with errExists if the topic's namesake must stay.
func (p *Plan) planReplacement(t *task.Task, topic *Topic) error {
	id, _ := p.existing(topic.Name)
	if p.isRestored(topic.Name) || remote.SharesDirectory(id, topic.directory.ID()) {
		return errExists
	}
	schemas := strings.TrimSuffix(topic.Name, statetopic.SchemaIDsSuffix)
	schemasID, hasSchemas := p.existing(schemas)
	if topic.kind() == statetopic.SchemaIDs && hasSchemas && !p.isRestored(schemas) {
		// The IDs matter if the registry has given any to a schema.
		if err := p.checkUnused(t, schemas, schemasID, statetopic.Schemas); err != nil {
			return err
		}
	}
	if err := p.checkUnused(t, topic.Name, id, topic.kind()); err != nil {
		return err
	}
	topic.replaces = id
	return nil
}

func (p *Plan) reportPlaceholders() {
	var names []string
	for _, topic := range slices.Concat(p.pending(), p.untiered()) {
		if !topic.replaces.IsZero() {
			names = append(names, topic.Name)
		}
	}
	if len(names) > 0 {
		p.riskf("these topics exist but hold no data, and are replaced: %s", listNames(names))
	}
}

// reportSealed warns if an interrupted run may have sealed a topic that now stays.
func (p *Plan) reportSealed(t *task.Task, name string) {
	if !p.Unfinished() || p.find(name) == nil {
		return
	}
	configs, _ := p.dynamicConfigs(t, kafka.NoBroker, topicResource(name)) // they may be hidden
	if isSealed(configs) {
		p.warnf("topic %s rejects all writes, as after an interrupted replacement; run `odradek "+
			"topics alter %[1]s --unset %s`", name, config.MaxMessageBytes)
	}
}

func topicResource(name string) remote.Config {
	return remote.Config{ResourceType: int8(kmsg.ConfigResourceTypeTopic), Resource: name}
}

// seal makes a topic's placeholder reject all writes, unless it has been used since the plan, or
// the controller now rejects the creation.
func (p *Plan) seal(t *task.Task, topic *Topic, creation kmsg.CreateTopicsRequestTopic) error {
	if topic.replaces.IsZero() {
		return nil
	}
	if _, err := p.client.createTopic(t, creation, true); err != nil {
		return wrap(err, "replace it")
	}
	resource := topicResource(topic.Name)
	before, err := p.dynamicConfigs(t, kafka.NoBroker, resource)
	if err != nil {
		return err
	}
	if err := p.limitBatches(t, topic, new(sealedBytesMax)); err != nil {
		return err
	}
	err = retry(t, func() error { return p.checkSealed(t, resource) })
	if err == nil {
		err = p.checkUnused(t, topic.Name, topic.replaces, topic.kind())
	}
	if err == nil {
		return nil
	}
	if isSealed(before) { // by an interrupted run
		before = nil
	}
	return errors.Join(err, p.limitBatches(t, topic, before[config.MaxMessageBytes]))
}

func isSealed(configs map[string]*string) bool {
	limit := configs[config.MaxMessageBytes]
	return limit != nil && *limit == sealedBytesMax
}

// limitBatches sets the placeholder's max.message.bytes, or deletes it if the limit is nil.
func (p *Plan) limitBatches(t *task.Task, topic *Topic, limit *string) error {
	change := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: config.MaxMessageBytes,
		Value: limit}
	if limit == nil {
		change.Op = kmsg.IncrementalAlterConfigOpDelete
	}
	resource := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic,
		ResourceName: topic.Name}
	resource.Configs = append(resource.Configs, change)
	resource.UnknownTags.Set(wiretag.OnlyTopic, topic.replaces[:])
	err := p.alterConfigs(t, resource, false)
	return wrap(err, "change %s of the topic that it replaces", config.MaxMessageBytes)
}

// checkSealed returns a retriable error unless all shards of all brokers have the seal. A broker
// that starts later has it before it leads.
func (p *Plan) checkSealed(t *task.Task, resource remote.Config) error {
	m, err := p.client.metadata(t, resource.Resource)
	if err != nil {
		return err
	}
	for _, b := range m.Brokers {
		broker := kafka.BrokerID(b.NodeID)
		configs, err := p.dynamicConfigs(t, broker, resource)
		if err != nil {
			return err
		}
		if !isSealed(configs) {
			return fmt.Errorf("%w: broker %d has outdated metadata", errNotYet, broker)
		}
		// A broker responds to this only when its other shards have caught up.
		_, err = send[*kmsg.MetadataResponse](t, p.client, broker, metadataRequest(resource.Resource))
		if err != nil {
			return err
		}
	}
	return nil
}

// checkUnused fails with errExists if a topic has or had any record that is not bookkeeping.
func (p *Plan) checkUnused(t *task.Task, name string, id kafka.TopicID,
	kind statetopic.Kind) error {
	err := retry(t, func() error {
		m, err := p.client.metadata(t, name)
		if err != nil {
			return err
		}
		topic := &m.Topics[0]
		if topic.TopicID != id {
			return errors.New("it has just changed; run the command again")
		}
		return each(t, len(topic.Partitions), func(t *task.Task, i int) error {
			return logReader{p.client, topic, &topic.Partitions[i]}.checkUnused(t, kind)
		})
	})
	if errors.Is(err, errExists) && kind == statetopic.Schemas {
		return reusedIDsError{name}
	}
	if errors.Is(err, errExists) {
		return err
	}
	return wrap(err, "read the existing topic %s", name)
}

// logReader reads a partition from its leader.
type logReader struct {
	client    *Client
	topic     *kmsg.MetadataResponseTopic
	partition *kmsg.MetadataResponseTopicPartition
}

func (l logReader) checkUnused(t *task.Task, kind statetopic.Kind) error {
	end, err := l.end(t)
	if err != nil {
		return err
	}
	if end > 0 && kind == "" {
		return errExists
	}
	for next := kafka.Offset(0); next < end; {
		data, err := l.fetch(t, next)
		if err != nil {
			return err
		}
		from := next
		for b, rest, err := batch.Next(data); err == nil; b, rest, err = batch.Next(rest) {
			if !hasOnlyBookkeeping(kind, b) {
				return errExists
			}
			next = b.NextOffset()
		}
		if next <= from {
			return fmt.Errorf("%w: offset %d is not replicated", errNotYet, from)
		}
	}
	return nil
}

func hasOnlyBookkeeping(kind statetopic.Kind, b batch.Batch) bool {
	records := b.Records(batch.Limits{})
	for !b.IsControl() && records.Next() {
		if !isBookkeeping(kind, records.Record()) {
			return false
		}
	}
	return records.Err() == nil
}

// end returns the log end offset, which includes records that are not acknowledged yet.
func (l logReader) end(t *task.Task) (kafka.Offset, error) {
	q := &kmsg.OffsetForLeaderEpochRequest{ReplicaID: -1}
	q.Topics = []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: *l.topic.Topic,
		Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{{Partition: l.partition.Partition,
			CurrentLeaderEpoch: l.partition.LeaderEpoch, LeaderEpoch: l.partition.LeaderEpoch}}}}
	r, err := send[*kmsg.OffsetForLeaderEpochResponse](t, l.client, l.leader(), q)
	if err != nil {
		return 0, err
	}
	if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 {
		return 0, errNotYet
	}
	result := r.Topics[0].Partitions[0]
	if result.EndOffset < 0 {
		return 0, cmp.Or(l.failure(result.ErrorCode), errNotYet)
	}
	return kafka.Offset(result.EndOffset), l.failure(result.ErrorCode)
}

func (l logReader) fetch(t *task.Task, from kafka.Offset) ([]byte, error) {
	partition := kmsg.NewFetchRequestTopicPartition()
	partition.Partition = l.partition.Partition
	partition.FetchOffset = int64(from)
	partition.PartitionMaxBytes = fetchBytesMax
	q := kmsg.NewPtrFetchRequest()
	q.Topics = []kmsg.FetchRequestTopic{{Topic: *l.topic.Topic, TopicID: l.topic.TopicID,
		Partitions: []kmsg.FetchRequestTopicPartition{partition}}}
	r, err := send[*kmsg.FetchResponse](t, l.client, l.leader(), q)
	if err != nil {
		return nil, err
	}
	if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 {
		return nil, l.failure(r.ErrorCode)
	}
	result := r.Topics[0].Partitions[0]
	return result.RecordBatches, l.failure(result.ErrorCode)
}

func (l logReader) leader() kafka.BrokerID { return kafka.BrokerID(l.partition.Leader) }

// failure converts the partition's error code.
func (l logReader) failure(code int16) error {
	err := codeError(code, nil)
	switch {
	case err == nil || isDenied(err):
		return err
	case errors.Is(err, kafka.ErrOffsetOutOfRange): // records were deleted
		return errExists
	}
	return fmt.Errorf("%w: partition %d: %w", errNotYet, l.partition.Partition, err)
}
