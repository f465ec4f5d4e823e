package task

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
	"odradek/core/pattern"
	"odradek/core/protocol/ancestry"
)

const heartbeatsPerSession = 10

// membership is a sink task's state as a member of its consumer group.
type membership struct {
	*runner
	matches func(topic string) bool
	member  gateway.Member
	nonce   uint32

	topics            []gateway.Topic     // the subscribed topics that exist
	initial           map[string][16]byte // the IDs of those that existed when the task started
	missingSince      map[string]time.Time
	deletedIDs        map[string][16]byte // the latest results of confirmDeleted
	discoverAt        time.Time
	discoveryInterval time.Duration
	hadTopics         bool

	ancestries    map[string]ancestry.Topic // of the topics when the session began
	awaitsRestore bool
	hasStore      bool
	losses        uint32 // the lossesID when the session began

	current    bool // the assignment matches m.topics, and no commit has been fenced
	generation gateway.Generation
	assigned   []gateway.TopicPartition
}

func newMembership(r *runner) *membership {
	regex, _ := pattern.Compile(r.Spec.TopicsRegex) // validated
	return &membership{runner: r, missingSince: map[string]time.Time{},
		deletedIDs: map[string][16]byte{},
		matches: func(topic string) bool {
			return regex.Matches(topic) && !r.Task.IsInternalTopic(topic)
		}}
}

// join obtains an assignment, unless the previous one is still valid.
func (m *membership) join() (err error) {
	if m.member == nil {
		m.member, err = m.gateway.NewMember(gateway.MemberConfig{
			Group: m.Spec.Group(m.Task.Connector), InstanceID: m.InstanceID,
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
