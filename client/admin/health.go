package admin

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/units"
	"odradek/core/protocol/ancestry"
	"odradek/core/protocol/dirstate"
	"odradek/core/protocol/healing"
)

// Health is the state of a cluster's brokers, partitions and controller quorum.
type Health struct {
	Brokers map[int32]*BrokerHealth
	// Partitions is the total number of partitions.
	Partitions int
	// Offline partitions have no working leader, UnderReplicated ones have a replica outside the ISR,
	// and SingleISR ones have one in-sync replica. Names have the form TOPIC-PARTITION.
	Offline, UnderReplicated, SingleISR []string
	// Quorum is set by Probe.
	Quorum QuorumProbe
	// Healing is set by ProbeHealing, if the cluster has a healer.
	Healing *healing.Status
	// Metadata is the source of the counts.
	Metadata *kadm.Metadata

	// restoring is set during a restore of the whole cluster.
	restoring bool
	// additions is set by Discount.
	additions Additions
}

// BrokerHealth is the state of one broker.
type BrokerHealth struct {
	// Endpoint is nil if the broker is known only from replica lists.
	Endpoint *kadm.BrokerDetail
	// Unfenced is set if the Metadata response lists the broker.
	Unfenced bool
	// Replicas counts the replicas on the broker. The other fields count subsets of them: leader
	// replicas (Leaders), replicas outside the ISR (OutOfSync), replicas of leaderless partitions
	// (Offline), and replicas that are the only member of their ISR (SingleISR).
	Replicas, Leaders, OutOfSync, Offline, SingleISR int
	// IsEmpty is set by ProbeHealing if the broker has no replicas, not even of topics that the
	// caller may not describe.
	IsEmpty bool

	// Probe sets the remaining fields. DiskFull is nil if unknown.
	Unreachable error
	DiskFull    *bool
	Quorum      QuorumProbe
	// FailedDirs are the paths of the offline log directories.
	FailedDirs []string
	// Dirs is empty if the caller may not describe the cluster.
	Dirs []LogDir
	// Logs holds the partitions that the broker serves as leader, as of Sampled. See SampleLogs.
	Logs    map[PartitionID]LogExtent
	Sampled time.Time

	// failed and pending are the partitions that the broker should lead but does not serve. The cause
	// is a storage error for failed, and any other error for pending.
	failed, pending []partitionKey
	// impaired lists the broker's full or stalled directories, and conditions its other faults. Both
	// come from its DescribeLogDirs response, and so are available even if the broker is fenced.
	impaired   dirstate.Report
	conditions dirstate.Conditions
}

// Up reports whether the broker is unfenced and has not failed a probe.
func (b *BrokerHealth) Up() bool { return b.Unfenced && b.Unreachable == nil }

// ReadHealth returns the health of the cluster according to the metadata of one broker, including
// fenced brokers. The metadata can be stale; Probe verifies it.
func ReadHealth(ctx context.Context, broker kmsg.Requestor) (*Health, error) {
	metadata, err := ReadMetadata(ctx, broker)
	if err != nil {
		return nil, err
	}
	h := HealthOf(metadata)
	h.restoring = isRestoring(ctx, broker)
	for _, registered := range RegisteredBrokers(ctx, broker) {
		b := h.broker(registered.NodeID)
		b.Endpoint = cmp.Or(b.Endpoint, &registered)
	}
	return h, nil
}

// isRestoring is false after an error, which the probes then report.
func isRestoring(ctx context.Context, broker kmsg.Requestor) bool {
	q := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}}
	ancestry.Request(q)
	response, err := q.RequestWith(ctx, broker)
	if err != nil {
		return false
	}
	report, err := ancestry.Read(response, nil)
	return err == nil && report.Unfinished
}

// HealthOf summarizes metadata without sending a request.
func HealthOf(metadata *kadm.Metadata) *Health {
	h := &Health{Brokers: map[int32]*BrokerHealth{}, Metadata: metadata}
	for _, b := range metadata.Brokers {
		h.Brokers[b.NodeID] = &BrokerHealth{Endpoint: &b, Unfenced: true}
	}
	h.countPartitions()
	return h
}

// countPartitions derives the partition counts from the metadata and the probes.
func (h *Health) countPartitions() {
	h.Partitions, h.Offline, h.UnderReplicated, h.SingleISR = 0, nil, nil, nil
	failed := map[partitionKey]bool{}
	for _, b := range h.Brokers {
		b.Replicas, b.Leaders, b.OutOfSync, b.Offline, b.SingleISR = 0, 0, 0, 0, 0
		for _, key := range b.failed {
			failed[key] = true
		}
	}
	for _, topic := range h.Metadata.Topics.Sorted() {
		for _, p := range topic.Partitions.Sorted() {
			key := partitionKey{p.Topic, p.Partition}
			if failed[key] {
				p.Leader = -1
			}
			h.add(key.String(), &p)
		}
	}
}

