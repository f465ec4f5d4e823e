package quota

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/dev/testkit/suite"
)

func TestTheBoundResetsNoQuota(t *testing.T) {
	rules := NewRules(slices.Values([]*record.ClientQuotaRecord{produceRule("/*", 1000),
		produceRule("/named", 1000)}))
	for charge, want := range map[int64]int{1: bucketsMin, 100_000: BucketsMax} {
		before := suite.LiveBytes()
		table := NewBuckets(Window{11, 1}, Window{11, 1})
		table.MayGrow = func(int64) bool { return false }
		named := table.Get(rules.Find(Produce, "u", "named"), 0)
		named.Charge(2000, 0)
		for i := range want + want/4 {
			table.Get(rules.Find(Produce, "u", fmt.Sprint(i)), 0).Charge(charge, 0)
		}
		live := suite.LiveBytes() - before
		if len(table.all) != want || named.Evicted || table.Bytes() < live*3/4 {
			t.Errorf("%d buckets of %d bytes, counted %d; %+v", len(table.all), live, table.Bytes(), named)
		}
		named.Charge(1<<30, 0)
		table.Expire(kafka.Instant(time.Hour), time.Minute)
		if named.Evicted || table.Bytes() != named.bytes() || len(table.byKey) != 1 {
			t.Errorf("%d bytes are left; %+v", table.Bytes(), named)
		}
	}
}
