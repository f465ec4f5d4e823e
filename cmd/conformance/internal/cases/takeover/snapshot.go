package takeover

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"odradek/cmd/conformance/internal/command"
	"odradek/cmd/conformance/internal/suite"
)

// snapshot is what clients can see of a broker's data, by what it is about: contents of topics,
// settings, committed offsets. Our own command line looks, at Apache Kafka as at us.
type snapshot map[string]string

// snapshotGroups are the groups in a picture.
var snapshotGroups = []string{"old", "new"}

// keyedTopic is the topic of which only the last record of each key is looked at: when
// the others go is up to the broker.
const keyedTopic = "keyed"

func takeSnapshot(ctx context.Context, s *suite.Suite, address string) (snapshot, error) {
	p := snapshot{}
	query := func(subject string, args ...string) ([]string, error) {
		out, err := command.Output(ctx, nil, s.Binary, append(args, "--bootstrap", address)...)
		lines := strings.Split(strings.TrimSuffix(string(out), "\n"), "\n")
		slices.Sort(lines)
		if subject != "" {
			p[subject] = strings.Join(lines, "\n")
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
		for _, isolation := range [][]string{nil, {"--committed"}} {
			records, err := query("", append([]string{"consume", topic, "--format",
				`%k %p %o %T %h %s\n`}, isolation...)...)
			if err != nil {
				return nil, err
			}
			if topic == keyedTopic {
				records = newestOfEachKey(records)
			}
			p[fmt.Sprintf("records of %s %s", topic, isolation)] = fmt.Sprintf("%d records, SHA-256 %x",
				len(records), sha256.Sum256([]byte(strings.Join(records, "\n"))))
		}
	}
	_, err = query("groups", append([]string{"groups", "describe"}, snapshotGroups...)...)
	return p, err
}

// newestOfEachKey keeps the record with the highest offset of each key, of lines that begin with
// key, partition and offset.
func newestOfEachKey(records []string) []string {
	newest := map[string]string{}
	offsetOf := func(line string) (offset int64) {
		if fields := strings.Fields(line); len(fields) > 2 {
			offset, _ = strconv.ParseInt(fields[2], 10, 64) // our own command line wrote it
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

// diff names what is not as in another picture.
func (p snapshot) diff(want snapshot) error {
	var differences []string
	for subject, text := range want {
		if p[subject] != text {
			differences = append(differences, fmt.Sprintf("%s: %q, want %q", subject, p[subject], text))
		}
	}
	for subject := range p {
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
