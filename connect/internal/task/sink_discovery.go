package task

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/client/gateway"
)

const (
	// A sink looks for new topics and partitions at an interval that doubles while nothing changes.
	discoveryIntervalMin = 100 * time.Millisecond
	discoveryIntervalMax = 2 * time.Second
	// missingSessions is how many session timeouts a topic may be missing before it counts as failed.
	// A sink often starts just before the source that creates its topics.
	missingSessions = 3
)

var errMissingTopic = errors.New("the topic does not exist; create it, or remove it from topics")

// discover refreshes m.topics.
func (m *membership) discover() error {
	topics, err := m.lookUpTopics()
	if err == nil && m.initial == nil {
		m.initial = map[string][16]byte{}
		for _, t := range topics {
			m.initial[t.Name] = t.ID
		}
	}
	topics = slices.DeleteFunc(topics, func(t gateway.Topic) bool { return t.Partitions == 0 })
	if err == nil && !slices.Equal(topics, m.topics) {
		m.topics, m.current, m.discoveryInterval = topics, false, 0
		m.hadTopics = true
	}
	m.discoveryInterval = min(max(2*m.discoveryInterval, discoveryIntervalMin), discoveryIntervalMax)
	m.discoverAt = m.gateway.Now().Add(m.discoveryInterval)
	return err
}

// lookUpTopics returns the subscribed topics that exist. An unauthorized one has only its name.
func (m *membership) lookUpTopics() (topics []gateway.Topic, err error) {
	if m.Spec.TopicsRegex != "" {
		topics, err = m.gateway.ListTopics()
		topics = slices.DeleteFunc(topics, func(t gateway.Topic) bool { return !m.matches(t.Name) })
		if err == nil && (m.initial == nil || !slices.Equal(topics, m.topics)) {
			m.warnOfDeleted(topics)
		}
		return topics, err
	}
	all, failure := m.gateway.DescribeTopics(m.Spec.Topics)
	for i, name := range m.Spec.Topics {
		described, err := all[min(i, len(all)):], failure
		if errors.Is(err, gateway.ErrAuthorization) { // one topic fails the whole request
			described, err = m.gateway.DescribeTopics([]string{name})
		}
		switch {
		case errors.Is(err, gateway.ErrAuthorization):
			topics = append(topics, gateway.Topic{Name: name})
		case err != nil:
			return nil, err
		case described[0].Partitions > 0:
			topics = append(topics, described[0])
			delete(m.missingSince, name)
		case m.missingSince[name].IsZero():
			m.missingSince[name] = m.gateway.Now()
		case m.gateway.Now().Sub(m.missingSince[name]) > missingSessions*m.SessionTimeout:
			err = errMissingTopic
		}
		m.health.set(topicPart+name, cmp.Or(m.suspended.cause(topicPart+name), err))
	}
	return topics, nil
}

// warnOfDeleted logs the active topics that topics.regex no longer finds. Nothing shows whether
// they had unread records, and deleting such a topic is routine.
func (m *membership) warnOfDeleted(existing []gateway.Topic) {
	for _, name := range m.Owner.Topics() {
		expected := m.topic(name).Name != "" || (m.initial == nil && m.matches(name))
		named := func(t gateway.Topic) bool { return t.Name == name }
		if expected && !slices.ContainsFunc(existing, named) {
			m.Task.Logger.Warn("a consumed topic was deleted or is no longer authorized; the target "+
				"lacks any records that had not been consumed", "topic", name)
		}
	}
}

// topic returns an element of m.topics, or a topic without a name.
func (m *membership) topic(name string) gateway.Topic {
	i, found := slices.BinarySearchFunc(m.topics, name,
		func(t gateway.Topic, name string) int { return cmp.Compare(t.Name, name) })
	if !found {
		return gateway.Topic{}
	}
	return m.topics[i]
}

// appeared reports whether t was created after the task had started.
func (m *membership) appeared(t gateway.Topic) bool {
	id, existed := m.initial[t.Name]
	return !existed || differ(id, t.ID)
}

// confirmDeleted returns nil once no broker knows a topic by the given ID. IDs have no order, so
// otherwise stale metadata could pass the current topic off as deleted, and its offsets be dropped.
func (m *membership) confirmDeleted(name string, id [16]byte) error {
	if m.deletedIDs[name] == id {
		return nil
	}
	reader, err := m.gateway.NewReader(
		gateway.ReaderConfig{TopicID: func(string) [16]byte { return id }})
	if err != nil {
		return err
	}
	defer reader.Close()
	p, began := gateway.TopicPartition{Topic: name}, m.gateway.Now()
	reader.Assign(p, 0)
	for m.member.Status() == gateway.Stable && m.gateway.Now().Sub(began) < clusterRetryTimeout {
		batches, err := reader.Poll(waitMax)
		if err != nil {
			return err
		} else if len(batches) > 0 && errors.Is(batches[0].Err, gateway.ErrUnknownTopic) {
			m.deletedIDs[name] = id
			return nil
		} else if _, served := reader.Lag(p); served || len(batches) > 0 {
			break
		}
	}
	return fmt.Errorf("not all brokers confirm that topic %s was recreated; check the brokers", name)
}
