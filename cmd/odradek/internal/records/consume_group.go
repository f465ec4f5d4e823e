package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/client/rawfetch"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/selection"
	"odradek/core/base/units"
)

const (
	// joinNoticeDelay is the time after which a slow join is reported. It exceeds the duration of a
	// normal rebalance.
	joinNoticeDelay = 5 * time.Second
	// leaveNoticeDelay is how long leaving the group may take before the user is shown how to force an
	// exit.
	leaveNoticeDelay = time.Second
	// firstJoinTimeouts is how many times --timeout the first join may fail for. With the default
	// timeout, this outlasts the election of a new coordinator.
	firstJoinTimeouts = 3
)

// groupReader holds the state of a consume command in a consumer group.
type groupReader struct {
	*reader
	*membership
	// resolved is true once the start offsets of all assigned partitions are known.
	resolved bool
	// emptySince is when the assignment became empty.
	emptySince time.Time
	// joined is set after joining the group, waitReported after reporting a slow join.
	joined       bool
	waitReported bool
	// firstJoin is when the first join began. It is zero once the coordinator has sent an assignment.
	firstJoin time.Time
}

// runInGroup reads as a member of a group.
func (o *consume) runInGroup(command *cobra.Command, from selection.Position, sink *sink) error {
	ctx := command.Context()
	if err := o.checkGroup(from); err != nil {
		return err
	}
	// Ignore SIGPIPE, so that a closed stdout causes a write error and the process can still leave the
	// group.
	signal.Ignore(syscall.SIGPIPE)
	// Check the topic with a client outside the group first: joining and then failing would cause a
	// needless rebalance.
	plain, err := o.NewClient(ctx)
	if err != nil {
		return err
	}
	defer plain.Close()
	adm := kadm.NewClient(plain)
	if err := o.checkTopic(ctx, adm); err != nil {
		if ctx.Err() != nil {
			return cli.ErrInterrupted
		}
		return err
	}
	ctx, monitor := connection.NewMonitor(ctx)
	defer monitor.Stop()
	member := &membership{topic: o.topic, owned: map[int32]*partitionRange{},
		resolveRanges: func(ctx context.Context,
			committed map[int32]kgo.Offset) ([]*partitionRange, error) {
			return o.resolveRanges(ctx, plain, from, committed)
		}}
	options := append(o.options(), kgo.WithHooks(monitor), kgo.ConsumeTopics(o.topic),
		kgo.ConsumerGroup(o.group), kgo.ConsumeStartOffset(kgo.NewOffset().AtStart()))
	options = append(append(options, member.options()...), o.protocolOptions()...)
	r := &groupReader{
		reader:     &reader{consume: o, sink: sink, outage: monitor, follow: o.follows()},
		membership: member, emptySince: time.Now(), firstJoin: time.Now(),
	}
	r.delivery = newDelivery(sink, func(offsets map[*partitionRange]kgo.EpochOffset) {
		r.client.MarkCommitOffsets(member.stillOwned(offsets))
	})
	member.drain = func() { r.delivery.drain(ctx, revokeDrainTimeout) }
	if r.client, err = o.NewClient(ctx, options...); err != nil {
		return err
	}
	r.pause = func(partition int32) {
		r.client.PauseFetchPartitions(map[string][]int32{o.topic: {partition}})
	}
	err = r.run(ctx)
	err = monitor.AuthErrorOr(cmp.Or(err, r.delivery.finish(ctx)))
	err = cmp.Or(o.explainQueue(ctx, plain, err), r.incompleteError())
	interrupted := errors.Is(err, cli.ErrInterrupted)
	if leaveErr := r.leave(); leaveErr != nil && (interrupted || errors.Is(err, syscall.EPIPE)) {
		return leaveErr
	} else if leaveErr != nil {
		return errors.Join(err, leaveErr)
	}
	if o.showsSummary(interrupted) {
		fmt.Fprintln(o.Console.Err, r.summary(err))
	}
	if interrupted && r.follow {
		return nil // an interrupt is the normal way to stop following
	}
	return err
}

// explainQueue replaces the error of a failed join with a clearer one if the group is a share group
// (a queue).
func (o *consume) explainQueue(ctx context.Context, client *kgo.Client, err error) error {
	mismatch := errors.Is(err, kerr.InconsistentGroupProtocol) || errors.Is(err, kerr.GroupIDNotFound)
	if !mismatch || admin.GroupType(ctx, client, o.group) != "share" {
		return err
	}
	return &cli.Error{Cause: err, Message: o.group + " is a queue, not a consumer group",
		Hint: fmt.Sprintf("take its jobs with `odradek queues work %s -- COMMAND`, or choose another "+
			"--group", o.group)}
}

