package recovery

import (
	"hash/crc32"

	"odradek/client/gateway"
	"odradek/streams/internal/graph"
)

// checkpointHeader is short, because compaction keeps it with its record.
const checkpointHeader = "commit"

// Checkpoint describes a commit. It is a header of the commit's last record in each changelog, so a
// changelog shows which input its state belongs to, wherever it ends.
type Checkpoint struct {
	Identity uint32
	// Positions has the offsets of the task's inputs, sorted by topic.
	Positions []int64
	Metadata  string // the task's own
	// Stores is in the order of graph.Subtopology.Stores.
	Stores []StoreMark
}

// StoreMark is the part of a Checkpoint that concerns one store.
type StoreMark struct {
	Before  int64 // the changelog's end before the commit
	Written bool  // the commit has records in the changelog
	Total   int64 // Facts.Totals after the commit
}

// IdentityOf identifies what the lists of a Checkpoint refer to, given the IDs of its inputs.
func IdentityOf(inputs [][16]byte, stores []*graph.Store) (sum uint32) {
	for _, id := range inputs {
		sum = crc32.Update(sum, crc32.IEEETable, id[:])
	}
	for _, s := range stores {
		sum = crc32.Update(sum, crc32.IEEETable, []byte(s.Changelog))
	}
	return sum
}

// Header returns the encoded checkpoint.
func (c Checkpoint) Header() gateway.Header {
	var e encoder
	e.number(int64(c.Identity))
	e.numbers(c.Positions)
	e.text(c.Metadata)
	e.count(len(c.Stores))
	for _, s := range c.Stores {
		e.number(s.Before)
		e.flag(s.Written)
		e.number(s.Total)
	}
	return gateway.Header{Key: checkpointHeader, Value: e}
}

// checkpointOf returns the encoded checkpoint of a record, or nil.
func checkpointOf(r gateway.Record) []byte {
	for _, h := range r.Headers {
		if h.Key == checkpointHeader {
			return h.Value
		}
	}
	return nil
}

func decodeCheckpoint(data []byte) (c Checkpoint, ok bool) {
	d := decoder{data: data}
	c.Identity = uint32(d.number())
	c.Positions = d.numbers()
	c.Metadata = d.text()
	for range d.count() {
		c.Stores = append(c.Stores, StoreMark{Before: d.number(), Written: d.flag(), Total: d.number()})
	}
	return c, !d.failed
}
