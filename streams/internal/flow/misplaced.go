package flow

import (
	"bytes"
	"fmt"
	"strings"
)

const placementRemedy = "read each input topic with From(...).Repartition(name, 0), followed by " +
	"ToTable for a table, and give all inputs the same key codec (WithCodecs before Repartition); " +
	"then reset the application (odradek streams reset) or choose a new application ID, because " +
	"stored rows do not move. If every key does meet its partners, call " +
	"AssumeCopartitioned on the stream of either topic instead, before ToTable and after any " +
	"Repartition"

// stop returns the error for inputs that are proven to disagree.
func (in *placedInput[K]) stop(other *placedInput[K], finding string) error {
	return fmt.Errorf("the inputs are not co-partitioned: %s; %s", finding, in.remedy(other))
}

func (p *placement[K]) warn(in, other *placedInput[K], finding string) {
	p.warned = true
	p.op.Warn("the inputs may not be co-partitioned; keys miss their partners unless all producers "+
		"have the same partitioner, key encoding and partition count",
		"topic", in.topics(), "other_topic", other.topics(), "finding", finding,
		"remedy", in.remedy(other))
}

func (in *placedInput[K]) remedy(other *placedInput[K]) string {
	if in.mergedWith(other) {
		return mergeRemedy
	}
	if in.Processed || other.Processed {
		return "remove KeepsKey from any processor that changes keys, " + placementRemedy
	}
	return placementRemedy
}

func (p *placement[K]) codecsDiffer(in, other *placedInput[K], own, theirs []byte) string {
	return fmt.Sprintf("the key codecs differ: topic %s has the key %.64q (%s) in partition %d of "+
		"%d, but topic %s would have it as %.64q (%s) in partition %d",
		in.topics(), own, in.codecName, p.partition, p.count,
		other.topics(), theirs, other.codecName, other.candidates().partition(theirs, p.count))
}

func (p *placement[K]) partitionersDiffer(in, other *placedInput[K]) string {
	return fmt.Sprintf("in partition %d of %d, %s, and %s",
		p.partition, p.count, in.summary(), other.summary())
}

func (in *placedInput[K]) summary() string {
	if in.evidence.keys() == 0 && !in.certain {
		return fmt.Sprintf("topic %s has had no keys yet", in.topics())
	}
	return fmt.Sprintf("the keys of topic %s were placed by %v%s",
		in.topics(), in.candidates(), in.finding)
}

// describe returns a remark on a key that murmur2 would have placed elsewhere.
func (p *placement[K]) describe(in *placedInput[K], key K, stored bool) string {
	own := bytes.Clone(in.encode(key))
	cause := "the producer has another partitioner or spells keys differently from the codec, " +
		"or the topic had fewer partitions when the key was written"
	raw := p.op.Step().Record.Key
	switch decoded, ok := tryDecode(in.codec, raw); {
	case stored && in.certain:
		cause = "the row was stored before its input was repartitioned"
	case in.Processed:
		cause = "a processor with KeepsKey has changed the key, or " + cause
	case ok && !stored && bytes.Equal(in.encode(decoded), own) && !bytes.Equal(in.buffer, raw):
		cause = fmt.Sprintf("the producer wrote the key as %.64q", raw)
	}
	return fmt.Sprintf(" (murmur2 selects partition %d for the key %.64q; %s)",
		murmur2.partition(own, p.count), own, cause)
}

// topics names the topics whose producers placed the input's keys.
func (in *placedInput[K]) topics() string {
	var names []string
	for _, t := range in.Placed {
		names = append(names, t.Name)
	}
	return strings.Join(names, " or ")
}