// checkGroup rejects flags that are invalid with --group.
func (o *consume) checkGroup(from selection.Position) error {
	switch {
	case o.protocol != protocolClassic && o.protocol != protocolConsumer:
		return cli.Usagef("--protocol must be classic or consumer, not %q", o.protocol)
	case len(o.partitions) > 0:
		return cli.Usagef("--partition and --group are mutually exclusive: the group assigns " +
			"partitions")
	case from.Kind == selection.Offset:
		return cli.Usagef("--offset cannot be an absolute offset with --group; change the committed "+
			"offset with `odradek groups reset-offsets %s --topic %s --to %d`",
			o.group, o.topic, from.Value)
	}
	return nil
}

// checkTopic verifies that the topic exists and the brokers support the group protocol.
func (o *consume) checkTopic(ctx context.Context, adm *kadm.Client) error {
	if _, _, err := selection.Topics(ctx, adm, o.topic); err != nil {
		return err
	}
	if o.protocol == protocolClassic {
		return nil
	}
	versions, err := adm.ApiVersions(ctx)
	if err != nil {
		return clierr.Wrap("request API versions", err)
	}
	for _, broker := range versions {
		// The client generates its own member ID, which requires ConsumerGroupHeartbeat version 1.
		if limit, ok := broker.KeyMaxVersion(int16(kmsg.ConsumerGroupHeartbeat)); !ok || limit < 1 {
			return &cli.Error{Message: fmt.Sprintf("broker %d does not support the consumer protocol "+
				"(KIP-848)",
				broker.NodeID), Hint: "omit --protocol to use the classic protocol"}
		}
	}
	return nil
}

// protocolOptions selects the assignors. A classic member offers the default assignors of common
// clients, so that it can join their groups.
func (o *consume) protocolOptions() []kgo.Opt {
	if o.protocol == protocolConsumer {
		return []kgo.Opt{kgo.ServerSideBalancer(), kgo.Balancers(kgo.StickyBalancer())}
	}
	return []kgo.Opt{kgo.Balancers(kgo.CooperativeStickyBalancer(), kgo.RangeBalancer(),
		kgo.RoundRobinBalancer())}
}

// resolveRanges returns the ranges of newly assigned partitions. Each starts at its committed
// offset, or at --offset if it has none.
func (o *consume) resolveRanges(
	ctx context.Context, client *kgo.Client, from selection.Position, committed map[int32]kgo.Offset,
) ([]*partitionRange, error) {
	ranges, err := o.ranges(ctx, client, from, slices.Sorted(maps.Keys(committed)))
	for _, p := range ranges {
		if at := committed[p.partition].EpochOffset(); at.Offset >= 0 {
			p.next, p.marked, p.epoch = at.Offset, at.Offset, at.Epoch
			p.notBefore = time.Time{}
		}
	}
	return ranges, err
}

// run reads all assigned partitions to their end offsets, or until cancelled when following.
func (r *groupReader) run(ctx context.Context) error {
	line := cli.NewProgress(r.Console)
	if r.Console.OutTerminal {
		line.Disable() // the printed records already show progress
	}
	defer line.Clear()
	for !r.limitReached() {
		done, err := r.pollGroup(ctx)
		if err != nil || done {
			return err
		}
		r.outage.Report(r.Console, line)
		if notice := r.commitNotice(); notice != "" {
			line.Clear()
			fmt.Fprintf(r.Console.Err, "odradek: %s\n", notice)
		}
		line.Show(func() string {
			return fmt.Sprintf("%s, %s from %s", units.Plural(r.records, "record"), units.ByteSize(r.bytes),
				units.Plural(int64(len(r.ranges)), "partition"))
		})
	}
	return nil
}

