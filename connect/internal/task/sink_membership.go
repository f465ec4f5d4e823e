package task

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/pattern"
	"odradek/internal/gateway"
)

// A sink looks for new topics and partitions at an interval that doubles while nothing changes.
const (
	discoveryIntervalMin = 100 * time.Millisecond
	discoveryIntervalMax = 2 * time.Second
	heartbeatsPerSession = 10
)

// membership is a sink task's state as a member of its consumer group.
type membership struct {
	*runner
	matches func(topic string) bool
	member  gateway.Member
	nonce   uint32

	topics            []gateway.Topic // the subscribed topics that exist
	discoverAt        time.Time
	discoveryInterval time.Duration

	current    bool // the assignment matches m.topics, and no commit has been fenced
	generation gateway.Generation
	assigned   []gateway.TopicPartition
}

func newMembership(r *runner) *membership {
	regex, _ := pattern.Compile(r.Spec.TopicsRegex) // validated
	return &membership{runner: r, matches: func(topic string) bool {
		return regex.Matches(topic) && (r.IsInternal == nil || !r.IsInternal(topic))
	}}
}

// discover refreshes m.topics, and reports whether a topic that it held has been deleted or
// recreated.
func (m *membership) discover() (deleted bool, err error) {
	var topics []gateway.Topic
	if m.Spec.TopicsRegex != "" {
		topics, err = m.gateway.ListTopics()
	} else {
		topics, err = m.gateway.DescribeTopics(m.Spec.Topics)
	}
	topics = slices.DeleteFunc(topics, func(t gateway.Topic) bool {
		return t.Partitions == 0 || m.Spec.TopicsRegex != "" && !m.matches(t.Name)
	})
	if err == nil && !slices.Equal(topics, m.topics) {
		previous := m.topics
		m.topics, m.current, m.discoveryInterval = topics, false, 0
		deleted = slices.ContainsFunc(previous,
			func(t gateway.Topic) bool { return m.topicID(t.Name) != t.ID })
	}
	m.discoveryInterval = min(max(2*m.discoveryInterval, discoveryIntervalMin), discoveryIntervalMax)
	m.discoverAt = m.gateway.Now().Add(m.discoveryInterval)
	return deleted, err
}

func (m *membership) topicID(name string) (id [16]byte) {
	i, found := slices.BinarySearchFunc(m.topics, name,
		func(t gateway.Topic, name string) int { return cmp.Compare(t.Name, name) })
	if found {
		id = m.topics[i].ID
	}
	return id
}

// join obtains an assignment, unless the previous one is still valid.
func (m *membership) join() (err error) {
	if _, err := m.discover(); err != nil {
		return err
	}
	if m.member == nil {
		m.member, err = m.gateway.NewMember(gateway.MemberConfig{
			Group: Group(m.Task.Connector), InstanceID: m.InstanceID,
			ProtocolType: "consumer", Protocol: assignorName, Assign: assign,
			SessionTimeout: m.SessionTimeout, RebalanceTimeout: max(m.callTimeout(), m.SessionTimeout),
			HeartbeatInterval: m.SessionTimeout / heartbeatsPerSession})
		if err != nil {
			return err
		}
	}
	for !m.current || m.member.Status() != gateway.Stable {
		if err := m.rebalance(); err != nil {
			return err
		}
	}
	return nil
}

func (m *membership) rebalance() error {
	m.current = false
	joined, err := m.member.Join(encodeSubscription(m.topics, m.nonce))
	if errors.Is(err, kerr.InconsistentGroupProtocol) {
		return fmt.Errorf("stop the other consumers of this group, such as a Java worker: %w", err)
	} else if err != nil {
		return err
	}
	var a kmsg.ConsumerMemberAssignment
	if a.ReadFrom(joined.Data) != nil || !bytes.Equal(a.UserData, encodeSubscription(m.topics, 0)) {
		// The assignment is for another subscription: a static member inherits its predecessor's
		// assignment. Change the nonce, so that the next join has new metadata and forces a rebalance.
		m.nonce++
		return m.gateway.Sleep(clusterBackoffMin)
	}
	m.current, m.generation, m.assigned = true, joined.Generation, nil
	for _, t := range a.Topics {
		for _, p := range t.Partitions {
			m.assigned = append(m.assigned, gateway.TopicPartition{Topic: t.Topic, Partition: p})
		}
	}
	if len(m.topics) < max(len(m.Spec.Topics), 1) {
		m.Task.Logger.Info("waiting for topics to be created", "existing", len(m.topics),
			"subscription", cmp.Or(m.Spec.TopicsRegex, strings.Join(m.Spec.Topics, ",")))
	}
	return nil
}

// handleFencing turns FENCED_INSTANCE_ID into a retriable error. Either of the two processes that
// share the ID may be the zombie; on the retry, Owner.Confirm stops the zombie.
func (m *membership) handleFencing(err error) error {
	if !errors.Is(err, gateway.ErrInstanceFenced) {
		return err
	}
	m.leave()
	return errors.New("another worker has started this task")
}

func (m *membership) leave() {
	if m.member != nil {
		m.member.Leave()
	}
	m.member, m.current = nil, false
}
