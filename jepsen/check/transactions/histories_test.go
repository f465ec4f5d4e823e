package transactions

import (
	"strconv"
	"strings"
	"testing"

	"odradek/core/kafka"
	"odradek/dev/testkit/script"
	"odradek/jepsen/check"
)

const historiesFile = "testdata/histories.txt"

// TestHistories runs the histories of testdata/histories.txt. For each check, some history must
// violate only that check.
func TestHistories(t *testing.T) {
	alone := map[string]bool{}
	script.Cases(t, historiesFile, func(_, script string) string {
		verdict := Run(parseHistory(t, script))
		names := map[string]bool{}
		for _, violation := range verdict.Violations {
			names[violation.Check] = true
		}
		if len(names) == 1 {
			alone[verdict.Violations[0].Check] = true
		}
		return verdict.String()
	})
	for _, c := range Checks() {
		if !alone[c.Name] || c.Doc == "" {
			t.Errorf("no history breaks %s alone, or it says nothing of itself", c.Name)
		}
	}
}

// line is one line of a script: a verb followed by words of the form NAME=VALUE or A:B.
type line struct {
	verb   string
	values map[string]string
	pairs  [][2]string
}

func parseLine(text string) *line {
	l := &line{values: map[string]string{}}
	for i, word := range strings.Fields(text) {
		if name, value, is := strings.Cut(word, "="); is {
			l.values[name] = value
		} else if a, b, is := strings.Cut(word, ":"); is {
			l.pairs = append(l.pairs, [2]string{a, b})
		} else if i == 0 {
			l.verb = word
		}
	}
	return l
}

// number parses an integer, or returns otherwise for an empty string.
func number(text string, otherwise int) int {
	if text == "" {
		return otherwise
	}
	n, err := strconv.Atoi(text)
	if err != nil {
		panic(err)
	}
	return n
}

func (l *line) number(name string, otherwise int) int { return number(l.values[name], otherwise) }

func (l *line) has(name string) bool {
	_, is := l.values[name]
	return is
}

// operation parses CALL..RETURN. If the field is absent, the request was never sent.
func (l *line) operation(name string) check.Operation {
	o := check.Operation{ID: l.number("id", 0), Process: l.number("client", 1), Call: check.Never,
		Return: check.Never, Outcome: check.Failed}
	if !l.has(name) {
		return o
	}
	call, ret, _ := strings.Cut(l.values[name], "..")
	o.Call, o.Return = check.Event(number(call, 0)), check.Event(number(ret, int(check.Never)))
	switch {
	case o.Return == check.Never:
		o.Outcome = check.Unknown
	case !l.has("refused"):
		o.Outcome = check.OK
	}
	return o
}

func partition(text string) kafka.TopicPartition {
	return kafka.TopicPartition{Topic: kafka.TopicID{1}, Partition: kafka.Partition(number(text, 0))}
}

func hash(text string) check.Hash { return check.HashOf([]byte(text)) }

// records parses OFFSET:CONTENTS pairs.
func (l *line) records() []check.Record {
	var all []check.Record
	for _, pair := range l.pairs {
		all = append(all, check.Record{Offset: kafka.Offset(number(pair[0], 0)), Hash: hash(pair[1])})
	}
	return all
}

// transaction parses a transaction, whose records are PARTITION:CONTENTS pairs.
func (l *line) transaction() Transaction {
	t := Transaction{Operation: l.operation("commits"), Name: "t" + l.values["id"],
		Begun: check.Event(l.number("begun", 0))}
	if l.has("epoch") {
		t.Producer = Producer{"payments", 7, kafka.ProducerEpoch(l.number("epoch", 0))}
	}
	for _, pair := range l.pairs {
		t.Records = append(t.Records, Record{partition(pair[0]), hash(pair[1])})
	}
	if l.has("offset") {
		t.Offsets = []Offset{{"g", partition(l.values["of"]), kafka.Offset(l.number("offset", 0))}}
	}
	return t
}

func parseHistory(t *testing.T, script string) *History {
	h := &History{Names: map[kafka.TopicID]string{{1}: "orders"}}
	for _, text := range strings.Split(script, "\n") {
		l := parseLine(text)
		p := partition(l.values["p"])
		switch l.verb {
		case "":
		case "loses":
			h.Rules.Loses = true
		case "has":
			h.Transactions = append(h.Transactions, l.transaction())
		case "reads":
			h.Reads = append(h.Reads, Read{l.operation("at"), p, kafka.Offset(l.number("from", 0)),
				kafka.Offset(l.number("to", 0)), l.records()})
		case "scan":
			end := l.number("end", 0)
			h.Scans = append(h.Scans, Scan{Operation: l.operation("at"), Partition: p,
				Records: l.records(), Stable: kafka.Offset(l.number("stable", end)),
				End: kafka.Offset(end)})
		case "group":
			h.Progress = append(h.Progress, Progress{"g", p, kafka.Offset(l.number("committed", -1)),
				l.has("transforms"), l.records()})
		default:
			t.Fatalf("what is %q?", text)
		}
	}
	return h
}
