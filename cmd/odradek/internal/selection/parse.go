package selection

import (
	"slices"
	"strconv"
	"strings"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/internal/admin"
	"odradek/internal/units"
)

// selectionPartitionsMax bounds what a range of --topic stands for: more partitions
// than any topic has, and few enough to list when a digit slipped in.
const selectionPartitionsMax = 1_000_000

// ParseTopicFlags reads the values of --topic. A topic that is named twice has the
// partitions of both.
func ParseTopicFlags(texts []string) ([]admin.TopicPartitions, error) {
	var out []admin.TopicPartitions
	for _, text := range texts {
		topic, list, some := strings.Cut(text, ":")
		if topic == "" {
			return nil, clierr.Usagef("--topic: %q names no topic: write orders, or orders:0,2-4", text)
		}
		var partitions []int32
		if some {
			var err error
			if partitions, err = parsePartitions(text, list); err != nil {
				return nil, err
			}
		}
		i := slices.IndexFunc(out, func(t admin.TopicPartitions) bool { return t.Topic == topic })
		switch {
		case i < 0:
			out = append(out, admin.TopicPartitions{Topic: topic, Partitions: partitions})
		case out[i].Partitions == nil || partitions == nil:
			out[i].Partitions = nil
		default:
			both := slices.Sorted(slices.Values(append(out[i].Partitions, partitions...)))
			out[i].Partitions = slices.Compact(both)
		}
	}
	return out, nil
}

// parsePartitions reads 0,2-4.
func parsePartitions(text, list string) ([]int32, error) {
	var out []int32
	for _, part := range strings.Split(list, ",") {
		from, to, isRange := strings.Cut(part, "-")
		if !isRange {
			to = from
		}
		first, err := strconv.ParseUint(from, 10, 31)
		last, errLast := strconv.ParseUint(to, 10, 31)
		if err != nil || errLast != nil || last < first {
			return nil, clierr.Usagef("--topic: %q is no list of partitions: write orders:0,2-4", text)
		}
		if last-first+uint64(len(out)) >= selectionPartitionsMax {
			return nil, clierr.Usagef("--topic: %q is more than %s", text,
				units.Plural(selectionPartitionsMax, "partition"))
		}
		for n := first; n <= last; n++ {
			out = append(out, int32(n))
		}
	}
	slices.Sort(out)
	return slices.Compact(out), nil
}
