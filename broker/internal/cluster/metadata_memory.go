package cluster

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/stats"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// A node cannot reject metadata that is committed, so the active controller limits it for all
// nodes. It estimates each node's memory from the image, and brokers register their limits.
const (
	// memoryFeature describes a broker and is never finalized. Its maximum level is the broker's limit
	// in units of memoryUnit.
	memoryFeature = controller.OwnFeaturePrefix + "metadata.memory"
	memoryUnit    = 4 << 20
	// By default, metadata may use metadataEighths/8 of the memory limit, but at least
	// metadataBytesMin.
	metadataEighths  = 3
	metadataBytesMin = 16 << 20
	// replicaBytes is the heap that a hosted replica needs, without client state.
	replicaBytes = 3500
	// A part of the metadata may always grow to 1/reserveDivisor of the limit, so that an operator can
	// still add an ACL or a setting when topics have used up the rest.
	reserveDivisor = 16
)

var errMetadataFull = errors.New("the memory for metadata is full")

// footprint is the memory of a node's topics and replicas, configurations, and access records.
type footprint [3]int64

func footprintOf(img *image.Image, node kafka.BrokerID) footprint {
	u := img.Usage()
	topics := u.TopicBytes + replicaBytes*img.ReplicaCount(node)
	return footprint{int64(topics), int64(u.ConfigBytes), int64(u.AccessBytes)}
}

func (f footprint) total() int64 { return f[0] + f[1] + f[2] }

// isLimited reports whether the memory limit applies to a decision. It does not apply to internal
// topics, which existing applications need, or to broker settings, which include the limit.
func isLimited(q kmsg.Request, records []record.Record) bool {
	_, createsTopics := q.(*kmsg.CreateTopicsRequest)
	return !isFromNode(q) && slices.ContainsFunc(records, func(entry record.Record) bool {
		switch r := entry.(type) {
		case *record.TopicRecord:
			return !controller.IsInternal(r.Name)
		case *record.ConfigRecord:
			return !createsTopics && r.ResourceType != record.BrokerResource
		case *record.RemoveTopicRecord:
			return false
		}
		return !createsTopics
	})
}

// checkGrowth returns errMetadataFull if a change adds too much to a broker or to this node.
func (m *Manager) checkGrowth(before, after *image.Image) error {
	for b := range after.Brokers() {
		if err := m.checkNodeGrowth(before, after, b.ID); err != nil {
			return err
		}
	}
	return m.checkNodeGrowth(before, after, m.Node.NodeID)
}

func (m *Manager) checkNodeGrowth(before, after *image.Image, node kafka.BrokerID) error {
	limit := m.memoryLimitOf(after, node)
	old, next := footprintOf(before, node), footprintOf(after, node)
	if limit == 0 || next.total() <= max(limit, old.total()) {
		return nil
	}
	parts := [...]string{"topics", "topic and group configs", "ACLs, users, tokens or quotas"}
	for i := range next {
		if next[i] > max(old[i], limit/reserveDivisor) {
			largest := parts[slices.Index(next[:], slices.Max(next[:]))]
			return fmt.Errorf("%w: node %d would need %d bytes, and its %s is %d; delete unused %s, or "+
				"raise the setting if the node has memory to spare", errMetadataFull, node, next.total(),
				config.MetadataMemoryMaxBytes, limit, largest)
		}
	}
	return nil
}

// memoryLimitOf returns the bytes that a node may use for metadata, or 0 if it has no known limit.
func (m *Manager) memoryLimitOf(img *image.Image, node kafka.BrokerID) int64 {
	view := m.View(img)
	view.NodeID = node
	if limit, source := configuredMemory(view.Layers()); limit > 0 && source != config.FromStart {
		return limit
	}
	if node == m.Node.NodeID {
		return m.staticMemoryLimit()
	}
	for _, f := range img.Broker(node).Features {
		if f.Name == memoryFeature {
			return int64(f.Max) * memoryUnit
		}
	}
	return 0
}

// staticMemoryLimit returns this node's limit in the absence of a dynamic setting, or 0.
func (m *Manager) staticMemoryLimit() int64 {
	limit, _ := configuredMemory(config.StaticLayers(m.Static))
	if limit > 0 || m.MemoryBytes == 0 {
		return limit
	}
	return max(m.MemoryBytes/8*metadataEighths, metadataBytesMin)
}

func configuredMemory(layers config.Layers) (int64, config.Source) {
	value, source, _ := layers.BrokerValue(config.MetadataMemoryMaxBytes)
	limit, _ := strconv.ParseInt(value, 10, 64) // already validated
	return limit, source
}

// withMemoryLimit appends the feature of a broker that has a limit.
func (m *Manager) withMemoryLimit(features []record.Feature) []record.Feature {
	limit := m.staticMemoryLimit()
	if limit == 0 {
		return features
	}
	units := min(1+(limit-1)/memoryUnit, math.MaxInt16)
	return append(features, record.Feature{Name: memoryFeature, Max: int16(units)})
}

// rejectGrowth fails the successful entries of a response with POLICY_VIOLATION.
func (m *Manager) rejectGrowth(caller *kafka.Caller, decision controller.Decision,
	response kmsg.Response, cause error) {
	m.growthRejections++
	m.World.Log.Warn("rejecting new metadata for lack of memory", "api", kmsg.NameForKey(decision.Key),
		"client_id", caller.ClientID, "error", cause)
	if created, ok := response.(*kmsg.CreateTopicsResponse); ok {
		for i, old := range created.Topics { // a failed topic has no ID, size or settings
			created.Topics[i] = kmsg.CreateTopicsResponseTopic{Topic: old.Topic, ErrorCode: old.ErrorCode,
				ErrorMessage: old.ErrorMessage, NumPartitions: -1, ReplicationFactor: -1,
				Configs: []kmsg.CreateTopicsResponseTopicConfig{}}
		}
	}
	explainSuccesses(reflect.ValueOf(response).Elem(), new(cause.Error()))
	decision.Fail(response, kafka.ErrPolicyViolation)
}

// explainSuccesses sets the error message of each entry that has no error yet.
func explainSuccesses(entry reflect.Value, message *string) {
	if field := entry.FieldByName("ErrorMessage"); field.IsValid() {
		if entry.FieldByName("ErrorCode").IsZero() {
			field.Set(reflect.ValueOf(message))
		}
	}
	for i := range entry.NumField() {
		list := entry.Field(i)
		if list.Kind() != reflect.Slice || list.Type().Elem().Kind() != reflect.Struct {
			continue
		}
		for j := range list.Len() {
			explainSuccesses(list.Index(j), message)
		}
	}
}

func (m *Manager) addMemoryMetrics(into *stats.Snapshot) {
	self := m.Node.NodeID
	into.Add(footprintOf(m.Image, self).total(), "odradek_metadata_memory_bytes")
	into.Add(m.memoryLimitOf(m.Image, self), "odradek_metadata_memory_limit_bytes")
	into.Add(m.growthRejections, "odradek_metadata_memory_rejections_total")
}
