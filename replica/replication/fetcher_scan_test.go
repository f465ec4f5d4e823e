package replication

import (
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	_ "odradek/dev/testkit/suite/fixedseed"
)

// The scanner finds the partitions that kmsg encoded, wherever the response is split.
func TestScannerFindsRecordsInPrefixes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		small := rapid.Int32Range(0, 3)
		response := kmsg.FetchResponse{Version: fetchVersion, SessionID: 7}
		var want, got []string
		for i := range small.Draw(t, "topics") {
			topic := kmsg.FetchResponseTopic{TopicID: [16]byte{byte(i)}}
			for j := range small.Draw(t, "partitions") {
				p := kmsg.NewFetchResponseTopicPartition()
				p.Partition, p.ErrorCode = j, int16(small.Draw(t, "code"))
				p.DivergingEpoch.Epoch = small.Draw(t, "tagged field") - 1
				p.RecordBatches = rapid.SliceOfN(rapid.Byte(), 0, 300).Draw(t, "records")
				topic.Partitions = append(topic.Partitions, p)
				want = append(want, fmt.Sprint(i, j, p.ErrorCode, p.RecordBatches))
			}
			response.Topics = append(response.Topics, topic)
		}
		body, s := response.AppendTo(nil), responseScanner{}
		for have := 0; have < len(body); {
			have = min(have+rapid.IntRange(1, 80).Draw(t, "arrived"), len(body))
			for s.next(body[:have:have]) {
				got = append(got,
					fmt.Sprint(s.id.Topic[0], int32(s.id.Partition), int16(s.code), body[s.from:s.to]))
			}
		}
		if !slices.Equal(got, want) {
			t.Fatalf("found %q, want %q", got, want)
		}
	})
}
