package flow

import (
	"bytes"
	"fmt"

	"odradek/streams/internal/task"
)

const spellingRemedy = "pass schemas.SortKeyFields to the key codec if other programs write or " +
	"look up these keys with Java, Python or C++, and otherwise schemas.GoKeyFieldOrder; a change " +
	"of order moves keys, so stores with data need a reset"

// outputSpelling checks the keys that a sink writes. A key in two spellings is in two partitions,
// and a tombstone in one spelling does not delete the other.
//
// The default spelling is that of the first release. The sink continues it unless there is evidence
// against it, and the user has chosen none.
type outputSpelling[K any] struct {
	codec   Codec[K]
	spelled Spelled                   // nil if there is nothing to check
	found   map[string]task.Spellings // by topic
	warned  bool
}

func newOutputSpelling[K any](codec Codec[K]) *outputSpelling[K] {
	return &outputSpelling[K]{
		codec: codec, spelled: spellingsOf(codec), found: map[string]task.Spellings{},
	}
}

func (s *outputSpelling[K]) check(op *task.Operator, topic string, key []byte) {
	if s.spelled == nil || key == nil {
		return
	}
	if _, surveyed := s.found[topic]; !surveyed && s.spelled.IsAmbiguous(key) {
		s.found[topic] = s.survey(op, topic)
	}
	if s.spelled.Respells(op.Step().Record.Key, key) {
		s.report(op, topic, respelledInput, isNew(s.found[topic]))
	}
}

const respelledInput = "an input has keys whose fields are in another order than the codec's"

// isNew reports whether an output has never had a key with two spellings.
func isNew(found task.Spellings) bool { return found.Complete && !found.Own }

// survey runs before the first key with two spellings is written to a topic.
func (s *outputSpelling[K]) survey(op *task.Operator, topic string) task.Spellings {
	detector := task.Detector{Codec: CodecName(s.codec, true), Add: s.observe}
	found := op.Spellings(topic, detector)
	switch {
	case found.Other:
		s.report(op, topic, "it has keys whose fields are in another order than the codec's", true)
	case found.Own:
	case op.InputHasOtherSpelling(detector):
		s.report(op, topic, respelledInput, isNew(found))
	case !s.spelled.IsChosen():
		s.report(op, topic, "the codec has Go's order by default", false)
	}
	return found
}

func (s *outputSpelling[K]) report(op *task.Operator, topic, finding string, proven bool) {
	if proven && !s.spelled.IsChosen() {
		op.Stop(fmt.Errorf("equal keys would have different bytes and partitions in output topic %s: "+
			"%s; %s", topic, finding, spellingRemedy))
	}
	if !s.warned {
		s.warned = true
		op.Warn("other programs may write the keys of an output with their fields in another order",
			"topic", topic, "finding", finding, "remedy", spellingRemedy)
	}
}

func (s *outputSpelling[K]) observe(read []byte, found *task.Spellings) {
	key, ok := tryDecode(s.codec, read)
	if read == nil || !ok {
		return
	}
	own := TryEncode(s.codec, nil, key)
	if bytes.Equal(read, own) {
		found.Own = found.Own || s.spelled.IsAmbiguous(own)
	} else if s.spelled.Respells(read, own) {
		found.Other = true
	}
}
