package admin

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Election is a leader election for one partition.
type Election struct {
	Placement
	// Leader is the leader before the election, or -1.
	Leader int32
	// ElectLeaders sets Elected and Err. Both are zero if the election was no longer needed.
	Elected bool
	Err     error
}

// PlanElections returns the selected partitions that need an election: those without a leader for
// an unclean election, and otherwise those not led by their preferred leader. Nil selects all.
func PlanElections(ctx context.Context, client kmsg.Requestor, how kadm.ElectLeadersHow,
	selected Assignment) (all []Election, err error) {
	metadata, err := ReadMetadata(ctx, client)
	if err != nil {
		return nil, err
	}
	for _, topic := range metadata.Topics.Sorted() {
		for _, p := range topic.Partitions.Sorted() {
			needed := p.Leader < 0 || (how == kadm.ElectLiveReplica && IsLeaderless(p)) ||
				how == kadm.ElectPreferredReplica && slices.Index(p.Replicas, p.Leader) != 0
			if needed && (selected == nil || selected.Contains(p.Topic, p.Partition)) {
				all = append(all, Election{Leader: p.Leader,
					Placement: Placement{Topic: p.Topic, Partition: p.Partition, Replicas: p.Replicas}})
			}
		}
	}
	return all, nil
}

// ElectLeaders runs the elections and stores the result in each.
func ElectLeaders(ctx context.Context, adm *kadm.Client, how kadm.ElectLeadersHow,
	elections []Election) error {
	for chunk := range slices.Chunk(elections, partitionChangesMax) {
		set := kadm.TopicsSet{}
		for _, e := range chunk {
			set.Add(e.Topic, e.Partition)
		}
		results, err := adm.ElectLeaders(ctx, how, set)
		if err != nil {
			return wrap("elect leaders", err)
		}
		for i, e := range chunk {
			switch r, ok := results[e.Topic][e.Partition]; {
			case !ok:
				chunk[i].Err = ErrMissingResult
			case !errors.Is(r.Err, kerr.ElectionNotNeeded):
				chunk[i].Elected, chunk[i].Err = r.Err == nil, r.Err
			}
		}
	}
	return nil
}

// Leadership is the leader of a partition and the replicas that can replace it (KIP-966).
type Leadership struct {
	Topic string
	kmsg.DescribeTopicPartitionsResponseTopicPartition
}

// DescribeLeaders returns the selected partitions in order. Nil selects all.
func DescribeLeaders(ctx context.Context, client kmsg.Requestor, selected Assignment) (
	all []Leadership, err error) {
	q := kmsg.NewPtrDescribeTopicPartitionsRequest()
	for _, name := range selected.topics() {
		q.Topics = append(q.Topics, kmsg.DescribeTopicPartitionsRequestTopic{Topic: name})
	}
	for {
		response, err := q.RequestWith(ctx, client)
		if err != nil {
			return nil, wrap("describe partition leaders", err)
		}
		for _, t := range response.Topics {
			name := *cmp.Or(t.Topic, new(""))
			if t.ErrorCode != 0 {
				return nil, ResponseError("describe topic "+name, t.ErrorCode, nil)
			}
			for _, p := range t.Partitions {
				if selected == nil || selected.Contains(name, p.Partition) {
					all = append(all, Leadership{name, p})
				}
			}
		}
		if response.NextCursor == nil {
			return all, nil
		}
		q.Cursor = (*kmsg.DescribeTopicPartitionsRequestCursor)(response.NextCursor)
	}
}
