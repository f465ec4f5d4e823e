package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/protocol/healing"
	"odradek/netio/wait"
)

// partitionChangesMax is the number of partitions per request. A controller limits the number of
// records that one request may write.
const partitionChangesMax = 1000

// reassignTimeoutMillis is the controller's time for one such request, as with kadm's requests.
const reassignTimeoutMillis = 15_000

// Reassignment is an ongoing reassignment. Its replicas include the added and the removed ones.
type Reassignment struct {
	Placement
	Adding, Removing []int32
}

// Original returns the replicas from before the reassignment, possibly in a different order.
func (r Reassignment) Original() []int32 { return Without(r.Replicas, r.Adding) }

// Target returns the replicas that remain after the reassignment.
func (r Reassignment) Target() []int32 { return Without(r.Replicas, r.Removing) }

// PlanOf returns the current placements of ongoing reassignments.
func PlanOf(ongoing []Reassignment) (plan ReassignmentPlan) {
	for _, r := range ongoing {
		plan = append(plan, r.Placement)
	}
	return plan
}

// ListReassignments returns all ongoing reassignments, sorted by topic and partition.
func ListReassignments(ctx context.Context, client kmsg.Requestor) (all []Reassignment, err error) {
	const op = "list reassignments"
	response, err := kmsg.NewPtrListPartitionReassignmentsRequest().RequestWith(ctx, client)
	if err != nil {
		return nil, wrap(op, err)
	}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			all = append(all, Reassignment{
				Placement{Topic: t.Topic, Partition: p.Partition, Replicas: p.Replicas},
				append([]int32{}, p.AddingReplicas...), append([]int32{}, p.RemovingReplicas...)})
		}
	}
	slices.SortFunc(all, func(a, b Reassignment) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return all, ResponseError(op, response.ErrorCode, response.ErrorMessage)
}

// ReassignmentsDuring returns the reassignments from both before and after a read of metadata,
// which lists the old and the new replicas of a moving partition. With a single listing, one that
// starts or ends in between would look like a higher replication factor.
func ReassignmentsDuring(ctx context.Context, client kmsg.Requestor, read func() error) (
	map[PartitionID]Reassignment, error) {
	before, err := ListReassignments(ctx, client)
	if err != nil {
		return nil, err
	}
	if err := read(); err != nil {
		return nil, err
	}
	after, err := ListReassignments(ctx, client)
	if err != nil {
		return nil, err
	}
	all := map[PartitionID]Reassignment{}
	for _, r := range slices.Concat(before, after) {
		all[PartitionID{r.Topic, r.Partition}] = r
	}
	return all, nil
}

// Start submits the plan. It returns the number of accepted partitions, also after an error.
func (plan ReassignmentPlan) Start(ctx context.Context, client *kgo.Client) (int, error) {
	started, err := plan.submit(ctx, client, "reassign")
	if err != nil {
		return len(started), err
	}
	return len(started), plan.assignLogDirs(ctx, kadm.NewClient(client))
}

// StartPlanned submits replicas that the planner has chosen, which pins no partition. Unless
// mayResize is set, a controller that supports KIP-860 rejects another replication factor.
func (plan ReassignmentPlan) StartPlanned(ctx context.Context, client *kgo.Client,
	mayResize bool) (accepted []PartitionID, err error) {
	return plan.submit(ctx, client, "reassign", func(q *kmsg.AlterPartitionAssignmentsRequest) {
		healing.MarkPlanned(q)
		q.AllowReplicationFactorChange = mayResize
	})
}

// CancelReassignments restores the original replicas, and returns the number of reassignments that
// it cancelled. It skips those that have completed in the meantime.
func CancelReassignments(ctx context.Context, client *kgo.Client, all []Reassignment) (int, error) {
	var plan ReassignmentPlan
	for _, r := range all {
		// A null replica list cancels the partition's reassignment.
		plan = append(plan, Placement{Topic: r.Topic, Partition: r.Partition})
	}
	cancelled, err := plan.submit(ctx, client, "cancel the reassignment of")
	return len(cancelled), err
}

