package flow

import (
	"bytes"
	"fmt"
	"strings"

	"odradek/client/gateway"
)

const errNotCopartitioned gateway.PermanentError = "the inputs are not co-partitioned"

const placementRemedy = "read each input topic with From(...).Repartition(name, 0), followed by " +
	"ToTable for a table, and give all inputs the same key codec (WithCodecs before Repartition); " +
	"then reset the application (odradek streams reset) or choose a new application ID, because " +
	"stored rows do not move. If every key does meet its partners, call " +
	"AssumeCopartitioned on the stream of either topic instead, before ToTable and after any " +
	"Repartition"

const lookupRemedy = "a processor has looked up a key of another partition, whose row it cannot " +
	"see; call SelectKey with that key before Process, or use FromGlobalTable. If the row is " +
	"meant to be missed, call AssumeCopartitioned on the table's stream, before ToTable"

// stop returns the error for inputs that are proven to disagree.
func (in *placedInput[K]) stop(other *placedInput[K], finding string) error {
	return fmt.Errorf("%w: %s; %s", errNotCopartitioned, finding, in.remedy(other))
}

func (in *placedInput[K]) remedy(other *placedInput[K]) string {
	if in.role == lookupRole {
		return lookupRemedy
	}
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

func describeSightings[K any](own, other sighting[K]) string {
	place := fmt.Sprintf("is in partition %d of topic %s and", own.partition, own.list.in.topics())
	if own.list.in.role == lookupRole {
		place = fmt.Sprintf("is needed in partition %d, but is", own.partition)
	}
	return fmt.Sprintf("the key %.64q %s in partition %d of topic %s, so each task would have a part "+
		"of its result", own.key, place, other.partition, other.list.in.topics())
}

func (in *placedInput[K]) summary() string {
	if in.role == lookupRole {
		return "a lookup has missed" + in.finding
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
	case in.role == lookupRole:
		cause = "a task has only the rows of its own partition"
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
