package model

import (
	"time"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// fetch handles Fetch:
//  1. An invalid isolation level fails with UNKNOWN_SERVER_ERROR.
//  2. The session is looked up, updated or created; see fetchsession.go.
//  3. Each partition is read or fails; see fetchpartition.go.
//  4. The first batch of a response is complete regardless of the size limits. All further batches
//     must fit within those limits.
//  5. A fetch waits for min_bytes or until max_wait expires. It does not wait if a partition fails
//     or no requested partition exists.
//
// The broker chooses the amount of data and the order of partitions.
func (k *Kafka) fetch(x *Exchange, q *kmsg.FetchRequest) kmsg.Response {
	response := kmsg.NewPtrFetchResponse()
	seen, _ := x.Seen.(*kmsg.FetchResponse)
	if q.IsolationLevel < 0 || q.IsolationLevel > 1 {
		response.ErrorCode = int16(kafka.ErrUnknownServerError)
		if q.Version < 13 {
			failPartitions(response, q)
		}
		if k.Broker.Apache {
			response.SessionID = q.SessionID
		}
		sortLikeObserved(response, x.Seen)
		return response
	}
	if seen == nil {
		return response
	}
	session, members, code := k.openSession(q, seen)
	if code == kafka.ErrFetchSessionIDNotFound && k.SessionsLost {
		return seen // a request whose response was lost may have created the session
	}
	if code != kafka.None {
		response.ErrorCode = int16(code)
		return response
	}
	f := fetching{k: k, x: x, q: q, seen: seen, response: response, session: session}
	if session != nil {
		response.SessionID = session.ID
	}
	f.read(members)
	k.recordViolation(f.checkLimits())
	k.recordViolation(f.checkWait())
	return response
}

// failPartitions copies the top-level error to every requested partition.
func failPartitions(response *kmsg.FetchResponse, q *kmsg.FetchRequest) {
	var members []*Member
	for _, m := range requestedPartitions(q) {
		members = upsertPartition(members, m)
	}
	for _, m := range members {
		addFetched(response, m, failedFetch(m, kafka.ErrorCode(response.ErrorCode)))
	}
}

// addFetched appends a partition's result. Consecutive partitions of a topic share one topic entry.
func addFetched(response *kmsg.FetchResponse, m *Member, p fetched) {
	last := len(response.Topics) - 1
	if last < 0 || response.Topics[last].Topic != m.Topic || response.Topics[last].TopicID != m.ID {
		one := kmsg.NewFetchResponseTopic()
		one.Topic, one.TopicID = m.Topic, m.ID
		response.Topics = append(response.Topics, one)
		last++
	}
	response.Topics[last].Partitions = append(response.Topics[last].Partitions, p)
}

// fetching is the state of one Fetch request.
type fetching struct {
	k        *Kafka
	x        *Exchange
	q        *kmsg.FetchRequest
	seen     *kmsg.FetchResponse
	response *kmsg.FetchResponse
	session  *Session
	// known counts the existing partitions, failed those with an error, and unfinished those with more
	// records than were returned.
	known, failed, unfinished int
	// maybeMore is set if some partition may have more records than were returned. Unlike unfinished,
	// it also counts records that compaction may have removed.
	maybeMore bool
	// For each partition, records holds the returned bytes, batches the batch count, and most the byte
	// limit.
	records, batches, most []int
}

// read builds the partition results in the observed order. An incremental fetch omits unchanged
// partitions.
func (f *fetching) read(members []*Member) {
	incremental := f.session != nil && f.q.SessionEpoch > 0
	done := make([]bool, len(members))
	for i := range f.seen.Topics {
		topic := &f.seen.Topics[i]
		for j := range topic.Partitions {
			for n, m := range members {
				if done[n] || m.Topic != topic.Topic || m.ID != topic.TopicID ||
					m.Partition != topic.Partitions[j].Partition {
					continue
				}
				done[n] = true
				p := f.partition(m, &topic.Partitions[j])
				if m.updateSent(&p) || !incremental {
					addFetched(f.response, m, p)
				}
				break
			}
		}
	}
	for n, m := range members {
		if done[n] {
			continue
		}
		quiet := m.unchanged()
		p := f.partition(m, &quiet)
		if m.updateSent(&p) || !incremental {
			addFetched(f.response, m, p)
		}
	}
}

// checkLimits describes the size rule that the response violates, or returns "".
func (f *fetching) checkLimits() string {
	total, batches, over := 0, 0, 0
	for i, bytes := range f.records {
		total += bytes
		batches += f.batches[i]
		if bytes > max(0, f.most[i]) {
			over++
			if f.batches[i] > 1 {
				return "more than one batch came of a partition whose limit is smaller"
			}
		}
	}
	switch {
	case over > 1:
		return "more than one partition is above its limit"
	case total > int(f.q.MaxBytes) && batches > 1:
		return "there is more than one batch, and all are larger than max_bytes"
	case total == 0 && f.unfinished > 0 && f.failed == 0:
		return "there are records, and none came: the first batch comes whatever the limits are"
	}
	return ""
}

// timerSlack is how early a broker's timer may fire, given its millisecond resolution.
const timerSlack = 2 * time.Millisecond

// checkWait describes the violation if the response came too early, or returns "".
func (f *fetching) checkWait() string {
	total := 0
	for _, bytes := range f.records {
		total += bytes
	}
	waited := f.x.Returned.Since(f.x.Called)
	if f.known == 0 || f.failed > 0 || f.maybeMore ||
		total >= int(min(f.q.MinBytes, f.q.MaxBytes)) ||
		waited+timerSlack >= time.Duration(f.q.MaxWaitMillis)*time.Millisecond {
		return ""
	}
	return "the answer has less than min_bytes, and max_wait is not over"
}
