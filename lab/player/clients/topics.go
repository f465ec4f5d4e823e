package clients

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/jepsen/history"
	"odradek/lab/player/clients/ledger"
	"odradek/lab/scenario"
)

const (
	defaultReplicas = 3
	// cleanerWait is how long compact waits in addition to log.cleaner.backoff.ms.
	cleanerWait = 30 * time.Second
)

func (c *Clients) createTopic(s *scenario.Statement) error {
	name := s.Get("name")
	c.shared.Topics[name] = int32(s.Int("partitions"))
	topic := kmsg.CreateTopicsRequestTopic{
		Topic:             name,
		NumPartitions:     -1,
		ReplicationFactor: -1,
		ReplicaAssignment: c.place(s),
	}
	for _, setting := range s.Settings {
		topic.Configs = append(topic.Configs,
			kmsg.CreateTopicsRequestTopicConfig{Name: setting.Name, Value: &setting.Value})
	}
	request := &kmsg.CreateTopicsRequest{
		Version:       7,
		Topics:        []kmsg.CreateTopicsRequestTopic{topic},
		TimeoutMillis: millis(adminRequestTimeout),
	}
	check := func(r *kmsg.CreateTopicsResponse) error {
		result := r.Topics[0]
		if kafka.ErrorCode(result.ErrorCode) == kafka.ErrTopicAlreadyExists {
			return nil // an earlier attempt has succeeded
		}
		return explained(result.ErrorCode, result.ErrorMessage)
	}
	c.declareRules(name, s.Settings)
	if err := c.administer(s, "create topic "+name, controllerAttempt(c, request, check)); err != nil {
		return err
	}
	isStarting := func(p ledger.Partition) bool { return !c.isReplicating(p) }
	return c.settle(propagationWait, func() bool {
		return c.admin.lastError != nil || !slices.ContainsFunc(c.partitionsOf(name), isStarting)
	})
}

// isReplicating reports whether a partition's leader has heard from all of its ISR. Records that
// were sent earlier would measure the creation of the topic.
func (c *Clients) isReplicating(p ledger.Partition) bool {
	leader := c.leaderOf(p)
	return leader != nil && !slices.ContainsFunc(leader.ISR(), func(id kafka.BrokerID) bool {
		_, _, known := leader.FollowerLog(id)
		return id != leader.Leader() && !known
	})
}

// place puts each partition on consecutive brokers, starting one further than the last.
func (c *Clients) place(s *scenario.Statement) (
	assignment []kmsg.CreateTopicsRequestTopicReplicaAssignment) {
	brokers := s.NodeIDs("on")
	count := cmp.Or(s.Int("replicas"), len(brokers), min(defaultReplicas, len(c.brokers)))
	if !s.Has("on") {
		for _, m := range c.brokers {
			brokers = append(brokers, int32(m.Server.ID))
		}
	}
	for index := range s.Int("partitions") {
		partition := kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(index)}
		for i := range count {
			partition.Replicas = append(partition.Replicas, brokers[(index+i)%len(brokers)])
		}
		assignment = append(assignment, partition)
	}
	return assignment
}

// declareRules tells the history's checker which cleanups a topic's or the brokers' settings allow.
// The default retention of a week is beyond any scenario.
func (c *Clients) declareRules(topic string, settings []scenario.Setting) {
	var rules history.Rules
	consider := func(name, value string) {
		name = strings.TrimPrefix(name, "log.")
		rules.Compacted = rules.Compacted || (name == "cleanup.policy" && isCompacting(value))
		rules.Retention = rules.Retention || strings.HasPrefix(name, "retention.")
	}
	for _, setting := range settings {
		consider(setting.Name, setting.Value)
	}
	for _, setting := range c.brokers[0].Server.Static.Entries() {
		consider(setting.Name, setting.Value)
	}
	if rules != (history.Rules{}) {
		c.stage.Record(history.Event{Type: history.Topic, Topic: topic, Rules: rules})
	}
}

func isCompacting(policy string) bool { return strings.Contains(policy, "compact") }

type configChange = kmsg.IncrementalAlterConfigsRequestResourceConfig

func (c *Clients) alter(s *scenario.Statement) error {
	var changes []configChange
	var texts []string
	for _, setting := range s.Settings {
		changes = append(changes, configChange{Name: setting.Name, Value: &setting.Value})
		texts = append(texts, setting.Name+"="+setting.Value)
	}
	c.declareRules(s.Get("topic"), s.Settings)
	c.admin.process.Narrate("requests %s for %s", strings.Join(texts, " "), s.Get("topic"))
	return c.configure(s, changes...)
}

