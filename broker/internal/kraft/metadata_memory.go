package kraft

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/controller/snapshot"
	"odradek/core/assert"
	"odradek/core/base/budget"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/shard"
	"odradek/core/stats"
	"odradek/core/task"
)

// A node cannot reject metadata that is committed, so the active controller limits it for all
// nodes. It estimates each node's memory from the image, and brokers register their limits.
// A controller that runs Apache Kafka enforces no limit.
const (
	// memoryFeature describes a broker and is never finalized. Its maximum level is the broker's limit
	// in units of memoryUnit, rounded down.
	memoryFeature = controller.OwnFeaturePrefix + "metadata.memory"
	memoryUnit    = 4 << 20
	// metadataBytesMin is the lowest default limit.
	metadataBytesMin = 16 << 20
	// clientStateBytesMin is what the default limit leaves for client state that does not exist yet.
	clientStateBytesMin = 48 << 20
	// A part of the metadata may always grow to 1/reserveDivisor of the limit, and changes that add
	// no topics or replicas may exceed the limit by as much. An operator can thus still add an ACL or
	// a setting when topics have used up the memory.
	reserveDivisor = 16
)

var errMetadataFull = errors.New("the memory for metadata is full")

// isLimited reports whether the memory limit applies to a decision. It does not apply to internal
// topics, which existing applications need, to broker settings, which include the limit, or to the
// throttles with which replicas are moved off a full node.
func isLimited(q kmsg.Request, records []record.Record) bool {
	_, createsTopics := q.(*kmsg.CreateTopicsRequest)
	return !isFromNode(q) && slices.ContainsFunc(records, func(entry record.Record) bool {
		switch r := entry.(type) {
		case *record.TopicRecord:
			return !controller.IsInternal(r.Name)
		case *record.ConfigRecord:
			isThrottle := r.Name == config.LeaderThrottledReplicas ||
				r.Name == config.FollowerThrottledReplicas
			return !createsTopics && !isThrottle && r.ResourceType != record.BrokerResource
		case *record.RemoveTopicRecord:
			return false
		}
		return !createsTopics
	})
}

// withoutValidateOnly turns a request that only validates new partitions into one that yields
// records, so that their size can be checked. It returns any other request unchanged.
func withoutValidateOnly(request kmsg.Request) (_ kmsg.Request, validateOnly bool) {
	switch q := request.(type) {
	case *kmsg.CreateTopicsRequest:
		effective := *q
		effective.ValidateOnly = false
		return &effective, q.ValidateOnly
	case *kmsg.CreatePartitionsRequest:
		effective := *q
		effective.ValidateOnly = false
		return &effective, q.ValidateOnly
	}
	return request, false
}

// validateGrowth checks records against the limit without proposing them.
func (c *activeController) validateGrowth(t *task.Task, records []record.Record) (err error) {
	before := c.image
	var after *image.Image
	c.manager.Compute(t, len(records), func() {
		after, err = snapshot.ApplyRecords(before, snapshot.MetadataLevel(before), records,
			before.Provenance())
	})
	assert.That(err == nil, "a decision is consistent with its image")
	return c.manager.checkGrowth(before, after)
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
	old, next := shard.FootprintOf(before, node), shard.FootprintOf(after, node)
	if limit == 0 || next.Total() <= max(limit, old.Total()) {
		return nil
	}
	reserve := limit / reserveDivisor
	addsTopics := next[0] > old[0]
	if !addsTopics && next.Total()-limit <= reserve {
		return nil
	}
	parts := [...]string{"topics", "topic and group configs", "ACLs, users, tokens or quotas"}
	for i := range next {
		if next[i] > max(old[i], reserve) {
			largest := parts[slices.Index(next[:], slices.Max(next[:]))]
			return fmt.Errorf("%w: node %d would need %d bytes, and its %s allows %d; delete unused %s, "+
				"or raise the setting if the node has memory to spare", errMetadataFull, node, next.Total(),
				config.MetadataMemoryMaxBytes, limit, largest)
		}
	}
	return nil
}

// memoryLimitOf returns the bytes that a node may use for metadata, or 0 if it has no known limit.
func (m *Manager) memoryLimitOf(img *image.Image, node kafka.BrokerID) int64 {
	view := controller.ViewOf(m.Context).At(img)
	view.NodeID = node
	if limit, source := configuredMemory(view.Layers()); limit > 0 && source != config.FromStart {
		return limit
	}
	if node == m.Node.NodeID {
		return m.ownMemoryLimit(m.clientStateBytes())
	}
	for _, f := range img.Broker(node).Features {
		if f.Name == memoryFeature {
			return int64(f.Max) * memoryUnit
		}
	}
	return 0
}

// ownMemoryLimit returns this node's limit in the absence of a dynamic setting, or 0.
func (m *Manager) ownMemoryLimit(clientState int64) int64 {
	limit, _ := configuredMemory(config.StaticLayers(m.Static))
	if limit > 0 || m.MemoryBytes == 0 {
		return limit
	}
	clientState = max(clientState, clientStateBytesMin)
	left := max(m.MemoryBytes/8*shard.StateEighths-clientState, m.MemoryBytes/4)
	return max(min(m.MemoryBytes/2, left), metadataBytesMin)
}

// clientStateBytes estimates the node's client state from that of this shard.
func (m *Manager) clientStateBytes() (bytes int64) {
	for kind := range budget.Kinds {
		if !kind.IsCache() {
			bytes += m.Budget.Used(kind)
		}
	}
	return bytes * int64(m.World.Shards.Count())
}

func configuredMemory(layers config.Layers) (int64, config.Source) {
	value, source, _ := layers.BrokerValue(config.MetadataMemoryMaxBytes)
	limit, _ := strconv.ParseInt(value, 10, 64) // already validated
	return limit, source
}

// withMemoryLimit appends the feature of a broker that has a limit.
func (m *Manager) withMemoryLimit(features []record.Feature) []record.Feature {
	limit := m.ownMemoryLimit(0)
	if limit == 0 {
		return features
	}
	units := min(max(limit/memoryUnit, 1), math.MaxInt16)
	return append(features, record.Feature{Name: memoryFeature, Max: int16(units)})
}

// rejectGrowth fails the successful entries of a response with POLICY_VIOLATION.
func (m *Manager) rejectGrowth(caller *kafka.Caller, decision controller.Decision,
	response kmsg.Response, cause error) {
	m.growthRejections++
	m.World.Log.Warn("rejecting new metadata for lack of memory", "api", kmsg.NameForKey(decision.Key),
		"client_id", caller.ClientID, "error", cause)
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
	into.Add(shard.FootprintOf(m.Image, self).Total(), "odradek_metadata_memory_bytes")
	into.Add(m.memoryLimitOf(m.Image, self), "odradek_metadata_memory_limit_bytes")
	into.Add(m.growthRejections, "odradek_metadata_memory_rejections_total")
}
