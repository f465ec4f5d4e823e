package table_test

import (
	"bytes"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/streams"
)

// lowerCase is a key codec that reads other spellings than it writes.
type lowerCase struct{ streams.Codec[string] }

func (lowerCase) Decode(key []byte) (string, error) { return strings.ToLower(string(key)), nil }
func (lowerCase) HasSpellings() bool                { return true }
func (lowerCase) IsAmbiguous(own []byte) bool       { return own[0] == 'k' }
func (lowerCase) IsChosen() bool                    { return true }
func (lowerCase) Respells(read, own []byte) bool    { return !bytes.Equal(read, own) }

func TestOutputWithRespelledKeysWarnsOncePerTask(t *testing.T) {
	for format, want := range map[string]int{"k%d": 0, "K%d": placedPartitions} {
		topology := streams.NewTopology("app")
		keys := lowerCase{streams.String}
		streams.From(topology, "l", keys, streams.String).To("out", keys, streams.String)
		n := newNetwork(t, topology, placedPartitions)
		n.write("l", java(format), 0, placedKeys)
		suite.NoError(t, n.drain())
		if len(n.warnings) != want {
			t.Errorf("%s: %q", format, n.warnings)
		}
	}
}

// Neither input is repartitioned, and the key comes after the offsets that are always checked.
func TestJoinStopsAtARareKeyInAnotherSpelling(t *testing.T) {
	keys := lowerCase{streams.String}
	n := newNetwork(t, lookingUp(keys, keys, false), placedPartitions)
	n.write("r", java("k%d"), 0, placedKeys)
	n.write("l", java("%d"), 0, 5000)
	suite.NoError(t, n.drain())
	n.write("l", java("K%d"), 0, 4)
	expectStop(t, n.drain(), "SortKeyFields")
}
