package changelog

import (
	"fmt"
	"slices"
	"time"

	"odradek/client/gateway"
)

// ErrRecordsMissing is wrapped by errors about a changelog that has lost committed records.
const ErrRecordsMissing gateway.PermanentError = "records are missing"

// A changelog counts as truncated when its high watermark is below the committed end in this many
// consecutive checks. Together they outlast the election and the lookup of a new leader.
const (
	shortfallChecksMax = 10
	shortfallInterval  = 2 * time.Second
)

// shortfall tracks a high watermark below the committed end, which is either a former leader's
// stale one or proof of lost records. A store is not restored until a fetch shows which.
type shortfall struct {
	suspected bool
	checks    int
	checkedAt time.Time
}

// checkStart fails if a task's store needs records before the log start offset. Only retention and
// DeleteRecords raise that offset: compaction keeps the first segment's base offset.
func (r *Restorer) checkStart(l *changelog, logStartOffset int64) error {
	s := l.store
	if logStartOffset == 0 {
		return nil
	}
	if l.committedEnd > 0 && l.checkpoint.Offset >= l.committedEnd && r.Active(s) {
		// The store has every committed record, so it can skip deleted markers and aborted records.
		l.checkpoint.Offset = max(l.checkpoint.Offset, logStartOffset)
	}
	if !s.Spec.Global && (l.checkpoint.Offset == 0 || l.unusable(logStartOffset) != "") {
		return r.missing(l, fmt.Sprintf("retention or DeleteRecords has removed the offsets below %d",
			logStartOffset))
	}
	if logStartOffset <= l.logStartOffset {
		return nil
	}
	l.logStartOffset = logStartOffset
	if !s.Spec.Global {
		r.Logger.Warn("a changelog has lost records, so only the local state is complete and the task "+
			"cannot move to another instance; "+r.resetHint(), "store", s.Spec.Name,
			"partition", l.TopicPartition.String(), "log_start_offset", logStartOffset)
	}
	return nil
}

// checkEnd fails if the changelog has been found to end before its committed end too often.
func (r *Restorer) checkEnd(l *changelog, highWatermark int64, now time.Time) error {
	f := &l.shortfall
	if highWatermark >= l.committedEnd {
		*f = shortfall{}
		return nil
	}
	if f.suspected = true; !slices.Contains(r.suspects, l) {
		r.suspects = append(r.suspects, l)
	}
	if now.Sub(f.checkedAt) >= shortfallInterval {
		f.checks, f.checkedAt = f.checks+1, now
	}
	if f.checks < shortfallChecksMax {
		return nil
	}
	return r.missing(l, fmt.Sprintf("it ends at offset %d, but the task has committed it up to %d",
		highWatermark, l.committedEnd))
}

// reviewSuspects clears the changelogs that a broker has served at their committed end, and
// unfollows the stores of those whose next check is due.
func (r *Restorer) reviewSuspects() {
	r.suspects = slices.DeleteFunc(r.suspects, func(l *changelog) bool {
		if !l.shortfall.suspected || !l.store.following {
			return true
		}
		if _, served := r.Reader.Lag(l.TopicPartition); served && l.checkpoint.Offset >= l.committedEnd {
			l.shortfall = shortfall{}
		} else if r.Gateway.Now().Sub(l.shortfall.checkedAt) >= shortfallInterval {
			r.Unfollow(l.store)
		}
		return false
	})
}

func (r *Restorer) missing(l *changelog, cause string) error {
	return fmt.Errorf("restore store %q from %s: %w: %s; %s",
		l.store.Spec.Name, l.TopicPartition, ErrRecordsMissing, cause, r.resetHint())
}

func (r *Restorer) resetHint() string {
	return "to reprocess the input, stop all instances and run `odradek streams reset " +
		r.Application + " --execute`"
}
