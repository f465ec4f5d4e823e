package live

import (
	"testing"

	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/check"
	"odradek/jepsen/history/checker"
)

func TestCheckingInPartsCoversEveryPartition(t *testing.T) {
	const partitions = logParts + 2
	var r recorder
	for index := range kafka.Partition(partitions) {
		p := kafka.TopicPartition{Partition: index}
		r.produced(1, r.now(), check.Produce{Partition: p, Records: []check.Hash{1},
			Acks: check.AcksAll, ProducerID: kafka.NoProducerID, Sends: 1}, nil)
		r.scanned(2, r.now(), check.Scan{Partition: p, End: 1, Records: []check.Record{{Hash: 1}}})
	}
	report := suite.Must(r.checkHistory(t.Context(), checker.Options{}))
	if report.Result != checker.Pass || report.Searched != 2*partitions {
		t.Errorf("%+v", report)
	}
	for i, scan := range r.history.Scans {
		r.history.Scans[i].Records = nil
		report := suite.Must(r.checkHistory(t.Context(), checker.Options{}))
		if report.Records.Lost != 1 || report.Partitions != partitions {
			t.Errorf("partition %d: %+v", i, report)
		}
		r.history.Scans[i] = scan
	}
}
