package apprun

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/sim/apprun/bridge"
)

// eventsMax limits the faults, starts and exits that are kept for stories.
const eventsMax = 100_000

// tracker follows the input records through the application's requests.
type tracker struct {
	*pipelineTest
	isApp  func(*bridge.Process) bool
	byName map[topicPartition]*inputPartition
	events []bridge.Event
	// disturbed is set once a fault has taken effect, or a process has exited by itself.
	disturbed bool
	// transactions has the open transaction of each producer.
	transactions map[trackedProducer]*openTransaction
	// otherTopic is a topic other than the outputs to which the application has produced, or "".
	otherTopic string
	// written has the offset after the application's last committed record in each partition.
	written map[topicPartition]int64
	groups  map[string]*group
	usages  map[string]*topicUsage
	// started has the input partitions from which each process has fetched.
	started map[fetcher]bool
}

type fetcher struct {
	process   *bridge.Process
	partition *inputPartition
}

func newTracker(t *pipelineTest) *tracker {
	k := &tracker{
		pipelineTest: t,
		byName:       map[topicPartition]*inputPartition{},
		transactions: map[trackedProducer]*openTransaction{},
		written:      map[topicPartition]int64{},
		groups:       map[string]*group{},
		usages:       map[string]*topicUsage{},
		started:      map[fetcher]bool{},
	}
	for _, p := range t.partitions {
		k.byName[p.topicPartition] = p
	}
	return k
}

func track(t *pipelineTest, isApp func(*bridge.Process) bool) *tracker {
	k := newTracker(t)
	k.isApp = isApp
	t.cluster.Observe(bridge.Observer{Event: k.event, Request: k.request, Truncation: k.truncation})
	return k
}

func (k *tracker) event(e bridge.Event) {
	disturbs := e.Kind == bridge.Fault || e.Kind == bridge.Exit
	k.disturbed = k.disturbed || disturbs
	if (disturbs || e.Kind == bridge.Launch) && len(k.events) < eventsMax {
		k.events = append(k.events, e)
	}
}

func (k *tracker) request(x *bridge.Exchange) {
	if !k.isApp(x.Process) {
		return
	}
	switch r := x.Request.(type) {
	case *kmsg.FetchRequest:
		k.fetchRequest(x, r)
		x.OnResponse(func() { k.fetched(x, r.IsolationLevel == 0) })
	case *kmsg.ShareFetchRequest:
		k.shareFetch(x, r)
		x.OnResponse(func() { k.shareFetched(x) })
	case *kmsg.ShareAcknowledgeRequest:
		k.shareAcknowledge(x, r)
	case *kmsg.ProduceRequest:
		k.produceRequest(x, r)
	case *kmsg.ListOffsetsRequest:
		x.OnResponse(func() { k.listedOffsets(x) })
	case *kmsg.OffsetFetchRequest:
		x.OnResponse(func() { k.fetchedOffsets(x, r) })
	case *kmsg.OffsetCommitRequest:
		k.offsetCommit(x, r)
	case *kmsg.TxnOffsetCommitRequest:
		k.txnOffsetCommit(x, r)
	case *kmsg.EndTxnRequest:
		k.endTxn(x, r)
	}
}

// inputPartition returns a partition of an input topic, or nil for any other.
func (k *tracker) inputPartition(topic string, number int32) *inputPartition {
	return k.byName[topicPartition{topic, number}]
}

func (k *tracker) newStep(x *bridge.Exchange, text string) *storyStep {
	return &storyStep{at: k.cluster.Now(), who: x.Process.Name, text: text}
}

// newRequest returns the step for a request that awaits its response.
func (k *tracker) newRequest(x *bridge.Exchange, text string) *storyStep {
	s := k.newStep(x, text)
	s.outcome = "no response"
	s.broker = x.Broker.Name()
	x.OnResponse(func() { s.took = k.cluster.Now() - s.at })
	return s
}

// resolve records a request's error code, and reports whether the request has succeeded.
func (s *storyStep) resolve(code int16) bool {
	if code != 0 {
		s.outcome = kafka.ErrorCode(code).String()
		return false
	}
	s.outcome = ""
	s.broker = ""
	return true
}

// fetchRequest notes the partitions in which a consumer has chosen its offset. A share group does
// so only when the broker handles its request.
func (k *tracker) fetchRequest(x *bridge.Exchange, r *kmsg.FetchRequest) {
	for _, topic := range r.Topics {
		name := x.TopicName(topic.Topic, topic.TopicID)
		for _, entry := range topic.Partitions {
			p := k.inputPartition(name, entry.Partition)
			if p == nil {
				continue
			}
			p.consumer = x.Process
			p.fetchOffset = entry.FetchOffset
			if f := (fetcher{x.Process, p}); !k.started[f] {
				k.started[f] = true
				k.noteStart(p, entry.FetchOffset)
			}
		}
	}
}

// fetched notes the records of a response. uncommitted is the isolation level of its request.
func (k *tracker) fetched(x *bridge.Exchange, uncommitted bool) {
	s := k.newStep(x, "fetches it")
	aborted := s
	if uncommitted {
		aborted = k.newStep(x, "fetches it with isolation.level=read_uncommitted")
	}
	for _, f := range x.Fetched() {
		p := k.inputPartition(f.Topic, f.Partition)
		if p == nil || (f.ErrorCode != kafka.None && f.ErrorCode != kafka.ErrOffsetOutOfRange) {
			continue
		}
		if p.consumer != x.Process {
			p.consumer = x.Process
			p.fetchOffset = 0
		}
		if f.ErrorCode == kafka.ErrOffsetOutOfRange {
			k.event(bridge.Event{At: s.at, Kind: bridge.Fault, Who: s.who, Text: fmt.Sprintf(
				"gets OFFSET_OUT_OF_RANGE for %v from %s", p, x.Broker.Name())})
		}
		k.eachInput(f.Topic, f.Batches, func(in *input, offset int64) {
			if in.offset < 0 {
				in.offset = offset
			}
			if offset < p.fetchOffset {
				return // the client skips the start of the batch
			}
			if in.fetches == 0 {
				k.progressAt = s.at
			}
			in.fetches++
			in.commitSent = false
			in.steps = slices.DeleteFunc(in.steps, func(step *storyStep) bool { return step.skips })
			in.isolated = in.isolated || !uncommitted
			if in.aborted {
				in.add(aborted)
			} else {
				in.add(s)
			}
		})
	}
}

// eachInput visits the records in a message that stand for an input.
func (k *tracker) eachInput(topic string, batches []byte, visit func(in *input, offset int64)) {
	for b := range bridge.Batches(batches) {
		// The broker rejects a malformed batch, and a story can do without it.
		_ = k.eachRecord(topic, b, func(r Record, in *input) {
			if in != nil {
				visit(in, int64(b.Offset(r)))
			}
		})
	}
}
