package tiering

import (
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

const (
	// plansMax limits the blocks of a shard that read manifests and indexes at once.
	plansMax = 32
	// indexBytesMax bounds the cached indexes of a shard, which then cover about 30 GiB.
	indexBytesMax = 16 << 20
	// indexMemoryDivisor is the argument of MemoryShare for them.
	indexMemoryDivisor = 64
)

// plan chooses what a new block downloads: chunks from its offset on, or their whole segment.
func (b *block) plan(t *task.Task, manifest *remote.Manifest) error {
	p := b.partition
	m := p.manager
	e, err := p.segmentAt(t, manifest, b.offset)
	if err != nil {
		return err
	}
	// A download of the whole segment needs no index.
	var index remote.Index
	partial := b.offset > e.Base || b.gapEnd(e) < e.End || e.Bytes > withSlack(b.wantedBytes())
	if partial {
		if index, err = p.index(t, manifest, e); err != nil {
			return err
		}
	}
	end := b.gapEnd(e)
	if b.dropped || end <= b.offset {
		return errChanged
	}
	b.planned = true
	b.entry = e
	b.base, b.end = e.Base, e.End
	b.size = e.Bytes
	b.undivided = partial && len(index.Chunks) == 0 && e.Bytes > m.bucket.ChunkBytes
	m.World.Trace.Sometimes("a remote read downloads chunks", len(index.Chunks) > 0)
	if len(index.Chunks) > 0 {
		b.part = choosePart(index, b.offset, end, b.wantedBytes())
		b.base = max(e.Base, index.Before(b.part.First).End)
		b.end = index.Before(b.part.End).End
		b.size = b.part.Bytes()
	}
	return nil
}

// wantedBytes returns the size to plan for. Without a reader, a block has one chunk.
func (b *block) wantedBytes() int64 {
	if b.reader == nil {
		return 0
	}
	return b.reader.blockBytes()
}

// withSlack adds to a size what is too little to be worth another request.
func withSlack(size int64) int64 { return size + size/4 }

// gapEnd returns how far a segment's records, from the block's offset on, are in no other block.
func (b *block) gapEnd(e remote.Entry) kafka.Offset {
	end := e.End
	for _, other := range b.partition.blocks {
		if other.planned && other.end > b.offset {
			end = min(end, other.base)
		}
	}
	return end
}

// choosePart returns the first chunks of the offsets [from, end): about size bytes, at least one.
func choosePart(index remote.Index, from, end kafka.Offset, size int64) remote.Part {
	part := remote.Part{Index: index, First: index.Find(from), End: index.Find(end-1) + 1}
	if part.Bytes() <= withSlack(size) {
		return part
	}
	for part.End > part.First+1 && part.Bytes() > size {
		part.End--
	}
	return part
}

// segmentAt returns the segment with an offset that a manifest covers.
func (p *partition) segmentAt(t *task.Task, m *remote.Manifest, offset kafka.Offset) (
	remote.Entry, error) {
	entries, err := p.manager.bucket.Segments(t, m, offset, 1)
	if err != nil {
		return remote.Entry{}, err
	}
	return entries[0], nil
}

// index returns the index of a segment, which is empty if the segment must be downloaded whole.
func (p *partition) index(t *task.Task, manifest *remote.Manifest, e remote.Entry) (
	remote.Index, error) {
	m := p.manager
	key := manifest.Key(e.Name)
	index, known := m.cache.indexes.byKey[key]
	if known || !m.bucket.IsDivisible(e) {
		return index, nil
	}
	began := t.Now()
	index, err := m.bucket.Index(t, manifest, e)
	if err != nil {
		return index, err
	}
	if len(index.Chunks) > 0 {
		m.cache.link.latency = t.Now().Since(began)
	}
	m.cache.indexes.add(key, index)
	return index, nil
}

// indexCache keeps the indexes that were added last, including those derived from segments without
// one. Objects are immutable, so an index never becomes outdated.
type indexCache struct {
	byKey           map[string]remote.Index
	keys            []string
	bytes, bytesMax int
}

func (c *indexCache) add(key string, index remote.Index) {
	old, known := c.byKey[key]
	if len(old.Chunks) > 0 {
		return
	}
	if known {
		c.bytes -= indexBytes(old)
	} else {
		c.keys = append(c.keys, key)
	}
	c.byKey[key] = index
	c.bytes += indexBytes(index)
	for c.bytes > c.bytesMax && len(c.keys) > 1 {
		c.bytes -= indexBytes(c.byKey[c.keys[0]])
		delete(c.byKey, c.keys[0])
		c.keys = c.keys[1:]
	}
}

// indexBytes estimates the memory of a cached index.
func indexBytes(index remote.Index) int {
	const fixedBytes, entryBytes = 256, 32
	return fixedBytes + entryBytes*(len(index.Chunks)+len(index.Aborted))
}
