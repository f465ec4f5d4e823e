package task

import (
	"slices"
	"strings"

	"odradek/client/gateway"
	"odradek/connect/internal/exact"
)

// fitTruncates replaces the nulls of a truncate event with empty bytes if its topic is compacted.
// Such a topic rejects a null key, and would expire a null value but keep the truncated rows. Other
// topics get the nulls, which every deserializer accepts.
func (r *routes) fitTruncates(records []sourceRecord) error {
	isTruncate := func(h gateway.Header) bool { return h.Key == exact.Truncate }
	compacts := func(c gateway.TopicConfig) bool {
		return c.Name == "cleanup.policy" && strings.Contains(c.Value, "compact")
	}
	for i := range records {
		record := &records[i]
		if record.Key != nil || !slices.ContainsFunc(record.Headers, isTruncate) {
			continue
		}
		configs, err := r.gateway.DescribeConfigs([]string{record.to.Topic})
		if concernsTopic(err) {
			continue // most topics are not compacted, so the permission DescribeConfigs is optional
		} else if err != nil {
			return err
		}
		if slices.ContainsFunc(configs[0], compacts) {
			record.Key = []byte{}
			record.Value = append([]byte{}, record.Value...)
		}
	}
	return nil
}
