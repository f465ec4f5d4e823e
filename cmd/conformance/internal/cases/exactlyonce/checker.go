package exactlyonce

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
	// vocabularySize is how many different words the input has: of two letters each.
	vocabularySize = 26 * 26
	// wordsPerLine is how many words a line has, after its number.
	wordsPerLine = 5
)

// wordInput is the lines that were written to the source's file.
type wordInput struct {
	lines []string
	// occurrences is how often each word is in lines, and words the sum of that.
	occurrences map[string]int
	words       int
}

// add appends a line of these words and returns it. It begins with its number, from 1 on.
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

// addRandom appends a line in which, as in a language, a few words are frequent and most are rare.
func (in *wordInput) addRandom() string {
	words := make([]string, wordsPerLine)
	for i := range words {
		n := rand.IntN(1 + rand.IntN(vocabularySize))
		words[i] = string([]byte{'a' + byte(n/26), 'a' + byte(n%26)})
	}
	return in.add(words...)
}

// addLast appends a line of all words so far. Whatever is processed twice comes before it, in
// every partition, so that the output is not complete before all that is wrong is in it.
func (in *wordInput) addLast() string {
	return in.add(slices.Sorted(maps.Keys(in.occurrences))...)
}

// wordChecker compares what one read_committed reader gets with the input. The lines must be those
// of the input, each once and in order. The counts of a word must be 1, 2, 3 and so on, up to how
// often it is in the input.
type wordChecker struct {
	input *wordInput
	// lines and counts are how many of each were read, and right.
	lines, counts int
	// last is the newest count of each word.
	last map[string]int
}

func newWordChecker(input *wordInput) *wordChecker {
	return &wordChecker{input: input, last: map[string]int{}}
}

// line judges the next record of the source's topic.
func (j *wordChecker) line(value string) error {
	if j.lines < len(j.input.lines) && value == j.input.lines[j.lines] {
		j.lines++
		return nil
	}
	switch number := slices.Index(j.input.lines, value) + 1; {
	case number == 0:
		return fmt.Errorf("after line %d comes %q, which is not in the input", j.lines, value)
	case number <= j.lines:
		return fmt.Errorf("doubled: line %d comes again after line %d", number, j.lines)
	default:
		return fmt.Errorf("skipped: line %d comes after line %d", number, j.lines)
	}
}

// count judges the next record of a word in the word count's topic.
func (j *wordChecker) count(word, value string) error {
	count, err := strconv.Atoi(value)
	switch last := j.last[word]; {
	case err != nil:
		return fmt.Errorf("the count of %q is %q, which is no number", word, value)
	case count <= last:
		return fmt.Errorf("went back: %q has the count %d after %d", word, count, last)
	case count > last+1:
		return fmt.Errorf("skipped: %q has the count %d after %d", word, count, last)
	case count > j.input.occurrences[word]:
		return fmt.Errorf("doubled: %q has the count %d and is %d times in the input", word, count,
			j.input.occurrences[word])
	}
	j.last[word] = count
	j.counts++
	return nil
}

// missing tells what of the input has not been read; nil when the output is complete.
func (j *wordChecker) missing() error {
	if j.lines < len(j.input.lines) {
		return fmt.Errorf("lost: the lines end at %d of %d", j.lines, len(j.input.lines))
	}
	for _, word := range slices.Sorted(maps.Keys(j.input.occurrences)) {
		if want := j.input.occurrences[word]; j.last[word] < want {
			return fmt.Errorf("lost: the counts of %q end at %d of %d", word, j.last[word], want)
		}
	}
	return nil
}

// outcomes counts a topic's transactions, and their records, by how they ended. It is given all
// records and markers, those of each partition in order.
type outcomes struct {
	// open is how many records wait for a marker.
	open               map[partitionProducer]int
	committed, aborted outcome
}

// outcome is the transactions that ended in one way and have records in the topic.
type outcome struct {
	// transactions has their markers' producer id and epoch. With transaction.version 2 these are
	// the same in all partitions of a transaction and differ from one transaction to the next.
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

// record notes a record of a transaction.
func (o *outcomes) record(by partitionProducer) { o.open[by]++ }

// marker ends a producer's transaction in one partition.
func (o *outcomes) marker(by partitionProducer, producerEpoch int16, commits bool) {
	ended := &o.aborted
	if commits {
		ended = &o.committed
	}
	if o.open[by] > 0 {
		ended.transactions[markerIdentity{by.producerID, producerEpoch}] = true
		ended.records += o.open[by]
		delete(o.open, by)
	}
}

// check tells whether the markers agree with what a read_committed reader got, and whether the
// reader had anything to leave out.
func (o *outcomes) check(recordsRead int) error {
	switch {
	case len(o.open) > 0:
		return errors.New("a transaction has no marker")
	case o.committed.records != recordsRead:
		return fmt.Errorf("markers commit %d records, and read_committed gives %d",
			o.committed.records, recordsRead)
	case o.aborted.records == 0:
		return errors.New("inconclusive: nothing was aborted; increase -time")
	}
	return nil
}

func (o *outcomes) String() string {
	return fmt.Sprintf("%d transactions with %d records committed, %d with %d aborted",
		len(o.committed.transactions), o.committed.records,
		len(o.aborted.transactions), o.aborted.records)
}
