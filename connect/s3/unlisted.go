package s3

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"odradek/connect"
	"odradek/connect/internal/extension"
)

// A sink that may not list topics.dir lists each directory before it writes there. One that may not
// list at all continues only at a marked offset: any later object then starts with the next record,
// so its key is known.

var _ extension.EvidenceKeeper = (*sink)(nil)

// UseWorker implements extension.EvidenceKeeper.
func (s *sink) UseWorker(w extension.WorkerEvidence) { s.worker = w }

// StoredWitness implements extension.EvidenceKeeper. The objects themselves are compared instead.
func (s *sink) StoredWitness(connect.TopicPartition) string { return "" }

// routedTopic is a topic, and the name that the transforms give to some of its records.
type routedTopic struct{ original, routed string }

func isDenied(err error) bool { return responseOf(err).StatusCode == http.StatusForbidden }

// isAtMark reports whether p's next record is the one that followed a marked offset when that was
// committed.
func (s *sink) isAtMark(p connect.TopicPartition) bool {
	v := s.surveys[p]
	if v.mark < 0 || v.listed {
		return false
	}
	return s.worker == nil || s.worker.GapEnd(p) <= v.mark
}

// skipSurvey ends the survey of a partition if its next record, whose object would have stem,
// cannot be archived. Otherwise it explains the error of the listing.
func (s *sink) skipSurvey(ctx context.Context, r *connect.Origin, stem string, denied error) error {
	p := r.TopicPartition
	doubt := s.probeArchive(ctx, r, stem)
	if doubt != nil {
		return fmt.Errorf("%v may be archived already, because %w; allow s3:ListBucket for "+
			"topics.dir (%w)", p, doubt, denied)
	}
	s.store.warnOnce("continuing at the committed offsets without a listing; allow s3:ListBucket "+
		"for topics.dir before a rewind or a restore", "error", denied)
	delete(s.surveys, p)
	return nil
}

// probeArchive returns the reason why the archive may have a partition's next record, or nil.
func (s *sink) probeArchive(ctx context.Context, r *connect.Origin, stem string) error {
	p := r.TopicPartition
	switch v := s.surveys[p]; {
	case v.mark < 0 || v.listed:
		return errors.New("its offset is new, or was changed or restored")
	case r.Offset != v.mark && !s.isAtMark(p):
		return errors.New("records after its offset were deleted or compacted")
	case s.naming.extractor == "Wallclock" && s.naming.period > 0:
		return errors.New("the clock chooses its directories")
	}
	for _, view := range s.views {
		s.keepAlive()
		key, existing, err := s.store.locate(ctx, stem, view.extension, s.topicID(p))
		if err != nil {
			return err
		}
		if existing != nil {
			return fmt.Errorf("%s exists", key)
		}
	}
	return nil
}
