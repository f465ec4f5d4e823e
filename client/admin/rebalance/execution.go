package rebalance

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/admin"
	"odradek/core/placement"
)

const (
	// metadataLagMax is how long a broker's metadata may take to show the end of a reassignment.
	metadataLagMax = 10 * time.Second
	// OutageMax is how long a move waits for a replica that is down, which allows for a restart.
	OutageMax = 5 * time.Minute
)

// Execution tracks the moves of a plan, of which a limited number is in flight.
type Execution struct {
	Waiting, Running []Move
	Done             int
	// Outdated moves were skipped because the cluster had changed, or were the healer's and ended
	// otherwise. Overruled moves were cancelled or replaced by an operator. Stalled moves remain in
	// flight, but have lacked a replica for OutageMax. No move starts after one of the last two.
	Outdated, Overruled, Stalled []Move
	// Blocked lists the running moves that wait for a replica that is down.
	Blocked []Move
	// Rejection is the latest error by which the cluster made a move outdated.
	Rejection error

	inFlightMax int
	phases      map[admin.PartitionID]phaseStart
	// unreachable has the error of each broker that has not responded to requestDirs.
	unreachable map[int32]error
}

// phase is the observed state of a started move.
type phase int

const (
	copying phase = iota
	blocked
	// vanished means that the reassignment has ended, and the metadata does not show its target.
	vanished
	replaced
	completed
)

type phaseStart struct {
	phase phase
	at    time.Time
}

// NewExecution returns an execution that starts the moves in the order of their reasons.
func NewExecution(moves []Move, inFlightMax int) *Execution {
	e := &Execution{inFlightMax: inFlightMax, phases: map[admin.PartitionID]phaseStart{},
		unreachable: map[int32]error{}}
	for _, m := range moves {
		if m.isStarted() {
			e.Running = append(e.Running, m)
		} else {
			e.Waiting = append(e.Waiting, m)
		}
	}
	reasons := placement.Reasons()
	slices.SortStableFunc(e.Waiting, func(a, b Move) int {
		return slices.Index(reasons, a.Reason) - slices.Index(reasons, b.Reason)
	})
	return e
}

// IsFinished reports whether nothing is left to start or to wait for.
func (e *Execution) IsFinished() bool {
	return len(e.Running) == 0 && (len(e.Waiting) == 0 || e.isHalted())
}

// HasStarted reports whether any move has started, other than those that need a new plan.
func (e *Execution) HasStarted() bool { return e.Done+len(e.Running) > 0 || e.isHalted() }

// AwaitsOnlyHealer reports whether no more moves will start, and the running ones are the healer's.
func (e *Execution) AwaitsOnlyHealer() bool {
	isOwn := func(m Move) bool { return !m.ByHealer }
	mayStart := len(e.Waiting) > 0 && !e.isHalted()
	return !mayStart && len(e.Running) > 0 && !slices.ContainsFunc(e.Running, isOwn)
}

func (e *Execution) isHalted() bool { return len(e.Overruled)+len(e.Stalled) > 0 }

// Advance updates the moves from the current assignments. It returns those that the caller must
// pass to Start.
func (e *Execution) Advance(now Assignments, at time.Time) (next []Move) {
	running := e.Running
	e.Running = nil
	e.Blocked = nil
	for _, m := range running {
		e.observe(m, now, at)
	}
	// The healer's moves take no slot. Otherwise they could keep the plan from starting, and the
	// healer would continue to change the partitions in it.
	free := e.inFlightMax
	for _, m := range e.Running {
		if !m.ByHealer {
			free--
		}
	}
	for len(next) < free && len(e.Waiting) > 0 && !e.isHalted() {
		m := e.Waiting[0]
		e.Waiting = e.Waiting[1:]
		switch {
		case m.isDeleted(now):
			e.Done++
		case m.isOutdated(now):
			e.Outdated = append(e.Outdated, m)
		case slices.Equal(now.target(m.PartitionID), m.To):
			m.ByHealer = true // it has started the same move
			e.Running = append(e.Running, m)
		default:
			next = append(next, m)
		}
	}
	return next
}

