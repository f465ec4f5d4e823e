package check

import "fmt"

// Remains says what is wrong with a partition that lost its unflushed end: before
// and after are scans with nothing but the loss between them. It returns "" if what
// is there after is what was there, from a log start that did not fall back up to
// an end that did not rise. With retention the log start may have risen.
//
// It is for logs that promise no more than Kafka's do when the power fails.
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
