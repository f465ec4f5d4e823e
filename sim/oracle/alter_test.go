package oracle_test

import (
	"slices"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/sim/model/frames"
	"odradek/sim/oracle"
)

// ambiguousFields lists the fields that have more than one correct value, each with the reason.
var ambiguousFields = map[string]string{
	"CreateTopics.Topics.TopicID":                     drawn,
	"Metadata.Topics.TopicID":                         drawn,
	"DescribeCluster.Brokers.Host":                    firstObserved,
	"DescribeCluster.Brokers.Port":                    firstObserved,
	"DescribeCluster.ClusterID":                       firstObserved,
	"FindCoordinator.Host":                            firstObserved,
	"FindCoordinator.Port":                            firstObserved,
	"Metadata.Brokers.Host":                           firstObserved,
	"Metadata.Brokers.Port":                           firstObserved,
	"DescribeLogDirs.Dirs.Dir":                        firstObserved,
	"DescribeLogDirs.Dirs.Topics.Partitions.Size":     "it depends on when segments are dropped",
	"DescribeLogDirs.Dirs.TotalBytes":                 "a client does not know the disk",
	"DescribeLogDirs.Dirs.UsableBytes":                "a client does not know the disk",
	"DescribeConfigs.Resources.Configs":               "settings that nobody knows belong to others",
	"ConsumerGroupDescribe.Groups.Members.ClientHost": firstObserved,
	"Produce.Topics.Partitions.LogAppendTime":         "any time between question and answer",

	"DescribeProducers.Topics.Partitions.ActiveProducers":   forgotten,
	"DescribeTransactions.TransactionStates.StartTimestamp": "any time between question and answer",
	"DescribeTopicPartitions.Topics.Partitions.LeaderEpoch": rises,
	"Fetch.Topics.Partitions.RecordBatches":                 "the last batch may be cut short",
	"InitProducerID.ProducerID":                             drawn,
	"ListOffsets.Topics.Partitions.LeaderEpoch":             rises,
	"Metadata.Topics.Partitions.LeaderEpoch":                rises,
	"OffsetForLeaderEpoch.Topics.Partitions.ErrorCode":      rises,
	"Produce.Topics.Partitions.BaseOffset":                  late,

	"DescribeProducers.Topics.Partitions.ActiveProducers.CoordinatorEpoch": firstObserved,
	"DescribeProducers.Topics.Partitions.ActiveProducers.LastTimestamp":    firstObserved,

	"ApiVersions.FinalizedFeaturesEpoch": "others change metadata",

	"ListTransactions.TransactionStates": "transactions belong to others",

	"DescribeQuorum.Topics.Partitions.CurrentVoters.LastCaughtUpTimestamp": "a clock's time",
	"DescribeQuorum.Topics.Partitions.CurrentVoters.LastFetchTimestamp":    "a clock's time",
	"DescribeQuorum.Topics.Partitions.LeaderEpoch":                         firstObserved,

	// A mutation flips the lowest bit. If the metadata log's end becomes odd, the free field is
	// HighWatermark instead.
	"DescribeQuorum.Topics.Partitions.CurrentVoters.LogEndOffset": "others change metadata",
}

const (
	drawn         = "the broker draws it, and it stays"
	firstObserved = "the first answer tells it, and it stays"
	rises         = "a leader may have a new epoch, and nobody is told"
	forgotten     = "a producer whose last batch is old may be forgotten"
	late          = "a request that had no answer may have been done before"
)

// TestCheckerDetectsMutations mutates each field of correct responses in turn. The judge must
// detect every mutation outside ambiguousFields.
func TestCheckerDetectsMutations(t *testing.T) {
	suite.LongOnly(t)
	altered := &frames.Altered{Tried: map[string]int{}, Missed: map[string]int{}}
	names := slices.Concat(judgedTopics, []string{"produce", "fetch", "listoffsets", "deleterecords",
		"offsetforleaderepoch", "producers", "consumergroupheartbeat", "consumergroupdescribe",
		"consumerassignors", "consumerstatic"}, judgedTransactions)
	// Each script gets its own run, because the judge does not check resources that other scripts
	// created, and so would miss mutations of them.
	for _, name := range names {
		if err := oracle.PlayAltered(1, []string{name}, altered); err != nil {
			t.Fatal(err)
		}
	}
	var fields []string
	for field := range altered.Tried {
		fields = append(fields, field)
	}
	slices.Sort(fields)
	for _, field := range fields {
		missed, reason := altered.Missed[field], ambiguousFields[field]
		if missed > 0 && reason == "" {
			t.Errorf("%s: %d of %d changes are not noticed", field, missed, altered.Tried[field])
		} else if missed == 0 && reason != "" {
			t.Errorf("%s is listed as free, and every change is noticed", field)
		}
	}
	if len(fields) < 100 {
		t.Errorf("only %d fields were changed", len(fields))
	}
}
