package groups

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
)

// Offsets without a record are gaps, which the broker archives. Offsets in a corrupt batch must be
// released instead.
func TestDecodeReturnsOnlyAcquiredRecords(t *testing.T) {
	builder := batch.NewBuilder()
	for range 4 {
		builder.Append(0, nil, []byte("job"))
	}
	result := &kmsg.ShareFetchResponseTopicPartition{Records: builder.Build(),
		AcquiredRecords: []kmsg.ShareFetchResponseTopicPartitionAcquiredRecord{
			{FirstOffset: 1, LastOffset: 1, DeliveryCount: 2},
			{FirstOffset: 3, LastOffset: 5, DeliveryCount: 1}}}
	for _, want := range []string{
		"job 1 #2, job 3 #1, 4-5 type 0, failed: false",
		"1-1 type 2, 3-5 type 2, failed: true",
	} {
		jobs, unused, err := decodeJobs(partition{}, result, time.Time{})
		got := ""
		for _, job := range jobs {
			got += fmt.Sprintf("job %d #%d, ", job.Record.Offset, job.Delivery)
		}
		for _, a := range unused {
			got += fmt.Sprintf("%d-%d type %d, ", a.first, a.last, a.status)
		}
		if got += fmt.Sprint("failed: ", err != nil); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		result.Records[len(result.Records)-1]++
	}
}