func (plan ReassignmentPlan) submit(ctx context.Context, client *kgo.Client, verb string,
	options ...func(*kmsg.AlterPartitionAssignmentsRequest)) (accepted []PartitionID, err error) {
	var failed []error
	for chunk := range slices.Chunk(plan, partitionChangesMax) {
		q := chunk.request()
		for _, option := range options {
			option(q)
		}
		response, err := q.RequestWith(ctx, client)
		if err != nil {
			return accepted, wrap(verb+" partitions", err)
		}
		if response.ErrorCode != 0 {
			return accepted, ResponseError(verb+" partitions", response.ErrorCode, response.ErrorMessage)
		}
		for _, t := range response.Topics {
			for _, p := range t.Partitions {
				if p.ErrorCode == 0 {
					accepted = append(accepted, PartitionID{t.Topic, p.Partition})
				} else if p.ErrorCode != kerr.NoReassignmentInProgress.Code {
					op := fmt.Sprintf("%s %s-%d", verb, t.Topic, p.Partition)
					failed = append(failed, ResponseError(op, p.ErrorCode, p.ErrorMessage))
				}
			}
		}
	}
	return accepted, errors.Join(failed...)
}

func (plan ReassignmentPlan) request() *kmsg.AlterPartitionAssignmentsRequest {
	q := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	q.TimeoutMillis = reassignTimeoutMillis
	byTopic := map[string][]kmsg.AlterPartitionAssignmentsRequestTopicPartition{}
	for _, p := range plan {
		byTopic[p.Topic] = append(byTopic[p.Topic], kmsg.AlterPartitionAssignmentsRequestTopicPartition{
			Partition: p.Partition, Replicas: p.Replicas})
	}
	for _, topic := range slices.Sorted(maps.Keys(byTopic)) {
		q.Topics = append(q.Topics,
			kmsg.AlterPartitionAssignmentsRequestTopic{Topic: topic, Partitions: byTopic[topic]})
	}
	return q
}

// logDirRequests groups the plan's log directories by broker.
func (plan ReassignmentPlan) logDirRequests() map[int32]kadm.AlterReplicaLogDirsReq {
	requests := map[int32]kadm.AlterReplicaLogDirsReq{}
	for _, p := range plan {
		for i, dir := range p.LogDirs {
			if dir != anyLogDir {
				request := requests[p.Replicas[i]]
				request.Add(dir, kadm.TopicsSet{p.Topic: {p.Partition: {}}})
				requests[p.Replicas[i]] = request
			}
		}
	}
	return requests
}

// assignLogDirs requests the plan's log directories. It retries until each broker has created its
// new replicas.
func (plan ReassignmentPlan) assignLogDirs(ctx context.Context, adm *kadm.Client) error {
	for id, request := range plan.logDirRequests() {
		err := alterLogDirs(ctx, adm, id, request)
		for lacksReplica(err) && wait.Sleep(ctx, pollInterval) {
			err = alterLogDirs(ctx, adm, id, request)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// PreferLogDir names the directory in which a broker is to create a replica that it does not have
// yet. The broker remembers that until it restarts.
func PreferLogDir(ctx context.Context, client *kgo.Client, id PartitionID, broker int32,
	path string) error {
	request := kadm.AlterReplicaLogDirsReq{path: {id.Topic: {id.Partition: {}}}}
	if err := alterLogDirs(ctx, kadm.NewClient(client), broker, request); !lacksReplica(err) {
		return err
	}
	return nil
}

func lacksReplica(err error) bool {
	return errors.Is(err, kerr.ReplicaNotAvailable) || errors.Is(err, kerr.NotLeaderForPartition)
}

func alterLogDirs(ctx context.Context, adm *kadm.Client, broker int32,
	request kadm.AlterReplicaLogDirsReq) error {
	results, err := adm.AlterBrokerReplicaLogDirs(ctx, broker, request)
	for _, r := range results.Sorted() {
		if r.Err != nil {
			return wrap(fmt.Sprintf("move %s-%d to %s on broker %d", r.Topic, r.Partition, r.Dir, broker),
				r.Err)
		}
	}
	return wrap(fmt.Sprintf("move replicas between the log directories of broker %d", broker), err)
}
