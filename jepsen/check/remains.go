package check

import "fmt"

// Remains compares scans taken immediately before and after a partition lost its unflushed tail. It
// returns "" if after is a prefix of before, and otherwise describes the violation. With retention,
// the log start offset may also have advanced.
//
// It is meant for logs that, like Kafka's, guarantee only that a prefix survives a power failure.
func Remains(before, after *Scan, retention bool) string {
	switch {
	case after.LogStart < before.LogStart:
		return fmt.Sprintf("the log start offset moved back to %d from %d",
			after.LogStart, before.LogStart)
	case after.LogStart > before.LogStart && !retention:
		return fmt.Sprintf("the log start offset is %d instead of %d, but no records were deleted",
			after.LogStart, before.LogStart)
	case after.End > max(before.End, after.LogStart):
		return fmt.Sprintf("the log end offset is %d, beyond its previous value %d",
			after.End, before.End)
	}
	next := after.LogStart
	for _, record := range after.Records {
		switch index := int(record.Offset - before.LogStart); {
		case record.Offset != next:
			return fmt.Sprintf("found offset %d instead of %d", record.Offset, next)
		case index >= len(before.Records) || before.Records[index] != record:
			return fmt.Sprintf("the record at offset %d has changed", record.Offset)
		}
		next++
	}
	if next != after.End {
		return fmt.Sprintf("records are missing from offset %d to the log end offset %d",
			next, after.End)
	}
	return ""
}
