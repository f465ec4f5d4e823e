package queue

import (
	"context"
	"errors"
	"slices"
)

// DeadLetterQuery selects a page of the dead letters that have not been redriven. They are ordered
// by partition and offset.
type DeadLetterQuery struct {
	Queue string
	// From is the first location to read in the dead-letter topic.
	From Location
	// CountMax limits the dead letters on the page.
	CountMax int
	// FetchesMax limits the search to that many fetches of about 1 MiB.
	FetchesMax int
}

// DeadLetterPage is the result of a DeadLetterQuery.
type DeadLetterPage struct {
	Letters []DeadLetter
	// Next is the start of the next page, or nil on the last page.
	Next *Location
	// Found counts the dead letters at or after From. It is a lower bound if Partial is set.
	Found   int64
	Partial bool
}

// DeadLetters returns a page of dead letters. After an error the page has those found so far.
func (c *Client) DeadLetters(ctx context.Context, q DeadLetterQuery) (DeadLetterPage, error) {
	spans, err := c.pendingSpans(ctx, q.Queue, q.From.Topic, false)
	if err != nil {
		return DeadLetterPage{Partial: true}, err
	}
	spans = spansFrom(spans, q.From)
	var page DeadLetterPage
	fetches := 0
	err = c.scanSpans(ctx, q.Queue, spans, func(letters []DeadLetter, rest span) error {
		page.Found += int64(len(letters))
		fits := min(len(letters), q.CountMax-len(page.Letters))
		page.Letters = append(page.Letters, letters[:fits]...)
		if fits < len(letters) && page.Next == nil {
			page.Next = new(letters[fits].At)
		}
		if fetches++; fetches < q.FetchesMax || len(spansFrom(spans, rest.Location)) == 0 {
			return nil
		}
		if page.Next == nil {
			page.Next = &rest.Location
		}
		return errScanLimit
	})
	if page.Partial = err != nil; errors.Is(err, errScanLimit) {
		err = nil
	}
	return page, err
}

// spansFrom trims spans to the parts at or after from. It drops the spans that are then empty,
// unless they have an error.
func spansFrom(spans []span, from Location) []span {
	spans = slices.Clone(spans)
	for i, s := range spans {
		if s.Partition == from.Partition {
			spans[i].Offset = max(s.Offset, from.Offset)
		}
	}
	return slices.DeleteFunc(spans, func(s span) bool {
		return s.Partition < from.Partition || s.Offset >= s.end && s.err == nil
	})
}
