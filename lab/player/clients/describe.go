package clients

import (
	"fmt"
	"strings"

	"odradek/lab/player/clients/ledger"
	"odradek/lab/scenario"
)

// listedMax is the number of records up to which the story lists each.
const listedMax = 12

// describeRecords lists records for the story, as a scenario would write them.
func describeRecords(records []*ledger.Record) string {
	switch count := len(records); {
	case count > listedMax:
		return fmt.Sprintf("%d records (%s ... %s)", count,
			quoteRecords(records[:2]), quoteRecords(records[count-1:]))
	case !records[0].Bulk:
		return quoteRecords(records)
	case count == 1: // a bare number would read as a count
		return "record " + quoteRecords(records)
	}
	return "records " + quoteRecords(records)
}

func quoteRecords(records []*ledger.Record) string {
	words := make([]string, len(records))
	for i, r := range records {
		words[i] = scenario.Quote(r.Text())
		if r.Key != nil {
			words[i] = scenario.Quote(string(r.Key)) + ":" + words[i]
		}
	}
	return strings.Join(words, " ")
}

// describeOffsets names the offsets [first, last].
func describeOffsets(first, last int64) string {
	if first == last {
		return fmt.Sprint("offset ", first)
	}
	return fmt.Sprintf("offsets %d-%d", first, last)
}
