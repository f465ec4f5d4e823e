package manifest

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/client/gateway"
)

// scanStallMax is how long Scan waits for progress.
const scanStallMax = 5 * time.Second

// Scan passes the committed records in the ranges to visit, until it returns false. It fails with a
// retriable error if a range has been trimmed, or if a broker or an open transaction stalls it.
func Scan(g gateway.Gateway, ranges []gateway.Range, visit func(gateway.Record) bool) error {
	return ScanPartitions(g, ranges, func(_ int32, r gateway.Record) bool { return visit(r) })
}

// ScanPartitions is Scan, but also passes each record's partition.
func ScanPartitions(
	g gateway.Gateway, ranges []gateway.Range, visit func(int32, gateway.Record) bool,
) error {
	ranges = slices.DeleteFunc(slices.Clone(ranges),
		func(r gateway.Range) bool { return r.Start >= r.End })
	if len(ranges) == 0 {
		return nil
	}
	reader, err := g.NewReader(gateway.ReaderConfig{})
	if err != nil {
		return err
	}
	defer reader.Close()
	for _, r := range ranges {
		reader.Assign(r.TopicPartition, r.Start)
	}
	for deadline := g.Now().Add(scanStallMax); len(ranges) > 0; {
		batches, err := reader.Poll(scanStallMax / 50)
		if err != nil {
			return err
		} else if len(batches) > 0 {
			deadline = g.Now().Add(scanStallMax)
		} else if g.Now().After(deadline) {
			return fmt.Errorf("read %s: timed out waiting for its leader or for an open transaction",
				ranges[0].TopicPartition)
		}
		for _, b := range batches {
			i := slices.IndexFunc(ranges,
				func(r gateway.Range) bool { return r.TopicPartition == b.TopicPartition })
			if errors.Is(b.Err, gateway.ErrOffsetOutOfRange) {
				return fmt.Errorf("read %s: its records were deleted meanwhile", b.TopicPartition)
			} else if b.Err != nil {
				return b.Err
			}
			for _, record := range b.Records {
				if record.Offset < ranges[i].End && !visit(b.Partition, record) {
					return nil
				}
			}
			if b.Next >= ranges[i].End {
				reader.Unassign(b.TopicPartition)
				ranges = slices.Delete(ranges, i, i+1)
			}
		}
	}
	return nil
}
