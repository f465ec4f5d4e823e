package replication

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/broker/fetchsession"
	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
)

// fakeLeader implements only the leader's side of fetch sessions.
type fakeLeader struct {
	cache *fetchsession.Cache
	next  uint64
}

// handle applies a request as fetch.openSession does, and returns the session's partitions.
func (l *fakeLeader) handle(q *kmsg.FetchRequest) (*kmsg.FetchResponse, []fetchState) {
	response := kmsg.NewPtrFetchResponse()
	var session *fetchsession.Session
	if q.SessionEpoch == fetchsession.InitialEpoch {
		l.cache.Remove(q.SessionID)
		session = l.cache.Create(0, true, 1, func() uint64 { l.next++; return l.next })
	} else {
		var code kafka.ErrorCode
		session, code = l.cache.Find(0, q.SessionID, q.SessionEpoch, true)
		if response.ErrorCode = int16(code); code != kafka.None {
			return response, nil
		}
	}
	for _, topic := range q.Topics {
		for _, p := range topic.Partitions {
			l.cache.Want(session, keyOf(topic.TopicID, p.Partition), fetchsession.Wanted{
				Offset: kafka.Offset(p.FetchOffset), LogStartOffset: kafka.Offset(p.LogStartOffset),
				CurrentLeaderEpoch: kafka.LeaderEpoch(p.CurrentLeaderEpoch),
				LastFetchedEpoch:   kafka.LeaderEpoch(p.LastFetchedEpoch), BytesMax: p.PartitionMaxBytes})
		}
	}
	for _, topic := range q.ForgottenTopics {
		for _, p := range topic.Partitions {
			l.cache.Forget(session, keyOf(topic.TopicID, p))
		}
	}
	response.SessionID = session.ID()
	var known []fetchState
	for p := session.First(); p != nil; p = p.Next() {
		id := kafka.TopicPartition{Topic: p.Topic, Partition: p.Partition}
		known = append(known, fetchState{id, p.CurrentLeaderEpoch, p.Offset, p.LogStartOffset,
			p.LastFetchedEpoch, p.BytesMax})
	}
	slices.SortFunc(known, func(a, b fetchState) int { return a.partition.Compare(b.partition) })
	return response, known
}

func keyOf(topic [16]byte, partition int32) fetchsession.Key {
	return fetchsession.Key{Topic: topic, Partition: kafka.Partition(partition)}
}

// The leader's session matches the follower's state, despite lost responses and evicted sessions.
//
//soak:random
func TestFetchSessionStaysInSync(t *testing.T) {
	suite.QuickChecks(t, 20)
	rapid.Check(t, func(t *rapid.T) {
		leader, follower := fakeLeader{cache: fetchsession.NewCache(1000)}, newFetchSession()
		plans := map[kafka.TopicPartition]fetchPlan{}
		small := rapid.Int64Range(0, 2)
		for range rapid.IntRange(1, 30).Draw(t, "requests") {
			var requested []fetchState
			for topic := range byte(3) {
				for p := range kafka.Partition(3) {
					id := kafka.TopicPartition{Topic: kafka.TopicID{topic}, Partition: p}
					if small.Draw(t, "changes") == 0 {
						if !plans[id].revisit {
							follower.mark(id)
						}
						plans[id] = fetchPlan{fetch: small.Draw(t, "has") > 0,
							revisit: small.Draw(t, "revisit") == 0, state: fetchState{partition: id,
								leaderEpoch: kafka.LeaderEpoch(small.Draw(t, "epoch") / 2),
								offset:      kafka.Offset(small.Draw(t, "offset"))}}
					}
					if plans[id].fetch {
						requested = append(requested, plans[id].state)
					}
				}
			}
			q := kmsg.NewPtrFetchRequest()
			follower.buildRequest(q, func(id kafka.TopicPartition) fetchPlan { return plans[id] })
			response, known := leader.handle(q)
			if response.ErrorCode == 0 {
				if diff := cmp.Diff(requested, known, cmp.AllowUnexported(fetchState{}),
					cmpopts.EquateEmpty()); diff != "" {
					t.Fatal(diff)
				}
			}
			switch rapid.IntRange(0, 9).Draw(t, "fate") {
			case 0:
				response = nil // the response is lost
			case 1:
				leader.cache.Remove(response.SessionID) // evict the session, so the next request fails
			}
			if follower.handleResponse(response) != (response != nil && response.ErrorCode == 0) {
				t.Fatal("handleResponse returned the wrong result")
			}
		}
	})
}

func TestFetchSessionVisitsOnlyChangedPartitions(t *testing.T) {
	s := newFetchSession()
	for _, step := range []struct {
		name          string
		from, to      kafka.Partition
		fetch         bool
		visits, total int
	}{
		{"full fetch", 0, 5000, true, 5000, 5000},
		{"idle", 0, 0, true, 0, 5000},
		{"change", 7, 10, true, 3, 5000},
		{"add", 5000, 5010, true, 10, 5010},
		{"remove", 100, 120, false, 20, 4990},
		{"idle again", 0, 0, true, 0, 4990},
	} {
		for p := step.from; p < step.to; p++ {
			s.mark(kafka.TopicPartition{Partition: p})
		}
		visits := 0
		s.buildRequest(kmsg.NewPtrFetchRequest(), func(id kafka.TopicPartition) fetchPlan {
			visits++
			return fetchPlan{fetch: step.fetch, state: fetchState{partition: id}}
		})
		s.handleResponse(&kmsg.FetchResponse{SessionID: 1})
		if visits != step.visits || s.entries.Len() != step.total {
			t.Errorf("%s: visited %d of %d partitions, want %d of %d", step.name, visits,
				s.entries.Len(), step.visits, step.total)
		}
	}
}
