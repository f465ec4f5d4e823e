package cases

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

const (
	// vocabularySize is the number of distinct words, each of two letters.
	vocabularySize = 26 * 26
	// wordsPerLine is the number of words in an input line, excluding the line number.
	wordsPerLine = 5
)

// wordInput records the lines that were written to the input.
type wordInput struct {
	lines []string
	// occurrences counts each word in lines. words is the total.
	occurrences map[string]int
	words       int
}

// add appends a line that consists of its number, starting at 1, and the words. It returns the
// line.
func (in *wordInput) add(words ...string) string {
	if in.occurrences == nil {
		in.occurrences = map[string]int{}
	}
	for _, word := range words {
		in.occurrences[word]++
	}
	in.words += len(words)
	line := fmt.Sprint(len(in.lines)+1, " ", strings.Join(words, " "))
	in.lines = append(in.lines, line)
	return line
}

// addRandom appends a line of random words. As in natural language, their frequencies are skewed.
func (in *wordInput) addRandom() string {
	words := make([]string, wordsPerLine)
	for i := range words {
		n := rand.IntN(1 + rand.IntN(vocabularySize))
		words[i] = string([]byte{'a' + byte(n/26), 'a' + byte(n%26)})
	}
	return in.add(words...)
}

// addLast appends a line that contains every word used so far. The counts that this line produces
// therefore come last in every output partition, so a checker that has read them has also read any
// earlier duplicates.
func (in *wordInput) addLast() string {
	return in.add(slices.Sorted(maps.Keys(in.occurrences))...)
}

// wordChecker compares the records of one read_committed consumer with the input. Each input line
// must arrive once, in order. The counts of a word must be 1, 2, 3 and so on, up to its number of
// occurrences.
type wordChecker struct {
	input *wordInput
	// lines and counts are the numbers of correct records read from each topic.
	lines, counts int
	// last holds the latest count of each word.
	last map[string]int
}

func newWordChecker(input *wordInput) *wordChecker {
	return &wordChecker{input: input, last: map[string]int{}}
}

// line checks the next record of the lines topic.
func (c *wordChecker) line(value string) error {
	if c.lines < len(c.input.lines) && value == c.input.lines[c.lines] {
		c.lines++
		return nil
	}
	switch number := slices.Index(c.input.lines, value) + 1; {
	case number == 0:
		return fmt.Errorf("after line %d comes %q, which is not in the input", c.lines, value)
	case number <= c.lines:
		return fmt.Errorf("doubled: line %d comes again after line %d", number, c.lines)
	default:
		return fmt.Errorf("skipped: line %d comes after line %d", number, c.lines)
	}
}

// count checks the next record of the counts topic.
func (c *wordChecker) count(word, value string) error {
	count, err := strconv.Atoi(value)
	switch last := c.last[word]; {
	case err != nil:
		return fmt.Errorf("the count of %q is %q, which is no number", word, value)
	case count <= last:
		return fmt.Errorf("went back: %q has the count %d after %d", word, count, last)
	case count > last+1:
		return fmt.Errorf("skipped: %q has the count %d after %d", word, count, last)
	case count > c.input.occurrences[word]:
		return fmt.Errorf("doubled: %q has the count %d and is %d times in the input", word, count,
			c.input.occurrences[word])
	}
	c.last[word] = count
	c.counts++
	return nil
}

// missing returns an error if the output does not yet cover the whole input.
func (c *wordChecker) missing() error {
	if c.lines < len(c.input.lines) {
		return fmt.Errorf("lost: the lines end at %d of %d", c.lines, len(c.input.lines))
	}
	for _, word := range slices.Sorted(maps.Keys(c.input.occurrences)) {
		if want := c.input.occurrences[word]; c.last[word] < want {
			return fmt.Errorf("lost: the counts of %q end at %d of %d", word, c.last[word], want)
		}
	}
	return nil
}

// outcomes counts a topic's committed and aborted transactions and their records. The caller must
// pass it every record and transaction marker, in order within each partition.
type outcomes struct {
	// open counts each producer's records whose transaction has no marker yet.
	open               map[partitionProducer]int
	committed, aborted outcome
}

// outcome describes either the committed or the aborted transactions that have records in the
// topic.
type outcome struct {
	// transactions holds the producer ID and epoch of each transaction's markers. With
	// transaction.version 2, this pair is unique to a transaction and the same in all its partitions.
	transactions map[markerIdentity]bool
	records      int
}

type partitionProducer struct {
	partition  int32
	producerID int64
}

type markerIdentity struct {
	producerID    int64
	producerEpoch int16
}

func newOutcomes() *outcomes {
	return &outcomes{open: map[partitionProducer]int{},
		committed: outcome{transactions: map[markerIdentity]bool{}},
		aborted:   outcome{transactions: map[markerIdentity]bool{}}}
}

// record counts a transactional record.
func (o *outcomes) record(producer partitionProducer) { o.open[producer]++ }

// marker ends a producer's transaction in one partition.
func (o *outcomes) marker(producer partitionProducer, producerEpoch int16, commits bool) {
	ended := &o.aborted
	if commits {
		ended = &o.committed
	}
	if o.open[producer] > 0 {
		ended.transactions[markerIdentity{producer.producerID, producerEpoch}] = true
		ended.records += o.open[producer]
		delete(o.open, producer)
	}
}

// check verifies that the number of committed records equals recordsRead, the number that a
// read_committed consumer received. It also requires at least one aborted record, as evidence that
// a kill interrupted a transaction.
func (o *outcomes) check(recordsRead int) error {
	switch {
	case len(o.open) > 0:
		return errors.New("a transaction has no marker")
	case o.committed.records != recordsRead:
		return fmt.Errorf("markers commit %d records, and read_committed gives %d",
			o.committed.records, recordsRead)
	case o.aborted.records == 0:
		return errors.New("nothing was aborted, although read_committed skipped records")
	}
	return nil
}

func (o *outcomes) String() string {
	return fmt.Sprintf("%d transactions with %d records committed, %d with %d aborted",
		len(o.committed.transactions), o.committed.records,
		len(o.aborted.transactions), o.aborted.records)
}
