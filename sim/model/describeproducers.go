package model

import (
	"reflect"
	"slices"
	"strings"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// describeProducers tells which producers a partition remembers, with which batch or end marker
// each of them was last seen, and where its open transaction begins. A partition that is named
// twice is described twice.
func (k *Kafka) describeProducers(x *Exchange, q *kmsg.DescribeProducersRequest) kmsg.Response {
	answer := kmsg.NewPtrDescribeProducersResponse()
	for _, asked := range q.Topics {
		one := kmsg.NewDescribeProducersResponseTopic()
		one.Topic = asked.Topic
		for _, number := range asked.Partitions {
			p := kmsg.NewDescribeProducersResponseTopicPartition()
			p.Partition = number
			seen, _ := told[describedProducers](x.Seen, asked.Topic, kafka.TopicID{}, number)
			t := k.topic(asked.Topic)
			switch at := t.partition(number); {
			case at != nil:
				p.ActiveProducers = k.active(&at.Log, seen.ActiveProducers, k.Peak)
			case t != nil:
				p.ErrorCode = int16(kafka.ErrUnknownTopicOrPartition)
			default:
				p.ErrorCode, p.ErrorMessage = k.noSuchTopic(asked.Topic)
			}
			one.Partitions = append(one.Partitions, p)
		}
		answer.Topics = append(answer.Topics, one)
	}
	asSeen(answer, x.Seen)
	return answer
}

type describedProducers = kmsg.DescribeProducersResponseTopicPartition
type activeProducer = kmsg.DescribeProducersResponseTopicPartitionActiveProducer

// active lists the producers of a log, in the order of the answer that came: Kafka's is that of a
// hash table. One that is missing may have been forgotten.
func (k *Kafka) active(l *Log, seen []activeProducer, now kafka.Timestamp) []activeProducer {
	l.learnEnds(seen)
	for _, p := range l.Producers {
		missing := true
		for _, one := range seen {
			missing = missing && one.ProducerID != int64(p.ID)
		}
		if missing {
			k.forgetExpired(l, p.ID, now)
		}
	}
	var all []activeProducer
	for _, p := range l.Producers {
		if p.Forgotten {
			continue
		}
		told := slices.IndexFunc(seen, func(s activeProducer) bool { return s.ProducerID == int64(p.ID) })
		if told >= 0 {
			p = l.learnProducer(p, &seen[told])
		}
		one := kmsg.NewDescribeProducersResponseTopicPartitionActiveProducer()
		one.ProducerID, one.ProducerEpoch = int64(p.ID), int32(p.Epoch)
		one.LastSequence, one.LastTimestamp = -1, p.Latest.MaxTimestamp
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

// learnEnds takes in that producers are at the epochs of end markers that were to come, or have no
// transaction any more.
func (l *Log) learnEnds(seen []activeProducer) {
	for at := 0; at < len(l.Ending); at++ {
		end := l.Ending[at]
		p := l.producer(kafka.ProducerID(end.Producer))
		if slices.ContainsFunc(seen, func(one activeProducer) bool { return end.shows(&one, p) }) {
			l.writeAt(at)
			at--
		}
	}
}

// shows reports whether what is told of a producer shows that it has an end marker. p is the
// producer as it is known, nil for none.
func (e *End) shows(told *activeProducer, p *Producer) bool {
	if told.ProducerID != e.Producer || told.ProducerEpoch != int32(e.Epoch) ||
		told.CurrentTxnStartOffset >= 0 {
		return false
	}
	return p == nil || p.Open || int16(p.Epoch) < e.Epoch ||
		!p.Latest.TimeUnknown && told.LastTimestamp != p.Latest.MaxTimestamp
}

// learnProducer takes in what the broker has chosen: a time, and a coordinator's epoch. As long as
// another end marker is to come, nobody knows of which of the two they are.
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

// noSuchTopic says what is wrong with the name of a topic that is not there.
func (k *Kafka) noSuchTopic(name string) (int16, *string) {
	reason := "This server does not host this topic-partition."
	if problem := badName(name); problem != "" {
		return int16(kafka.ErrInvalidTopicException), &problem
	}
	return int16(kafka.ErrUnknownTopicOrPartition), &reason
}

// badName says why no topic can have a name, "" if one can.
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