// pollGroup waits until the output can take records, polls once and prints them. Rebalances are
// blocked from the poll until it returns.
func (r *groupReader) pollGroup(ctx context.Context) (done bool, err error) {
	limit, err := r.delivery.reserve(ctx)
	if err != nil || limit == 0 {
		return false, err
	}
	wait, cancel := context.WithTimeout(ctx, idleWait)
	defer cancel()
	if r.recordsMax >= 0 {
		limit = int(min(int64(limit), r.recordsMax-r.records))
	}
	fetches := r.client.PollRecords(wait, limit)
	defer r.client.AllowRebalance()
	r.checkJoined()
	r.applyAssignment(ctx)
	var failed error
	idle := true
	fetches.EachPartition(func(p kgo.FetchTopicPartition) {
		if bad, ok := rawfetch.AsBatchError(p.Err); ok {
			failed = errors.Join(failed, r.stopAtBatch(ctx, p.FetchPartition, bad))
			return
		}
		if p.Err != nil {
			failed = errors.Join(failed, r.groupFetchError(p))
			return
		}
		idle = idle && len(p.Records) == 0
		r.emit(ctx, p.Partition, p.Records)
	})
	failed = cmp.Or(r.unprinted, failed)
	if idle && failed == nil && ctx.Err() == nil && !r.follow {
		failed = r.skipGaps(ctx)
	}
	if err := r.flush(); err != nil {
		return false, err
	}
	switch {
	case ctx.Err() != nil:
		return false, cli.ErrInterrupted
	case failed != nil:
		return false, failed
	}
	return r.atEnd()
}

// applyAssignment adds newly assigned partitions and drops revoked ones.
func (r *groupReader) applyAssignment(ctx context.Context) {
	before := r.byID
	r.byID, r.resolved = r.assigned()
	r.ranges, r.open = nil, 0
	startOffsets := map[int32]kgo.EpochOffset{}
	for partition, p := range r.byID {
		if before[partition] != p {
			r.warnIncomplete(p)
			if p.done = !r.follow && p.next >= p.end; p.done {
				r.pause(partition)
			} else {
				r.client.ResumeFetchPartitions(map[string][]int32{r.topic: {partition}})
			}
			if p.marked < 0 && p.next >= 0 && p.notBefore.IsZero() {
				startOffsets[partition] = kgo.EpochOffset{Epoch: p.epoch, Offset: p.next}
				p.marked = p.next
			}
		}
		if !p.done {
			r.open++
		}
		r.ranges = append(r.ranges, p)
	}
	// Behind a slow program, the previous poll may be long past, so a revocation counts from now.
	if len(r.byID) > 0 || len(before) > 0 {
		r.emptySince = time.Now()
	}
	// Commit the start offsets even if no records arrive. Otherwise the partition's next owner would
	// resolve --offset again and could skip records. MarkCommitOffsets would not work here, because
	// kgo treats the start offsets as already committed.
	if len(startOffsets) > 0 {
		r.client.CommitOffsetsSync(ctx, map[string]map[int32]kgo.EpochOffset{r.topic: startOffsets},
			r.onCommit)
	}
}

// flush delivers the printed records, and adds checkpoints for partitions that advanced without
// output, such as past a transaction marker.
func (r *groupReader) flush() error {
	for _, p := range r.byID {
		if p.next != p.marked && p.notBefore.IsZero() {
			r.delivery.add(p, r.records)
		}
	}
	return r.delivery.flush()
}

// atEnd reports whether there is nothing left to read for this member.
func (r *groupReader) atEnd() (bool, error) {
	switch {
	case r.protocol == protocolConsumer && !r.joined && r.firstJoinExpired():
		// This protocol does not wait for other members, and the client hides its failed attempts.
		return false, r.joinError(context.DeadlineExceeded)
	case r.follow || !r.resolved || r.open > 0 || !r.joined:
		return false, nil
	case len(r.byID) > 0:
		return true, nil
	}
	// No partitions are assigned. Stop waiting after Timeout: other members may own them all.
	if time.Since(r.emptySince) < r.Timeout {
		return false, nil
	}
	if !r.active.Load() {
		return false, r.joinError(context.DeadlineExceeded)
	}
	fmt.Fprintf(r.Console.Err, "group %s assigned no partitions of %s to this consumer: other "+
		"members own them, possibly a crashed member whose session has not expired\n", r.group, r.topic)
	return true, nil
}

// firstJoinExpired reports whether to give up on a coordinator that has never sent an assignment.
func (r *groupReader) firstJoinExpired() bool {
	return !r.follow && !r.firstJoin.IsZero() && time.Since(r.firstJoin)/firstJoinTimeouts > r.Timeout
}

func (r *groupReader) joinError(cause error) error {
	return &cli.Error{Cause: cause,
		Message: fmt.Sprintf("join group %s: the coordinator sent no assignment in time", r.group),
		Hint:    "check `odradek cluster health` and the brokers' logs, or wait longer with --timeout"}
}

