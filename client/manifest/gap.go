package manifest

import (
	"errors"
	"slices"

	"odradek/client/gateway"
)

// Gap is an operator's consent to continue at the start of a partition that has lost the records
// from Offset on. It has no end, because retention may delete more before a task gets there. A
// global table is always loaded from offset 0, so the consent to its gap lasts. The consent also
// covers the tombstones from Offset on that have expired before a table has read them.
type Gap struct {
	Topic     ID    `json:"topicId"`
	Partition int32 `json:"partition"`
	Offset    int64 `json:"offset"`
}

// IsCompacted reports whether only compaction removes records from a topic. Such a topic counts as
// having every row, wherever it starts. The result is false without the permission to check.
func IsCompacted(admin gateway.Admin, topic string) (bool, error) {
	configs, err := admin.DescribeConfigs([]string{topic})
	if errors.Is(err, gateway.ErrAuthorization) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	compact := gateway.TopicConfig{Name: "cleanup.policy", Value: "compact"}
	return slices.Contains(configs[0], compact), nil
}
