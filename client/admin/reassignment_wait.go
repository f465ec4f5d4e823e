package admin

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/units"
	"odradek/core/protocol/dirstate"
	"odradek/netio/wait"
)

// ReassignmentProgress is the remaining work of the reassignments.
type ReassignmentProgress struct {
	// Moving partitions are being copied to another broker or log directory.
	Moving []Placement
	// Bytes estimates the data that remains to be copied.
	Bytes units.ByteSize
	// Misplaced partitions are not moving and do not match the plan.
	Misplaced []Placement
	// Err is a failure that will be retried.
	Err error
}

// ReassignmentWait waits for reassignments to complete.
type ReassignmentWait struct {
	// Plan, if set, selects the partitions and their expected placement.
	Plan ReassignmentPlan
	// RequestTimeout limits each check. It is also how long Run waits, once nothing is moving, for the
	// brokers' metadata to match Plan.
	RequestTimeout time.Duration
	// Report receives the result of each check that finds remaining work.
	Report func(ReassignmentProgress)
}

// Run returns when no selected partition is moving, or when ctx is done.
func (w ReassignmentWait) Run(ctx context.Context, client *kgo.Client) error {
	for idleSince := time.Now(); ; {
		p := w.check(ctx, client)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(p.Err, kerr.ClusterAuthorizationFailed):
			return p.Err
		case p.Err != nil || len(p.Moving) > 0:
			idleSince = time.Now()
		case len(p.Misplaced) == 0:
			return nil
		case time.Since(idleSince) > w.RequestTimeout:
			return fmt.Errorf("the plan was cancelled, replaced or never started for %s",
				Abbreviate(p.Misplaced))
		}
		if w.Report(p); !wait.Sleep(ctx, pollInterval) {
			return ctx.Err()
		}
	}
}

func (w ReassignmentWait) check(ctx context.Context, client *kgo.Client) (p ReassignmentProgress) {
	ctx, cancel := context.WithTimeout(ctx, w.RequestTimeout)
	defer cancel()
	ongoing, err := ListReassignments(ctx, client)
	if err != nil {
		return ReassignmentProgress{Err: err}
	}
	plan, moving, metadata := w.Plan, map[string]Reassignment{}, &kadm.Metadata{}
	for _, r := range ongoing {
		if moving[r.String()] = r; w.Plan == nil {
			plan = append(plan, r.Placement)
		}
	}
	if w.Plan != nil {
		if metadata, p.Err = ReadMetadata(ctx, client); p.Err != nil {
			return p
		}
	}
	logs := plan.describeLogs(ctx, client)
	for _, target := range plan {
		r, isMoving := moving[target.String()]
		now := metadata.Topics[target.Topic].Partitions[target.Partition]
		switch replicas := logs[target.String()]; {
		case isMoving || replicas.hasFuture():
			p.Moving, p.Bytes = append(p.Moving, target), p.Bytes+replicas.remaining(r.Adding)
		case !slices.Equal(now.Replicas, target.Replicas) || !replicas.inLogDirs(target):
			p.Misplaced = append(p.Misplaced, target)
		}
	}
	return p
}

// replicaLogs are the logs of one partition on all brokers.
type replicaLogs []replicaLog

type replicaLog struct {
	kadm.DescribedLogDirPartition
	tiers *dirstate.Tiers
}

// toCopy returns how much a new replica fetches, if the largest existing one has a size.
func (logs replicaLogs) toCopy(largest int64) int64 {
	for _, log := range logs {
		if log.tiers != nil {
			return log.tiers.Copied
		}
	}
	return largest
}

// describeLogs returns the logs by partition name, omitting brokers that do not respond.
func (plan ReassignmentPlan) describeLogs(ctx context.Context,
	client *kgo.Client) map[string]replicaLogs {
	set, brokers, logs := kadm.TopicsSet{}, map[int32]bool{}, map[string]replicaLogs{}
	for _, p := range plan {
		set.Add(p.Topic, p.Partition)
		for _, id := range p.Replicas {
			brokers[id] = true
		}
	}
	var mu sync.Mutex
	var all sync.WaitGroup
	for id := range brokers {
		all.Go(func() {
			var dirs LogDirs
			response, err := client.Broker(int(id)).RetriableRequest(ctx, logDirsRequest(set))
			if err != nil || dirs.add(id, response.(*kmsg.DescribeLogDirsResponse)) != nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			dirs.DescribedAllLogDirs[id].EachPartition(func(log kadm.DescribedLogDirPartition) {
				name := partitionKey{log.Topic, log.Partition}.String()
				logs[name] = append(logs[name], replicaLog{log, dirs.Tiers(log)})
			})
		})
	}
	all.Wait()
	return logs
}

func (logs replicaLogs) hasFuture() bool {
	return slices.ContainsFunc(logs, func(l replicaLog) bool { return l.IsFuture })
}

func (logs replicaLogs) remaining(adding []int32) units.ByteSize {
	largest := int64(0)
	for _, log := range logs {
		largest = max(largest, log.Size)
	}
	fetched := logs.toCopy(largest)
	bytes := fetched * int64(len(adding))
	for _, log := range logs {
		if log.IsFuture { // a move between directories copies the whole local log
			bytes += largest - log.Size
		} else if slices.Contains(adding, log.Broker) {
			bytes -= min(log.Size, fetched)
		}
	}
	return units.ByteSize(bytes)
}

func (logs replicaLogs) inLogDirs(target Placement) bool {
	for i, dir := range target.LogDirs {
		if dir != anyLogDir && !slices.ContainsFunc(logs, func(l replicaLog) bool {
			return l.Broker == target.Replicas[i] && path.Clean(l.Dir) == path.Clean(dir)
		}) {
			return false
		}
	}
	return true
}