// checkJoined sets r.joined once the join has completed, and prints a notice if it is slow. A join
// can be slow because a classic group waits for all members to rejoin.
func (r *groupReader) checkJoined() {
	if r.active.Load() {
		r.firstJoin = time.Time{}
	}
	if r.joined {
		return
	}
	_, generation := r.client.GroupMetadata()
	r.joined = generation > 0 // classic generations and KIP-848 member epochs both start at 1
	switch waited := time.Since(r.emptySince); {
	case r.joined:
		r.emptySince = time.Now()
	case waited > joinNoticeDelay && !r.waitReported:
		r.waitReported = true
		notice := "waiting for group %s to rebalance: all other members must rejoin or time out\n"
		if r.protocol == protocolConsumer {
			notice = "waiting for the coordinator of group %s\n"
		}
		fmt.Fprintf(r.Console.Err, notice, r.group)
	}
}

// groupFetchError returns a fetch error if it is fatal.
func (r *groupReader) groupFetchError(p kgo.FetchTopicPartition) error {
	var session *kgo.ErrGroupSession
	switch {
	case errors.As(p.Err, &session):
		return r.sessionError(session.Err)
	case errors.Is(p.Err, kerr.OffsetOutOfRange):
		operation := fmt.Sprintf("%s:%d", r.topic, p.Partition)
		return &cli.Error{Cause: p.Err,
			Message: fmt.Sprintf("the committed offset of %s partition %d is out of range: records were "+
				"deleted before group %s read them", r.topic, p.Partition, r.group),
			Hint: fmt.Sprintf("skip to the remaining records with `odradek groups reset-offsets %s "+
				"--topic %s --to earliest --execute`", r.group, operation)}
	}
	return r.fetchError(p, nil)
}

// sessionError returns the error of a join or heartbeat if it is fatal. Otherwise it only reports
// the error, because the client rejoins automatically.
func (r *groupReader) sessionError(err error) error {
	notice := "odradek: removed from group %s: %s; rejoining\n"
	switch {
	case !canRejoin(err):
		return clierr.Wrap("join group "+r.group, err)
	case isUnavailable(err) && r.firstJoinExpired():
		return r.joinError(err)
	case !r.firstJoin.IsZero():
		notice, r.waitReported = "odradek: join group %s: %s; retrying\n", true
	}
	fmt.Fprintf(r.Console.Err, notice, r.group, clierr.Message(err))
	r.joined, r.emptySince = false, time.Now()
	return nil
}

// isUnavailable reports whether the coordinator was unreachable or not ready.
func isUnavailable(err error) bool {
	code, ok := errors.AsType[*kerr.Error](err)
	return !ok || code.Retriable
}

// canRejoin reports whether a member can rejoin after this error.
func canRejoin(err error) bool {
	for _, transient := range []*kerr.Error{kerr.UnknownMemberID, kerr.IllegalGeneration,
		kerr.FencedMemberEpoch, kerr.StaleMemberEpoch, kerr.RebalanceInProgress} {
		if errors.Is(err, transient) {
			return true
		}
	}
	return isUnavailable(err)
}

// leave commits the marked offsets and leaves the group, which triggers an immediate rebalance. It
// returns an error if the commit failed.
func (r *groupReader) leave() error {
	ctx, cancel := context.WithTimeout(context.Background(), r.Timeout)
	defer cancel()
	if r.Console.ErrTerminal {
		timer := time.AfterFunc(leaveNoticeDelay, func() {
			fmt.Fprintf(r.Console.Err, "leaving group %s; press Ctrl-C again to exit immediately\n", r.group)
		})
		defer timer.Stop()
	}
	r.commit(ctx, r.client)
	r.client.AllowRebalance()
	err := r.client.LeaveGroupContext(ctx)
	if err == nil {
		r.client.Close()
	} else {
		// The leave request failed. Skip Close, which would also wait for its response. The connections
		// close when the process exits.
		fmt.Fprintf(r.Console.Err, "leave group %s: %s; the member is removed when its session expires\n",
			r.group, clierr.Message(err))
	}
	if err := r.failure(); err != nil {
		return &cli.Error{Cause: err,
			Message: fmt.Sprintf("commit offsets of group %s: %s", r.group, clierr.Message(err)),
			Hint:    "the group will consume the last printed records again"}
	}
	return nil
}

// summary returns the line printed at exit.
func (r *groupReader) summary(err error) string {
	text := fmt.Sprintf("%s (%s) read from %s in group %s", units.Plural(r.records, "record"),
		units.ByteSize(r.bytes), r.topic, r.group)
	if unread := r.records - r.delivery.records.Load(); unread > 0 {
		text += fmt.Sprintf("; the group will repeat the last %d, which no program had read", unread)
	}
	if errors.Is(err, cli.ErrInterrupted) && !r.follow {
		return "interrupted: " + text
	}
	return text
}
