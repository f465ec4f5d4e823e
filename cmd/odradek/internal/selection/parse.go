package selection

import (
	"errors"
	"slices"
	"strings"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
)

// partitionsMax limits the expansion of a --topic range. It exceeds any real partition count but
// keeps a typo from exhausting memory.
const partitionsMax = 1_000_000

// ParseTopicFlags parses the values of --topic, merging those that name the same topic.
func ParseTopicFlags(texts []string) ([]admin.TopicPartitions, error) {
	var out []admin.TopicPartitions
	for _, text := range texts {
		topic, list, hasList := strings.Cut(text, ":")
		if topic == "" {
			return nil, cli.Usagef("--topic: %q has no topic name; examples: orders, orders:0,2-4", text)
		}
		var partitions []int32
		if hasList {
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

// parsePartitions parses a list such as 0,2-4.
func parsePartitions(text, list string) ([]int32, error) {
	partitions, err := admin.ParsePartitions(list, partitionsMax)
	if errors.Is(err, admin.ErrTooManyPartitions) {
		return nil, cli.Usagef("--topic: %q selects more than %s", text,
			units.Plural(partitionsMax, "partition"))
	}
	if err != nil {
		return nil, cli.Usagef("--topic: invalid partition list in %q; example: orders:0,2-4", text)
	}
	return partitions, nil
}
