package franz

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

// kgo decodes compressed batches, and converts their timestamps to time.Time.
func TestExtremeTimestampsInACompressedBatch(t *testing.T) {
	t.Parallel()
	cluster := nodetest.Start(t,
		nodetest.Topic("events", 1, "message.timestamp.after.max.ms=9223372036854775807"))
	g := open(t.Context(), t, cluster.Addrs(), kgo.ProducerBatchCompression(kgo.GzipCompression()))
	want := []int64{0, math.MinInt64, math.MaxInt64, time.Time{}.UnixMilli(), -1}
	producer := newProducer(t, g, "")
	for _, millis := range want {
		producer.Send(events, gateway.Record{Value: make([]byte, 1000), Timestamp: millis})
	}
	suite.NoError(t, producer.Commit(gateway.Generation{}, nil).Err)
	r, err := g.NewReader(gateway.ReaderConfig{})
	suite.NoError(t, err)
	defer r.Close()
	r.Assign(events, 0)
	var got []int64
	for len(got) < len(want) {
		records, err := next(r)
		suite.NoError(t, err)
		for _, record := range records {
			got = append(got, record.Timestamp)
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %d, want %d", got, want)
	}
}
