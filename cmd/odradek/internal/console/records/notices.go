package records

import (
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/base/units"
)

const (
	deletedFormat   = "Offset %d has been deleted. The log start offset is %d."
	unwrittenFormat = "Offset %d has not been written yet. The end offset is %d."
)

var errUnconfirmed = fmt.Errorf("unconfirmed end offset: %w", kerr.OffsetNotAvailable)

// partitionFailures returns one error for each distinct cause.
func partitionFailures(topic *scanTopic) (failures []error) {
	affected := map[string][]string{}
	for _, p := range topic.Partitions {
		err := p.Err
		if err == nil && p.Unconfirmed {
			err = errUnconfirmed
		}
		if err == nil {
			continue
		}
		cause := err.Error()
		if affected[cause] == nil {
			failures = append(failures, err)
		}
		affected[cause] = append(affected[cause], fmt.Sprint(p.ID))
	}
	for i, err := range failures {
		message := ""
		// Replace Kafka's description of this error, which claims that an election is in progress.
		if errors.Is(err, kerr.LeaderNotAvailable) {
			message = "No leader is available."
		} else if errors.Is(err, errUnconfirmed) {
			message = "The newest records may be missing until more replicas are back."
		}
		failures[i] = web.WrapResponse("read "+namePartitions(affected[err.Error()]), err, message)
	}
	return failures
}

func namePartitions(ids []string) string {
	const namedMax = 10
	switch {
	case len(ids) == 1:
		return "partition " + ids[0]
	case len(ids) > namedMax:
		return fmt.Sprintf("%s and %d more", namePartitions(ids[:namedMax]), len(ids)-namedMax)
	}
	return "partitions " + strings.Join(ids, ", ")
}

// addNotes explains why records that the user may expect are not on the page.
func (l *listing) addNotes(r *web.Request, topic *scanTopic, overBudget bool) {
	note := func(format string, arguments ...any) {
		l.Notes = append(l.Notes, fmt.Sprintf(format, arguments...))
	}
	var unstable int64
	for _, p := range topic.Partitions {
		unstable += max(0, p.HighWatermark-p.End)
	}
	if unstable > 0 {
		note("Open transactions hide the last %s. Set the isolation to Uncommitted to include them.",
			units.Plural(unstable, "offset"))
	}
	if overBudget && !l.Searching() {
		note("This page reached its read limit, so it may be short or out of time order. " +
			"The remaining records are on the following pages.")
	}
	p := topic.Partitions[0]
	if l.From != "offset" || len(topic.Partitions) > 1 || p.Err != nil || p.Unconfirmed ||
		l.Searching() || r.Field("before")+r.Field("after") != "" {
		return
	}
	switch {
	case l.offset < p.Start:
		note(deletedFormat, l.offset, p.Start)
	case l.offset >= p.HighWatermark:
		note(unwrittenFormat, l.offset, p.HighWatermark)
	case l.offset < p.End && (len(l.Rows) == 0 || !l.Rows[0].Sought && l.Rows[0].Err == nil):
		note("Offset %d is a transaction marker, or its record was aborted or compacted.", l.offset)
	}
}