// BrokerIDs returns the keys of Brokers in ascending order.
func (h *Health) BrokerIDs() []int32 { return slices.Sorted(maps.Keys(h.Brokers)) }

// Problem is one reason why a cluster is unhealthy.
type Problem struct {
	Summary string
	// Cause is the error of a failed probe, or nil.
	Cause error
	Kind  ProblemKind
	// Node is the affected broker or voter, for the kinds that concern one node.
	Node int32
	// Remedy is set if the advice depends on more than Kind. Backquotes mark commands.
	Remedy string
}

// ProblemKind classifies the results of Problems, so that a front end can suggest a remedy.
type ProblemKind int

// The kinds of problem.
const (
	OtherProblem ProblemKind = iota
	QuorumLost
	BrokerDown
	BrokerUnreachable
	DiskFailed
	DiskFull
	StorageError
	BrokerIsolated
	VoterStale
	PartitionsOffline
	DiskStalled
	OutOfInodes
	OutOfDescriptors
	HistoryConflict
	RecoveringMetadata
	CorruptReplicas
	StrayLogs
	RemoteStorageFailing
	LossWindowExceeded
	RestoreUnfinished
	ClientStateFull
	ClockDisagrees
	ClockUnconfirmed
	ClockBehindProducers
	RackExposed
	HealingObstacle
	BrokerEmpty
	TooFewVoters
)

func problemf(format string, args ...any) Problem {
	return Problem{Summary: fmt.Sprintf(format, args...)}
}

// Problems returns the reasons why the cluster is unhealthy. A healthy cluster has none.
func (h *Health) Problems() (all []Problem) {
	add := func(kind ProblemKind, node int32, format string, args ...any) {
		all = append(all, Problem{Summary: fmt.Sprintf(format, args...), Kind: kind, Node: node})
	}
	if h.Quorum.Lost {
		add(QuorumLost, -1, "the quorum has no leader, so the partition counts may be stale")
	}
	for _, id := range h.BrokerIDs() {
		switch b := h.Brokers[id]; {
		case !b.Unfenced:
			add(BrokerDown, id, "broker %d is down or fenced", id)
			all[len(all)-1].Remedy = b.removalRemedy(id)
		case b.Unreachable != nil:
			add(BrokerUnreachable, id, "broker %d is unreachable", id)
			all[len(all)-1].Cause = b.Unreachable
		case len(b.FailedDirs) > 0:
			add(DiskFailed, id, "broker %d has a failed log directory: %s", id,
				strings.Join(b.FailedDirs, ", "))
		case len(b.impaired) > 0: // reportedProblems, below, reports these directories
		case b.hasFullDisk():
			all = append(all, fullDisk(id, ""))
		case len(b.failed) > 0:
			add(StorageError, id, "broker %d has a storage error for %s", id, Abbreviate(b.failed))
		case b.Quorum.Lost && !h.Quorum.Lost:
			add(BrokerIsolated, id, "broker %d cannot reach the quorum leader", id)
		}
		all = append(all, h.Brokers[id].reportedProblems(id)...)
	}
	if h.Quorum.State != nil {
		for _, id := range StaleVoters(h.Quorum.State) {
			add(VoterStale, id, "voter %d is not fetching from the quorum leader", id)
			all[len(all)-1].Remedy = h.staleVoterRemedy(id)
		}
		all = append(all, h.controllerClocks()...)
	}
	if n := len(h.Offline); n > 0 {
		add(PartitionsOffline, -1, "%s without a leader", units.Plural(int64(n), "partition"))
		all[len(all)-1].Remedy = h.lostLogsRemedy()
	}
	return all
}

func (b *BrokerHealth) hasFullDisk() bool { return b.DiskFull != nil && *b.DiskFull }

func (h *Health) broker(id int32) *BrokerHealth {
	if h.Brokers[id] == nil {
		h.Brokers[id] = &BrokerHealth{}
	}
	return h.Brokers[id]
}

func (h *Health) add(name string, p *kadm.PartitionDetail) {
	h.Partitions++
	for _, id := range p.Replicas {
		b := h.broker(id)
		b.Replicas++
		switch {
		case p.Leader < 0:
			b.Offline++
		case !slices.Contains(p.ISR, id):
			if !slices.Contains(h.additions.Of(*p), id) {
				b.OutOfSync++
			}
		case len(p.ISR) == 1:
			b.SingleISR++
		}
	}
	switch {
	case p.Leader < 0:
		h.Offline = append(h.Offline, name)
		return
	case h.additions.IsUnderReplicated(*p):
		h.UnderReplicated = append(h.UnderReplicated, name)
	}
	h.broker(p.Leader).Leaders++
	if len(p.ISR) == 1 {
		h.SingleISR = append(h.SingleISR, name)
	}
}
