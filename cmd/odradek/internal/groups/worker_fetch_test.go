package groups

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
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

func TestJobsAfterAMalformedBatchAreDelivered(t *testing.T) {
	builder := batch.NewBuilder().Compress(batch.Gzip, batch.DefaultLevel)
	builder.Append(0, nil, nil)
	malformed := slices.Clone(builder.At(0, 0).Build())
	clear(malformed.RecordBytes())
	malformed.ClearProducer() // updates the CRC
	jobs, unused, err := decodeJobs(partition{}, &kmsg.ShareFetchResponseTopicPartition{
		Records:         slices.Concat(malformed, builder.At(1, 0).Build()),
		AcquiredRecords: []kmsg.ShareFetchResponseTopicPartitionAcquiredRecord{{LastOffset: 1}},
	}, time.Time{})
	if len(jobs) != 1 || jobs[0].Record.Offset != 1 {
		t.Errorf("got the jobs %v", jobs)
	}
	if len(unused) != 1 || unused[0].last != 0 || unused[0].status != kgo.AckRelease {
		t.Errorf("got the acknowledgements %v", unused)
	}
	if !strings.Contains(fmt.Sprint(err), "offsets 0 to 0 is malformed") {
		t.Errorf("got the error %v", err)
	}
}
