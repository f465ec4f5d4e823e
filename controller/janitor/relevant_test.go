package janitor

import (
	"testing"

	"odradek/controller"
	"odradek/controller/snapshot"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/dev/testkit/suite"
)

func TestACountOfFirstWritesCausesNoPass(t *testing.T) {
	registered := func(epoch kafka.BrokerEpoch, count string) *image.Image {
		r := &record.RegisterBrokerRecord{BrokerID: 1, BrokerEpoch: epoch,
			Features: []record.Feature{{Name: "odradek.first.writes." + count}}}
		return suite.Must(snapshot.ApplyRecords(image.Empty(), controller.MetadataVersionMax,
			[]record.Record{r}, image.Provenance{}))
	}
	changes := image.Changes{Brokers: []kafka.BrokerID{1}}
	if isRelevant(registered(5, "1"), registered(5, "2"), changes) {
		t.Error("a new count causes a pass")
	}
	if !isRelevant(registered(5, "1"), registered(6, "1"), changes) {
		t.Error("a new registration causes no pass")
	}
}
