package apprun

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"odradek/core/batch"
)

// generate sets the input to JSON records with the IDs "r1", "r2" and so on. The inputs take turns,
// and the records of one turn share a key, so that a join finds them.
func (p *PipelinePlan) generate() {
	wanted := max(int(p.Duration/defaultInterval), 10*p.Partitions)
	count := cmp.Or(p.Count, min(wanted, InputRecordsMax/len(p.Inputs)))
	for turn := range count {
		for _, topic := range p.Inputs {
			n := len(p.records) + 1
			id := fmt.Sprint("r", n)
			key := cmp.Or(p.sharedKey(turn, count), id)
			r := Record{
				Key:     []byte(key),
				Value:   fmt.Appendf(nil, `{"id":%q,"key":%q,"amount":%d}`, id, key, n),
				Headers: []batch.Header{{Key: "id", Value: []byte(id)}},
			}
			p.records = append(p.records, plannedRecord{Record: r, topic: topic, number: turn + 1})
		}
	}
}

// sharedKey returns the key of one of count turns, or "" if keys do not repeat.
func (p *PipelinePlan) sharedKey(turn, count int) string {
	switch {
	case p.Ordered:
		// Consecutive records share a key, so that they are often processed at the same time.
		keys := cmp.Or(p.Keys, max(1, min(2*p.Partitions, count/2)))
		return fmt.Sprint("k", 1+turn/3%keys)
	case p.Keys > 0:
		return fmt.Sprint("k", 1+turn%p.Keys)
	case len(p.Inputs) > 1:
		return fmt.Sprint("k", 1+turn)
	}
	return ""
}

// interleave sets the input to the given records, so that each topic's are spread over the run.
func (p *PipelinePlan) interleave() {
	counts := map[string]int{}
	for i, topic := range p.Inputs {
		counts[topic] = len(p.Records[i])
		for j, r := range p.Records[i] {
			p.records = append(p.records, plannedRecord{Record: r, topic: topic, number: j + 1})
		}
	}
	share := func(r plannedRecord) float64 { return float64(r.number-1) / float64(counts[r.topic]) }
	slices.SortStableFunc(p.records, func(a, b plannedRecord) int {
		return cmp.Compare(share(a), share(b))
	})
}

// identify finds the ID of each input record. The built-in check needs IDs that the output repeats.
// Any other check only names records, so it accepts an input without them.
func (p *PipelinePlan) identify() error {
	generatesSharedKeys := p.Records == nil && p.sharedKey(0, 1) != ""
	switch {
	case p.Match != "":
		return p.index(p.Match)
	case p.Ordered || generatesSharedKeys:
		return p.index("json:id")
	case p.comparesTopics():
		return p.index("key")
	case p.index("key") == nil || p.index("json:id") == nil:
		return nil
	}
	p.outputID = selector{}
	p.inputID = selector{}
	p.byID = map[string]int{}
	for i := range p.records {
		p.records[i].id = fmt.Sprint("r", i+1)
		p.byID[p.records[i].id] = i
	}
	return nil
}

// index takes the IDs from the given part of the records.
func (p *PipelinePlan) index(match string) error {
	if err := p.parseMatch(match); err != nil {
		return err
	}
	p.byID = map[string]int{}
	for i, r := range p.records {
		id, ok := p.inputID.of(r.Record)
		if !ok {
			return fmt.Errorf("input record %s has no %v to match the output by", p.place(i), p.inputID)
		}
		if other, taken := p.byID[id]; taken {
			return fmt.Errorf("input records %s and %s have the same %v, %.80q; match by a unique part",
				p.place(other), p.place(i), p.inputID, id)
		}
		p.records[i].id = id
		p.byID[id] = i
	}
	return nil
}

// place tells the user where a record is in the given input, as in "7" or "7 of orders".
func (p *PipelinePlan) place(index int) string {
	r := p.records[index]
	if len(p.Inputs) == 1 {
		return fmt.Sprint(r.number)
	}
	return fmt.Sprintf("%d of %s", r.number, r.topic)
}

// checkRecords rejects an input that is too large, or with which a check could not fail.
func (p *PipelinePlan) checkRecords() error {
	keys := map[[2]string]bool{}
	repeatsKey := false
	bytes := 0
	for _, r := range p.records {
		if r.Key != nil {
			key := [2]string{r.topic, string(r.Key)}
			repeatsKey = repeatsKey || keys[key]
			keys[key] = true
		}
		bytes += sizeOf(r.Record)
	}
	if bytes > InputBytesMax {
		return fmt.Errorf("the input has more than %d MiB", InputBytesMax>>20)
	}
	if p.Ordered && !repeatsKey {
		return errors.New("order per key cannot be checked, because no two input records share a key")
	}
	return nil
}

// Encode returns the stored form of each input record, and a plan that has them as they are decoded
// again. Their IDs are then spelled as in the output, whatever the spacing and order of the JSON.
func (p *PipelinePlan) Encode(codec Codec) (stored []Record, decoded *PipelinePlan, err error) {
	decoded = new(*p)
	decoded.records = slices.Clone(p.records)
	for i, r := range p.records {
		encoded, err := codec.Encode(r.topic, r.Record)
		if err != nil {
			return nil, nil, fmt.Errorf("encode input record %s: %w", p.place(i), err)
		}
		stored = append(stored, encoded)
		decoded.records[i].Record = codec.Decode(r.topic, encoded)
	}
	if err := decoded.identify(); err != nil {
		return nil, nil, fmt.Errorf("%w; the first value is decoded as %#.200q", err,
			decoded.records[0].Value)
	}
	return stored, decoded, nil
}

func sizeOf(r Record) int {
	size := len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		size += len(h.Key) + len(h.Value)
	}
	return size
}
