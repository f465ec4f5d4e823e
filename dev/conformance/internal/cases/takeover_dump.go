package cases

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"odradek/dev/conformance/internal/suite"
	"odradek/dev/conformance/internal/tools"
)

// dump describes the data that clients can see, keyed by subject: topic contents, configs and
// committed offsets. The odradek CLI collects it from either broker.
type dump map[string]string

// dumpGroups lists the groups that a dump covers.
var dumpGroups = []string{"old", "new"}

// keyedTopic is compacted. A dump covers only the latest record of each key, because the broker
// decides when to remove older records.
const keyedTopic = "keyed"

func takeDump(ctx context.Context, s *suite.Suite, address string) (dump, error) {
	d := dump{}
	query := func(subject string, args ...string) ([]string, error) {
		out, err := tools.Output(ctx, nil, s.Binary, append(args, "--bootstrap", address)...)
		lines := strings.Split(strings.TrimSuffix(string(out), "\n"), "\n")
		slices.Sort(lines)
		if subject != "" {
			d[subject] = strings.Join(lines, "\n")
		}
		return lines, err
	}
	topics, err := query("topics", "topics", "list")
	if err != nil {
		return nil, err
	}
	for _, line := range topics {
		topic, _, _ := strings.Cut(line, "\t")
		if _, err := query("settings of "+topic, "configs", "describe", "topic", topic); err != nil {
			return nil, err
		}
		if _, err := query("offsets of "+topic, "offsets", topic); err != nil {
			return nil, err
		}
		for _, isolation := range [][]string{{"--committed=false"}, {"--committed"}} {
			records, err := query("", append([]string{"consume", topic, "--format",
				`%k %p %o %T %h %s\n`}, isolation...)...)
			if err != nil {
				return nil, err
			}
			if topic == keyedTopic {
				records = newestOfEachKey(records)
			}
			d[fmt.Sprintf("records of %s %s", topic, isolation)] = fmt.Sprintf("%d records, SHA-256 %x",
				len(records), sha256.Sum256([]byte(strings.Join(records, "\n"))))
		}
	}
	_, err = query("groups", append([]string{"groups", "describe"}, dumpGroups...)...)
	return d, err
}

// newestOfEachKey returns the line with the highest offset for each key. Each line starts with the
// key, partition and offset.
func newestOfEachKey(records []string) []string {
	newest := map[string]string{}
	offsetOf := func(line string) (offset int64) {
		if fields := strings.Fields(line); len(fields) > 2 {
			// cannot fail: the CLI prints the offset as a number
			offset, _ = strconv.ParseInt(fields[2], 10, 64)
		}
		return offset
	}
	for _, line := range records {
		key, _, _ := strings.Cut(line, " ")
		if offsetOf(line) >= offsetOf(newest[key]) {
			newest[key] = line
		}
	}
	return slices.Sorted(maps.Values(newest))
}

// diff returns an error that lists the differences from want, or nil.
func (d dump) diff(want dump) error {
	var differences []string
	for subject, text := range want {
		if d[subject] != text {
			differences = append(differences, fmt.Sprintf("%s: %q, want %q", subject, d[subject], text))
		}
	}
	for subject := range d {
		if _, ok := want[subject]; !ok {
			differences = append(differences, subject+" are new")
		}
	}
	slices.Sort(differences)
	if len(differences) > 0 {
		return fmt.Errorf("%d differences: %s", len(differences),
			strings.Join(differences[:min(3, len(differences))], "; "))
	}
	return nil
}
