package shadowlog

import (
	"reflect"
	"strings"
	"testing"

	"odradek/core/kafka"
)

// A word is a producer (0 for none) followed by a key and a value, by only a key for a tombstone,
// or by + or - for a commit or abort marker.
func parse(text string) (l Log) {
	for word := range strings.FieldsSeq(text) {
		producer := kafka.ProducerID(word[0]-'0') - 1
		if word[1] == '+' || word[1] == '-' {
			l.End(producer, word[1] == '+')
			continue
		}
		l.add(entry{key: []byte{word[1]}, value: append([]byte(nil), word[2:]...), producer: producer})
	}
	return l
}

func TestCompacted(t *testing.T) {
	for _, c := range []struct {
		log            string
		n              int
		dropTombstones bool
		want           string
	}{
		{"0a1 0b1 0a2 0b", 4, false, "0a2 0b"},
		{"0a1 0b1 0a2 0b", 4, true, "0a2"},
		{"0a1 0b1 0a2 0b", 3, true, "0b1 0a2 0b"},
		{"0a1 1a2 1-", 3, true, "0a1"},
		{"0a1 1a2 1+ 1a3 1-", 5, true, "1a2 1+"},
		{"1a1 0a2 1+", 3, true, "0a2"},
		{"0a1 0a2 1b1 0a3", 4, true, "0a2 1b1 0a3"},
	} {
		l := parse(c.log)
		got := l.Compacted(c.n, c.dropTombstones)
		if !reflect.DeepEqual(got, parse(c.want)) {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