func (c *Clients) configure(s *scenario.Statement, changes ...configChange) error {
	request := &kmsg.IncrementalAlterConfigsRequest{
		Version: 1,
		Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeTopic,
			ResourceName: s.Get("topic"),
			Configs:      changes,
		}},
	}
	check := func(r *kmsg.IncrementalAlterConfigsResponse) error {
		return explained(r.Resources[0].ErrorCode, r.Resources[0].ErrorMessage)
	}
	return c.administer(s, "alter topic "+s.Get("topic"), controllerAttempt(c, request, check))
}

// topicSetting returns what a topic sets explicitly, or "".
func (c *Clients) topicSetting(topic, name string) (value string) {
	if config := c.stage.Observer.Metadata().Config(image.TopicResource(topic)); config != nil {
		value, _ = config.Get(name)
	}
	return value
}

// brokerSetting returns what the scenario sets explicitly, or "".
func (c *Clients) brokerSetting(name string) string {
	value, _ := c.brokers[0].Server.Static.Get(name)
	return value
}

// compact forces a pass of the cleaner as an operator would: a record that is older than
// max.compaction.lag.ms rolls its segment, and makes the log due.
func (c *Clients) compact(s *scenario.Statement) error {
	const lag = "max.compaction.lag.ms"
	topic := s.Get("topic")
	policy := cmp.Or(c.topicSetting(topic, "cleanup.policy"), c.brokerSetting("log.cleanup.policy"))
	if !isCompacting(policy) {
		return fmt.Errorf("topic %s needs cleanup.policy=compact", topic)
	}
	cleaned := c.cleanedSoFar(topic)
	if cleaned() {
		c.admin.lastError = nil
		c.admin.process.Narrate("finds no new records in %s, so the cleaner has nothing to do", topic)
		return nil
	}
	restore := configChange{Name: lag, Value: nullable(c.topicSetting(topic, lag))}
	if restore.Value == nil {
		restore.Op = kmsg.IncrementalAlterConfigOpDelete
	}
	c.admin.process.Narrate("lowers %s of %s, and waits for the cleaner", lag, topic)
	err := c.configure(s, configChange{Name: lag, Value: kmsg.StringPtr("1")})
	if err != nil || c.admin.lastError != nil {
		return err
	}
	backoff, _ := strconv.ParseInt(c.brokerSetting("log.cleaner.backoff.ms"), 10, 32) // 0 if absent
	done, err := c.stage.Await(cleanerWait+time.Duration(backoff)*time.Millisecond, cleaned)
	if err != nil {
		return err
	}
	if err := c.configure(s, restore); err != nil || done {
		return err
	}
	c.admin.lastError = fmt.Errorf("%w (the cleaner needs a leader, and stops at a segment with "+
		"uncommitted records or an open transaction)", kafka.ErrRequestTimedOut)
	c.admin.process.Narrate("fails to compact %s: %v", topic, c.admin.lastError)
	return c.adminFailure(s, "compact "+topic)
}

// cleanedSoFar returns a condition: the running ISR members have compacted what the topic has now.
func (c *Clients) cleanedSoFar(topic string) func() bool {
	ends := map[ledger.Partition]kafka.Offset{}
	isDirty := func(p ledger.Partition) bool {
		leader := c.leaderOf(p)
		if leader == nil {
			return true
		}
		if _, known := ends[p]; !known {
			ends[p] = leader.Log.LogEndOffset()
		}
		return slices.ContainsFunc(leader.ISR(), func(id kafka.BrokerID) bool {
			node := c.brokers[id-1].Server
			r := node.Replica(topic, kafka.Partition(p.Index))
			if r == nil {
				return false
			}
			reached := max(r.Log.CompactedEndOffset(), r.Log.LogStartOffset())
			return reached < ends[p] || slices.ContainsFunc(node.Disk().Names(r.Log.Dir()), isTemporary)
		})
	}
	return func() bool {
		isClean := func(p ledger.Partition) bool { return !isDirty(p) }
		return len(slices.DeleteFunc(c.partitionsOf(topic), isClean)) == 0
	}
}

// isTemporary reports whether a file is a compacted segment that has yet to replace the old one.
func isTemporary(name string) bool { return strings.HasSuffix(name, ".cleaned") }
