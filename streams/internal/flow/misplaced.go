package flow

import (
	"bytes"
	"fmt"
	"strings"
)

const (
	repartitionRemedy = "read each input topic with From(...).Repartition(name, 0), followed by " +
		"ToTable for a table, and give all inputs the same key codec (WithCodecs before Repartition)"
	resetRemedy = "reset the application (odradek streams reset) or choose a new application ID, " +
		"because stored rows do not move"
)

// misplaced describes a key of in that other has in another partition.
func (p *placement[K]) misplaced(in, other *placedInput[K], key K, stored bool) error {
	expected := other.candidates().partition(other.encode(key), p.count)
	what := "key"
	if stored {
		what = "stored key"
	}
	found := fmt.Sprintf("the inputs are not co-partitioned: %s %.64q of topic %s is in partition "+
		"%d of %d, but its partners from topic %s are in partition %d, as placed by %v", what,
		in.encode(key), in.topics(), p.partition, p.count, other.topics(), expected, other.candidates())
	if stored && in.certain && in.codecName == other.codecName {
		return fmt.Errorf("%s; the row was stored before its input was repartitioned; %s",
			found, resetRemedy)
	}
	return fmt.Errorf("%s; %s; %s", found, p.cause(in, other, key), in.remedy(other))
}

// disagree is misplaced for keys that only the evidence remembers.
func (p *placement[K]) disagree(in, other *placedInput[K]) error {
	return fmt.Errorf("the inputs are not co-partitioned: in partition %d of %d, the keys of topic "+
		"%s were placed by %v, but earlier keys of topic %s by %v; %s", p.partition, p.count,
		other.topics(), other.candidates(), in.topics(), in.candidates(), in.remedy(other))
}

func (in *placedInput[K]) remedy(other *placedInput[K]) string {
	remedy := repartitionRemedy + "; then " + resetRemedy
	if in.Processed || other.Processed {
		return "remove KeepsKey from any processor that changes keys, " + remedy
	}
	return remedy
}

// cause returns the most likely reason for which in has the key in this partition.
func (p *placement[K]) cause(in, other *placedInput[K], key K) string {
	own, theirs := bytes.Clone(in.encode(key)), bytes.Clone(other.encode(key))
	placing := in.candidates().placing(own, p.partition, p.count)
	if placing&other.candidates() != 0 {
		return fmt.Sprintf("the key codecs differ: %s writes the key as %.64q, and %s as %.64q",
			in.codecName, own, other.codecName, theirs)
	}
	if step := p.op.Step(); step.Topic == in.Topic.Name && step.Record.Key != nil {
		raw := PartitionKey(in.codec, step.Record.Key)
		decoded, ok := tryDecode(in.codec, step.Record.Key)
		if ok && !bytes.Equal(raw, own) && bytes.Equal(in.encode(decoded), own) {
			return fmt.Sprintf("the producer wrote the key as %.64q, but the codec writes %.64q", raw, own)
		}
	}
	cause := "the producer has a custom partitioner or spells keys differently from the codec, " +
		"or the topic had fewer partitions when the key was written"
	if placing != 0 {
		cause = fmt.Sprintf("the producer probably uses %v, unless the topic had fewer partitions "+
			"when the key was written", placing)
	}
	if in.Processed {
		return "a processor with KeepsKey has changed the key, or " + cause
	}
	return cause
}

func (p *placement[K]) warn(in, other *placedInput[K], key K) {
	p.op.Warn("cannot verify that the inputs are co-partitioned; keys miss their partners unless all "+
		"producers have the same partitioner, key encoding and partition count",
		"topic", in.topics(), "other_topic", other.topics(), "partition", p.partition,
		"key", fmt.Sprintf("%.64q", in.encode(key)), "remedy", in.remedy(other))
}

// topics names the topics whose producers placed the input's keys.
func (in *placedInput[K]) topics() string {
	var names []string
	for _, t := range in.Placed {
		names = append(names, t.Name)
	}
	return strings.Join(names, " or ")
}
