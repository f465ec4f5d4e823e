package model

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/config"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// deleteTopics deletes or rejects each topic independently. Topics are identified by name or, from
// version 6, by either name or ID. A name or ID that is listed twice gets one error, at the end of
// the response. A duplicated name does not prevent the topic's deletion by ID. A topic listed once
// by name and once by ID is rejected. If delete.topic.enable is false, every entry is rejected.
func (k *Kafka) deleteTopics(x *Exchange, q *kmsg.DeleteTopicsRequest) kmsg.Response {
	requested := q.Topics
	if q.Version < 6 {
		requested = nil
		for i := range q.TopicNames {
			requested = append(requested, kmsg.DeleteTopicsRequestTopic{Topic: &q.TopicNames[i]})
		}
	}
	d := &deletion{Kafka: k, seen: x.Seen, response: kmsg.NewPtrDeleteTopicsResponse()}
	if k.Broker.value(config.DeleteTopicEnable) == "false" {
		code := kafka.ErrTopicDeletionDisabled
		if q.Version < 3 {
			code = kafka.ErrInvalidRequest
		}
		for i := range requested {
			d.add(requested[i].Topic, requested[i].TopicID, codeError(code))
		}
		return d.response
	}
	for i := range requested {
		switch name, id := requested[i].Topic, kafka.TopicID(requested[i].TopicID); {
		case name != nil && id.IsZero():
			d.names = append(d.names, *name)
		case name == nil && !id.IsZero():
			d.ids = append(d.ids, string(id[:]))
		}
	}
	twice, idsTwice := repeated(d.names), repeated(d.ids)
	d.names = slices.DeleteFunc(d.names,
		func(name string) bool { return slices.Contains(twice, name) })
	for i := range requested {
		name, id := requested[i].Topic, kafka.TopicID(requested[i].TopicID)
		if name != nil && slices.Contains(twice, *name) && id.IsZero() ||
			name == nil && slices.Contains(idsTwice, string(id[:])) {
			continue
		}
		d.handleEntry(name, id)
	}
	for i := range twice {
		d.add(&twice[i], kafka.TopicID{}, errorf(kafka.ErrInvalidRequest, "Duplicate topic name."))
	}
	for _, id := range idsTwice {
		d.add(nil, kafka.TopicID([]byte(id)), errorf(kafka.ErrInvalidRequest, "Duplicate topic id."))
	}
	k.markOffsetsDeleted(d.gone)
	k.Topics = slices.DeleteFunc(k.Topics,
		func(t *Topic) bool { return slices.Contains(d.gone, t) })
	return d.response
}

// deletion is the state of one DeleteTopics request.
type deletion struct {
	*Kafka
	seen     kmsg.Response
	response *kmsg.DeleteTopicsResponse
	// names and ids hold the requested topic names and IDs. A name listed twice is omitted.
	names, ids []string
	gone       []*Topic
}

// handleEntry handles a request entry that is not duplicated.
func (d *deletion) handleEntry(name *string, id kafka.TopicID) {
	switch {
	case name == nil && id.IsZero():
		d.add(nil, id, errorf(kafka.ErrInvalidRequest, "Neither topic name nor id were specified."))
	case name != nil && !id.IsZero():
		d.add(name, id, errorf(kafka.ErrInvalidRequest,
			"You may not specify both topic name and topic id."))
	case name == nil:
		t := d.topicByID(id)
		if t == nil {
			d.add(nil, id, errorf(kafka.ErrUnknownTopicID, idNotHosted))
			// If the topic is also listed by name, do not delete it. The default case below reports the
			// error when it handles the entry with the name.
		} else if !slices.Contains(d.names, t.Name) {
			d.remove(t)
		}
	default:
		t := d.topic(*name)
		if t == nil {
			d.add(name, id, errorf(kafka.ErrUnknownTopicOrPartition, notHosted))
		} else if slices.Contains(d.ids, string(t.ID[:])) {
			d.add(name, t.ID, errorf(kafka.ErrInvalidRequest,
				"The provided topic name maps to an ID that was already supplied."))
		} else {
			d.remove(t)
		}
	}
}

func (d *deletion) remove(t *Topic) {
	if seen, ok := d.seen.(*kmsg.DeleteTopicsResponse); ok && seen.Version >= 6 {
		for i := range seen.Topics {
			if name := seen.Topics[i].Topic; name != nil && *name == t.Name {
				d.learnID(t, seen.Topics[i].TopicID)
			}
		}
	}
	d.gone = append(d.gone, t)
	d.add(&t.Name, t.ID, nil)
}

func (d *deletion) add(name *string, id kafka.TopicID, err *apiError) {
	one := kmsg.NewDeleteTopicsResponseTopic()
	one.Topic, one.TopicID = name, id
	one.ErrorCode, one.ErrorMessage = err.fields()
	d.response.Topics = append(d.response.Topics, one)
}
