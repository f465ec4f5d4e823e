package apprun

import (
	"context"
	"fmt"
	"time"

	"odradek/sim/apprun/bridge"
)

const (
	// scanInterval is the time between two checks for progress after the faults.
	scanInterval = 250 * time.Millisecond
	// reportInterval is the time between two progress messages.
	reportInterval = 5 * time.Second
)

// Drain feeds the last records, and waits until the application has finished or makes no more
// progress. The faults must have ended.
func (t *pipelineTest) Drain(ctx context.Context) error {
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
			timeout, awaited := t.idleLimit(out)
			if t.checkFed() != nil {
				timeout = max(t.plan.Timeout, DefaultTimeout)
				awaited = "the input topics to accept the last records"
			}
			if t.waited >= timeout {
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
	if !t.plan.comparesTopics() {
		return t.userLimit()
	}
	if missing := t.expected - out.distinct; missing > 0 {
		return t.missingLimit(out), fmt.Sprintf("the output of %d of %d records", missing, t.expected)
	}
	backlogs := t.backlogs()
	wrong := t.wrongBacklog(backlogs)
	switch {
	case wrong != nil:
		return t.plan.Timeout, "commits: " + wrong.String()
	case backlogs != nil:
		return t.plan.Settle, "commits: " + backlogs[0].String()
	case t.plan.Expect == ExactlyOnce:
		return t.plan.Settle, "" // duplicates can still come
	}
	return 0, ""
}

// userLimit is idleLimit for an application whose effects the simulator cannot see.
func (t *pipelineTest) userLimit() (time.Duration, string) {
	if in := t.unfetched(); in != nil {
		return t.plan.Timeout, fmt.Sprintf("the application to fetch the end of %v", in.partition)
	}
	if backlogs := t.backlogs(); backlogs != nil {
		return t.plan.Timeout, "commits: " + backlogs[0].String()
	}
	if lag := t.lag(); lag != "" {
		return t.plan.Timeout, lag
	}
	return t.plan.Settle, "the settle time" // effects can follow the commit, as with an outbox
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
		last := p.inputs[len(p.inputs)-1]
		skipped := last.committed || last.offset < p.lastCommit.offset
		if last.fetches == 0 && !skipped {
			return last
		}
	}
	return nil
}
