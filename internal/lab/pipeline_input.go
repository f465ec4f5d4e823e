package lab

import (
	"cmp"
	"errors"
	"fmt"

	"odradek/core/batch"
)

// generate sets the input to JSON records with the IDs "r1", "r2" and so on.
func (p *PipelinePlan) generate() {
	wanted := max(int(p.Duration/defaultInterval), 10*p.Partitions)
	count := cmp.Or(p.Count, min(wanted, InputRecordsMax))
	keys := max(1, min(2*p.Partitions, count/2))
	for n := 1; n <= count; n++ {
		id := fmt.Sprint("r", n)
		key := id
		if p.Ordered {
			// Consecutive records share a key, so that they are often processed at the same time.
			key = fmt.Sprint("k", 1+(n-1)/3%keys)
		}
		p.Records = append(p.Records, Record{
			Key:     []byte(key),
			Value:   fmt.Appendf(nil, `{"id":%q,"key":%q,"amount":%d}`, id, key, n),
			Headers: []batch.Header{{Key: "id", Value: []byte(id)}},
		})
	}
}

// index finds the ID of each input record. It rejects an input with which a check could not fail.
func (p *PipelinePlan) index() error {
	p.byID = map[string]int{}
	keys := map[string]bool{}
	repeatsKey := false
	bytes := 0
	for i, r := range p.Records {
		id, ok := p.inputID.of(r)
		if !ok {
			return fmt.Errorf("input record %d has no %v to match the output by", i+1, p.inputID)
		}
		if other, taken := p.byID[id]; taken {
			return fmt.Errorf("input records %d and %d have the same %v, %.80q; match by a unique part",
				other+1, i+1, p.inputID, id)
		}
		p.ids = append(p.ids, id)
		p.byID[id] = i
		if r.Key != nil {
			repeatsKey = repeatsKey || keys[string(r.Key)]
			keys[string(r.Key)] = true
		}
		bytes += sizeOf(r)
	}
	if bytes > InputBytesMax {
		return fmt.Errorf("the input has more than %d MiB", InputBytesMax>>20)
	}
	if p.Ordered && !repeatsKey {
		return errors.New("order per key cannot be checked, because no two input records share a key")
	}
	return nil
}

func sizeOf(r Record) int {
	size := len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		size += len(h.Key) + len(h.Value)
	}
	return size
}
