package lab

import (
	"context"
	"fmt"
	"slices"
	"time"

	"odradek/internal/lab/bridge"
)

const (
	// scanInterval is the time between two checks for progress after the faults.
	scanInterval = 250 * time.Millisecond
	// reportInterval is the time between two progress messages.
	reportInterval = 5 * time.Second
	// quietTime lets an application finish a record whose offset an automatic commit has passed.
	quietTime = time.Second
)

// Drain feeds the last records, and waits until the application has finished or makes no more
// progress. The faults must have ended.
func (t *pipelineTest) Drain(ctx context.Context) error {
	return t.await(ctx, t.idleLimit)
}

// await follows the output until there has been no progress for as long as limit returns, together
// with what it is waiting for.
func (t *pipelineTest) await(ctx context.Context,
	limit func(out *scan) (time.Duration, string)) error {
	return t.cluster.Call(ctx, "wait for the application", func(cl bridge.Client) error {
		t.healed = true
		t.progressAt = t.cluster.Now()
		out := t.newScan(t.plan.Outputs)
		reportedAt := t.cluster.Now()
		for t.feedErr == nil {
			before := out.distinct
			if err := out.catchUp(cl); err != nil {
				return err
			}
			now := t.cluster.Now()
			if out.distinct > before {
				t.progressAt = now
			}
			t.waited = now - t.progressAt
			patience, awaited := limit(out)
			if t.checkFed() != nil {
				patience = max(t.plan.Timeout, DefaultTimeout)
			}
			if t.waited >= patience {
				return t.checkFed()
			}
			if awaited != "" && now-reportedAt >= reportInterval {
				reportedAt = now
				t.cluster.Emit(bridge.Event{Kind: bridge.Notice, Who: bridge.Tester,
					Text: "waiting for " + awaited})
			}
			cl.Task.Sleep(scanInterval)
		}
		return t.feedErr
	})
}

// idleLimit returns how long to wait for progress, and for what.
func (t *pipelineTest) idleLimit(out *scan) (time.Duration, string) {
	compares := t.plan.comparesTopics()
	if missing := t.expected - out.distinct; compares && missing > 0 {
		return t.missingLimit(out), fmt.Sprintf("the output of %d of %d records", missing, t.expected)
	}
	if in := t.unfetched(); in != nil && !compares {
		return t.plan.Timeout, fmt.Sprintf("the application to fetch the end of %v", in.partition)
	}
	if in := t.uncommitted(); in != nil {
		return t.plan.Timeout, fmt.Sprintf("the application to commit the end of %v", in.partition)
	}
	lag := t.tracker.lag()
	switch {
	case compares && t.plan.Expect == ExactlyOnce:
		return t.plan.Settle, "" // duplicates can still come
	case compares:
		return 0, ""
	case lag != "":
		return t.plan.Timeout, lag
	case slices.ContainsFunc(t.inputs, func(in *input) bool { return !in.committed && !in.aborted }):
		return t.plan.Settle, "the settle time, because no commit shows that the application is done"
	}
	return quietTime, ""
}

// missingLimit returns how long to wait for missing output. Settle suffices only if the application
// has committed past all missing records, has shown by later output that it skips some, and
// produces to no other topic.
func (t *pipelineTest) missingLimit(out *scan) time.Duration {
	if t.tracker.otherTopic != "" {
		return t.plan.Timeout // the records may be waiting for a later stage
	}
	skips := out.distinct == 0 && out.unmatched > 0
	for in, overtaken := range t.missing(out) {
		if !in.committed || out.copies[in.index].open > 0 {
			return t.plan.Timeout
		}
		skips = skips || overtaken
	}
	if skips {
		return t.plan.Settle
	}
	return t.plan.Timeout
}

// unfetched returns the last record of a partition if the application has not reached it, or nil.
func (t *pipelineTest) unfetched() *input {
	for _, p := range t.partitions {
		if len(p.inputs) == 0 {
			continue
		}
		if last := p.inputs[len(p.inputs)-1]; last.fetches == 0 && !last.committed {
			return last
		}
	}
	return nil
}

// uncommitted returns the first record of a partition that the application has yet to commit, or
// nil. A queue does not deliver a record again if only the response to its acknowledgement is lost.
func (t *pipelineTest) uncommitted() *input {
	for _, p := range t.partitions {
		if t.plan.IgnoreCommits || !t.tracker.usesCommits(p.topic) {
			continue
		}
		for _, in := range p.inputs[p.committed:] {
			acknowledged := in.deliveries > 0 && in.commitSent
			if !in.committed && !in.aborted && !acknowledged {
				return in
			}
		}
	}
	return nil
}