func (e *Execution) observe(m Move, now Assignments, at time.Time) {
	current := m.phase(now)
	if e.phases[m.PartitionID].phase != current {
		e.phases[m.PartitionID] = phaseStart{current, at}
	}
	elapsed := at.Sub(e.phases[m.PartitionID].at)
	hasEnded := current == replaced || (current == vanished && elapsed > metadataLagMax)
	switch {
	case current == completed:
		e.Done++
	case hasEnded && (m.ByHealer || m.isDiverted(now)):
		e.Outdated = append(e.Outdated, m)
	case hasEnded:
		e.Overruled = append(e.Overruled, m)
	case current == blocked && elapsed > OutageMax:
		e.Stalled = append(e.Stalled, m)
	case current == blocked:
		e.Blocked = append(e.Blocked, m)
		e.Running = append(e.Running, m)
	default:
		e.Running = append(e.Running, m)
	}
}

func (m Move) phase(now Assignments) phase {
	p := now.partition(m.PartitionID)
	r, inFlight := now.reassigning[m.PartitionID]
	switch {
	case m.isDeleted(now), !inFlight && slices.Equal(p.Replicas, m.To):
		return completed
	case !inFlight:
		return vanished
	case admin.SameBrokers(r.Original(), m.To):
		return completed // and the next reassignment has started
	case !admin.SameBrokers(r.Target(), m.To):
		return replaced
	}
	awaited := admin.Without(r.Adding, p.ISR)
	if len(awaited) == 0 {
		awaited = admin.Without(m.To, p.ISR)
	}
	isOffline := func(id int32) bool {
		return now.isDown(id) || slices.Contains(p.OfflineReplicas, id)
	}
	if p.Leader < 0 || slices.ContainsFunc(awaited, isOffline) {
		return blocked
	}
	return copying
}

// Start submits moves. Unless a move is meant to change the replication factor, the controller is
// asked to reject such a change. That also catches a reassignment that began after Advance.
func (e *Execution) Start(ctx context.Context, c Cluster, moves []Move) error {
	var keeping, resizing []Move
	for _, m := range moves {
		switch err := e.requestDirs(ctx, c, m); {
		case isRejection(err), isUnreachable(err) && ctx.Err() == nil:
			e.Rejection = err
			e.Outdated = append(e.Outdated, m)
		case err != nil:
			return err
		case len(m.To) == len(m.From) && slices.Equal(m.From, m.basis):
			keeping = append(keeping, m)
		default:
			resizing = append(resizing, m)
		}
	}
	if err := e.submit(ctx, c, keeping, false); err != nil {
		return err
	}
	return e.submit(ctx, c, resizing, true)
}

func (e *Execution) submit(ctx context.Context, c Cluster, moves []Move, mayResize bool) error {
	var plan admin.ReassignmentPlan
	for _, m := range moves {
		plan = append(plan, admin.Placement{Topic: m.Topic, Partition: m.Partition, Replicas: m.To})
	}
	accepted, err := plan.StartPlanned(ctx, c.Client, mayResize)
	for _, m := range moves {
		if slices.Contains(accepted, m.PartitionID) {
			e.Running = append(e.Running, m)
		} else {
			e.Outdated = append(e.Outdated, m)
		}
	}
	if isRejection(err) {
		e.Rejection = explainRejection(err)
		return nil
	}
	return err
}

// explainRejection replaces the controller's message about the replication factor, which counts the
// replicas of a competing reassignment.
func explainRejection(err error) error {
	if errors.Is(err, kerr.InvalidReplicationFactor) {
		return errors.New("another command or the controller has reassigned some partitions first")
	}
	return err
}

// isRejection reports whether an error means that a partition, broker or directory has changed
// since the plan was computed.
func isRejection(err error) bool {
	codes := []error{kerr.InvalidReplicationFactor, kerr.InvalidReplicaAssignment,
		kerr.UnknownTopicOrPartition, kerr.LogDirNotFound, kerr.KafkaStorageError}
	return slices.ContainsFunc(codes, func(code error) bool { return errors.Is(err, code) })
}

// isUnreachable reports whether a request has failed without a response.
func isUnreachable(err error) bool {
	_, hasResponded := errors.AsType[*kerr.Error](err)
	return err != nil && !hasResponded
}
