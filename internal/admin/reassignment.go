package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/base/wait"
)

// partitionChangesMax is the number of partitions per request. A controller limits the number of
// records that one request may write.
const partitionChangesMax = 1000

// Reassignment is an ongoing reassignment. Its replicas include the added and the removed ones.
type Reassignment struct {
	Placement
	Adding, Removing []int32
}

// Original returns the replicas from before the reassignment, possibly in a different order.
func (r Reassignment) Original() []int32 { return without(r.Replicas, r.Adding) }

// Target returns the replicas that remain after the reassignment.
func (r Reassignment) Target() []int32 { return without(r.Replicas, r.Removing) }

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

// Start submits the plan. It returns the number of accepted partitions, also after an error.
func (plan ReassignmentPlan) Start(ctx context.Context, client *kgo.Client) (int, error) {
	started, err := plan.submit(ctx, client, "reassign")
	if err != nil {
		return started, err
	}
	return started, plan.assignLogDirs(ctx, kadm.NewClient(client))
}

// CancelReassignments restores the original replicas, and returns the number of reassignments that
// it cancelled. It skips those that have completed in the meantime.
func CancelReassignments(ctx context.Context, client *kgo.Client, all []Reassignment) (int, error) {
	var plan ReassignmentPlan
	for _, r := range all {
		// A null replica list cancels the partition's reassignment.
		plan = append(plan, Placement{Topic: r.Topic, Partition: r.Partition})
	}
	return plan.submit(ctx, client, "cancel the reassignment of")
}

func (plan ReassignmentPlan) submit(ctx context.Context, client *kgo.Client, verb string) (
	accepted int, err error) {
	var failed []error
	for chunk := range slices.Chunk(plan, partitionChangesMax) {
		var request kadm.AlterPartitionAssignmentsReq
		for _, p := range chunk {
			request.Assign(p.Topic, p.Partition, p.Replicas)
		}
		results, err := kadm.NewClient(client).AlterPartitionAssignments(ctx, request)
		if err != nil {
			return accepted, wrap(verb+" partitions", err)
		}
		for _, r := range results.Sorted() {
			if r.Err == nil {
				accepted++
			} else if !errors.Is(r.Err, kerr.NoReassignmentInProgress) {
				op := fmt.Sprintf("%s %s-%d", verb, r.Topic, r.Partition)
				failed = append(failed, &Error{op, r.Err, r.ErrMessage})
			}
		}
	}
	return accepted, errors.Join(failed...)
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
		for (errors.Is(err, kerr.ReplicaNotAvailable) || errors.Is(err, kerr.NotLeaderForPartition)) &&
			wait.Sleep(ctx, pollInterval) {
			err = alterLogDirs(ctx, adm, id, request)
		}
		if err != nil {
			return err
		}
	}
	return nil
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
