package herder

import (
	"errors"
	"fmt"
	"reflect"
	"time"

	"odradek/client/connectapi"
	"odradek/client/gateway"
	"odradek/core/order"
)

// statusInterval limits how often record counts are published and obsolete statuses deleted.
const statusInterval = 2 * time.Second

// publish writes the statuses that have changed. If a task is waiting in Task.Confirm, it also
// writes a marker to the config topic. The task is confirmed once the view has read up to that
// marker.
func (h *Herder) publish() error {
	now := h.gateway.Now()
	writes := h.sweep(now)
	var due []*ownedTask
	var waiting []*run
	for key, o := range h.owned.Entries() {
		if o.finished() {
			due, writes = append(due, o), append(writes, h.statusWrite(key, nil))
		} else if len(o.newHalts) == 0 && h.statusDue(o, now) { // show a halt only once it is stored
			due, writes = append(due, o), append(writes, h.statusWrite(key, encode(o.status)))
		}
		if o.run != nil && o.run.confirms > o.run.marked {
			waiting = append(waiting, o.run)
		}
	}
	for key, id := range h.newTopics.Entries() {
		writes = append(writes, h.statusWrite(key, encode(status{TopicID: id})))
	}
	if len(waiting) > 0 {
		writes = append(writes, Write{h.view.configPartition(), h.view.marker()})
	}
	if len(writes) == 0 {
		return nil
	}
	if err := h.view.checkCurrent(); err != nil {
		return err
	}
	markerEnd, err := h.write(writes)
	if err == nil && len(waiting) > 0 {
		err = h.view.checkMarker(markerEnd)
	}
	if err != nil {
		return err
	}
	h.newTopics = order.NewMap[statusKey, topicID](statusKey.compare)
	for _, o := range due {
		if o.published, o.publishedAt = o.status, now; o.finished() {
			h.owned.Delete(o.key)
		}
	}
	for _, r := range waiting {
		r.marked, r.markerEnd = r.confirms, markerEnd
	}
	return nil
}

func (o *ownedTask) finished() bool { return o.revoked && o.run == nil }

// statusDue reports whether o's status must be published. It also compares the status with the one
// in the topic, because a timed-out write may arrive late and replace a newer one.
func (h *Herder) statusDue(o *ownedTask, now time.Time) bool {
	stored, _ := h.view.statuses.Get(o.key)
	current, published := o.status.Task, o.published.Task
	showsLiveness := h.config.Only != "" && o.key.Task == 0 && !o.revoked
	if showsLiveness && now.Sub(o.publishedAt) > connectapi.RunReportInterval {
		return true
	}
	return current.State != published.State || current.Failures != published.Failures ||
		len(current.Parts) != len(published.Parts) || current.Losses != published.Losses ||
		current.Error != published.Error ||
		!o.revoked && now.Sub(o.publishedAt) > statusInterval && !reflect.DeepEqual(stored, o.status)
}

func (h *Herder) addTopics(c connector, topics []gateway.Topic) {
	for _, topic := range topics {
		key := statusKey{Connector: c.Name, Topic: topic.Name, Epoch: c.TopicsEpoch}
		stored, found := h.view.statuses.Get(key)
		if (!found || stored.TopicID != topic.ID) && h.newTopics.Len() < topicsMax {
			h.newTopics.Put(key, topic.ID)
		}
	}
}

// sweep returns tombstones for this member's obsolete statuses, and on the leader also for those
// that belong to no live member.
func (h *Herder) sweep(now time.Time) (tombstones []Write) {
	if now.Sub(h.swept) < statusInterval || !h.group.stable() {
		return nil
	}
	h.swept = now
	for key, s := range h.view.statuses.Entries() {
		responsible := s.MemberID == h.group.generation.MemberID ||
			h.group.leader && !h.group.has(s.MemberID)
		if responsible && !h.owned.Has(key) && h.manages(key.Connector) && h.view.obsolete(key) {
			tombstones = append(tombstones, h.statusWrite(key, nil))
		}
	}
	return tombstones
}

func (h *Herder) statusWrite(key statusKey, value []byte) Write {
	return Write{h.view.statusPartition(), h.view.record(statusPrefix+string(encode(key)), value)}
}

// write produces records without a transaction. It returns the offset after the last record that it
// wrote to the config topic.
func (h *Herder) write(writes []Write) (configEnd int64, err error) {
	if len(writes) == 0 {
		return 0, nil
	}
	if h.producer == nil {
		h.producer, err = h.gateway.NewProducer(gateway.ProducerConfig{Timeout: writeTimeout})
		if err != nil {
			return 0, err
		}
	}
	for _, w := range writes {
		h.producer.Send(w.Partition, w.Record)
	}
	result := h.producer.Commit(gateway.Generation{}, nil)
	if result.Outcome != gateway.Committed {
		h.producer.Close()
		h.producer = nil
		if errors.Is(result.Err, gateway.ErrUnknownTopic) {
			result.Err = errors.New(result.Err.Error()) // retriable: the view handles a deleted topic
		}
		return 0, fmt.Errorf("publish task statuses: %w", result.Err)
	}
	return h.view.configEnd(result), nil
}
