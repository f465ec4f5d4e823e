package model

import (
	"reflect"
	"slices"
	"strings"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// describeProducers returns each partition's producer state: the last batch or transaction marker,
// and the start of the open transaction. A partition listed twice is described twice.
func (k *Kafka) describeProducers(x *Exchange, q *kmsg.DescribeProducersRequest) kmsg.Response {
	response := kmsg.NewPtrDescribeProducersResponse()
	for _, requested := range q.Topics {
		one := kmsg.NewDescribeProducersResponseTopic()
		one.Topic = requested.Topic
		for _, number := range requested.Partitions {
			p := kmsg.NewDescribeProducersResponseTopicPartition()
			p.Partition = number
			seen, _ := resultFor[describedProducers](x.Seen, requested.Topic, kafka.TopicID{}, number)
			t := k.topic(requested.Topic)
			switch at := t.partition(number); {
			case at != nil:
				p.ActiveProducers = k.active(&at.Log, seen.ActiveProducers, k.Peak)
			case t != nil:
				p.ErrorCode = int16(kafka.ErrUnknownTopicOrPartition)
			default:
				p.ErrorCode, p.ErrorMessage = k.noSuchTopic(requested.Topic)
			}
			one.Partitions = append(one.Partitions, p)
		}
		response.Topics = append(response.Topics, one)
	}
	sortLikeObserved(response, x.Seen)
	return response
}

type describedProducers = kmsg.DescribeProducersResponseTopicPartition
type activeProducer = kmsg.DescribeProducersResponseTopicPartitionActiveProducer

// active lists a log's producers in the observed order, because Kafka uses hash table order. A
// producer that is missing from the response is expired in the model too, if it is old enough.
func (k *Kafka) active(l *Log, seen []activeProducer, now kafka.Timestamp) []activeProducer {
	l.learnMarkers(seen)
	for _, p := range l.Producers {
		missing := true
		for _, one := range seen {
			missing = missing && one.ProducerID != int64(p.ID)
		}
		if missing {
			k.expireProducer(l, p.ID, now)
		}
	}
	var all []activeProducer
	for _, p := range l.Producers {
		if p.Expired {
			continue
		}
		at := slices.IndexFunc(seen, func(s activeProducer) bool { return s.ProducerID == int64(p.ID) })
		if at >= 0 && seen[at].CoordinatorEpoch < 0 {
			p = k.expireAfterMarker(l, p, now)
		}
		if at >= 0 {
			p = l.learnProducer(p, &seen[at])
		}
		one := kmsg.NewDescribeProducersResponseTopicPartitionActiveProducer()
		one.ProducerID, one.ProducerEpoch = int64(p.ID), int32(p.Epoch)
		one.LastSequence, one.LastTimestamp = -1, p.Latest.MaxTimestamp
		if at >= 0 {
			one.LastTimestamp = k.lastUse(p.Latest, seen[at].LastTimestamp)
		}
		if n := len(p.Newest); n > 0 {
			one.LastSequence = int32(p.Newest[n-1].lastSequence())
		}
		one.CoordinatorEpoch, one.CurrentTxnStartOffset = -1, -1
		if p.Marker != nil {
			one.CoordinatorEpoch = p.Marker.End.CoordinatorEpoch
		}
		if p.Open {
			one.CurrentTxnStartOffset = int64(p.First)
		}
		all = append(all, one)
	}
	sortAs(reflect.ValueOf(all), reflect.ValueOf(seen),
		func(v reflect.Value) any { return v.FieldByName("ProducerID").Int() })
	return all
}

// learnMarkers appends a pending transaction marker to the model's log if the observed producer
// states prove that the broker has written it.
func (l *Log) learnMarkers(seen []activeProducer) {
	for at := 0; at < len(l.Ending); at++ {
		end := l.Ending[at]
		p := l.producer(kafka.ProducerID(end.Producer))
		if slices.ContainsFunc(seen, func(one activeProducer) bool { return end.shows(&one, p) }) {
			l.writeAt(at)
			at--
		}
	}
}

// shows reports whether an observed producer state proves that the marker has been written. p is
// the model's state for that producer, or nil.
func (e *End) shows(observed *activeProducer, p *Producer) bool {
	if observed.ProducerID != e.Producer || observed.ProducerEpoch != int32(e.Epoch) ||
		observed.CurrentTxnStartOffset >= 0 {
		return false
	}
	return p == nil || p.Open || int16(p.Epoch) < e.Epoch ||
		!p.Latest.TimeUnknown && observed.LastTimestamp != p.Latest.MaxTimestamp
}

// learnProducer records the timestamp and coordinator epoch that the broker chose for a producer's
// last batch or marker. If another marker of that producer is pending, the values could belong to
// either marker, so they are returned but not recorded.
func (l *Log) learnProducer(p *Producer, seen *activeProducer) *Producer {
	if p.Latest.TimeUnknown && p.Latest == p.Marker && slices.ContainsFunc(l.Ending,
		func(e End) bool { return e.Producer == int64(p.ID) }) {
		either, marker, end := *p, *p.Marker, *p.Marker.End
		marker.MaxTimestamp, end.CoordinatorEpoch = seen.LastTimestamp, seen.CoordinatorEpoch
		marker.End, either.Marker, either.Latest = &end, &marker, &marker
		return &either
	}
	if p.Latest.TimeUnknown {
		l.learnTime(p.Latest, seen.LastTimestamp)
		p = l.producer(p.ID)
	}
	if p.Marker != nil {
		l.learnCoordinator(p.Marker, seen.CoordinatorEpoch)
	}
	return l.producer(p.ID)
}

// noSuchTopic returns the error code and message for a nonexistent topic.
func (k *Kafka) noSuchTopic(name string) (int16, *string) {
	reason := "This server does not host this topic-partition."
	if problem := badName(name); problem != "" {
		return int16(kafka.ErrInvalidTopicException), &problem
	}
	return int16(kafka.ErrUnknownTopicOrPartition), &reason
}

// badName returns the error message for an invalid topic name, or "" for a valid one.
func badName(name string) string {
	const legal = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-"
	switch {
	case name == "":
		return "Topic name is invalid: the empty string is not allowed"
	case name == "." || name == "..":
		return "Topic name is invalid: '" + name + "' is not allowed"
	case len([]rune(name)) > 249:
		return "Topic name is invalid: the length of '" + name +
			"' is longer than the max allowed length 249"
	case strings.ContainsFunc(name, func(r rune) bool { return !strings.ContainsRune(legal, r) }):
		return "Topic name is invalid: '" + name + "' contains one or more characters other than " +
			"ASCII alphanumerics, '.', '_' and '-'"
	}
	return ""
}
