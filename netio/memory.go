package netio

import (
	"math/bits"
	"os"
	"time"

	"odradek/core/assert"
)

// Sizes of the buffer pool.
const (
	// chunkBytes is the unit of allocation from the kernel: one huge page.
	chunkBytes = 1 << orderMax
	orderMax   = 21
	// orderMin is the order (log2 of the size) of the smallest buffer. Its 256 bytes fit a small
	// request or response.
	orderMin = 8
	// cachedBytesMax limits, for each buffer size, the free bytes that are cached for reuse instead of
	// merged into larger blocks. At the smallest size, the cache has enough buffers for all the
	// requests that wait for one group commit.
	cachedBytesMax = 256 << 10
	// largeBytesMax bounds the total size of the pooled buffers larger than chunkBytes.
	largeBytesMax = 16 << 20
	// trimInterval is how long memory must stay free before it is returned to the kernel. Mapping it
	// again costs a fault per page.
	trimInterval = time.Second
)

// buffer is a block of memory outside the Go heap, with a single owner. A buffer is passed several
// times per frame, so the struct is limited to four words, which the compiler keeps in registers.
type buffer struct {
	bytes []byte
	chunk *chunk // nil if the buffer is larger than a chunk and has its own mapping
}

// order returns log2 of the buffer's size. The buffer must belong to a chunk.
func (b buffer) order() int { return bits.TrailingZeros(uint(len(b.bytes))) }

// memory is a shard's buffer pool: a buddy allocator over huge pages, with a small cache for each
// size. Buffers larger than chunkBytes are mapped separately. The pool never touches new memory, so
// unwritten pages cost only address space.
type memory struct {
	chunks []*chunk
	// freeChunks is the number of empty chunks. idleChunks is the minimum of freeChunks since the last
	// trim, and thus the number of chunks that were not needed.
	freeChunks int
	idleChunks int
	cached     [orderMax + 1][]buffer
	large      []buffer
	largeBytes int
	// largeLimit is Config.PooledBytesMax.
	largeLimit int64
	// largeUsed counts the buffers taken from large since the last trim.
	largeUsed int
	// inUse is the number of allocated buffers.
	inUse int
}

// chunk is a huge page. Block i of order o is [i<<o, (i+1)<<o).
//
//	order 21  [                              0                              ]
//	order 20  [              0               |              1               ]
//	order 19  [      0       |       1       |       2      |       3       ]
//	...                                                     down to orderMin
type chunk struct {
	bytes []byte
	// free[o] is a bitmap of the free blocks of order o.
	//
	// Invariant: two buddies are never both set. They are merged into a block of the next order.
	free [orderMax + 1][]uint64
	// count[o] is the number of bits set in free[o]. Bit o of freeOrders is set if it is not zero.
	count      [orderMax + 1]int32
	freeOrders uint32
}

// orderFor returns the smallest order that holds size bytes.
func orderFor(size int) int {
	return max(orderMin, bits.Len(uint(max(size, 1)-1)))
}

// alloc returns a buffer of at least size bytes. Its bytes are nil if the kernel is out of memory.
func (m *memory) alloc(size int) buffer {
	if size > chunkBytes {
		return m.allocLarge(size)
	}
	order := orderFor(size)
	if cache := m.cached[order]; len(cache) > 0 {
		b := cache[len(cache)-1]
		m.cached[order] = cache[:len(cache)-1]
		m.inUse++
		return b
	}
	c := m.chunkWith(order)
	if c == nil {
		return buffer{}
	}
	if c.isEmpty() {
		m.freeChunks--
		m.idleChunks = min(m.idleChunks, m.freeChunks)
	}
	m.inUse++
	return c.split(order)
}

// free returns a buffer to the pool. Its bytes must not be used afterwards.
func (m *memory) free(b buffer) {
	m.inUse--
	assert.That(m.inUse >= 0, "no buffer is freed twice")
	if b.chunk == nil {
		m.freeLarge(b)
		return
	}
	order := b.order()
	cache := m.cached[order]
	if len(cache) < max(1, cachedBytesMax>>order) {
		m.cached[order] = append(cache, b)
		return
	}
	m.merge(b)
}

func (m *memory) merge(b buffer) {
	b.chunk.join(b)
	if b.chunk.isEmpty() {
		m.freeChunks++
	}
}

// trim unmaps the memory that has not been needed since the last trim. It is called about once per
// trimInterval.
func (m *memory) trim() {
	for order := range m.cached {
		for i, b := range m.cached[order] {
			m.merge(b)
			m.cached[order][i] = buffer{}
		}
		m.cached[order] = m.cached[order][:0]
	}
	kept := m.chunks[:0]
	for _, c := range m.chunks {
		if m.idleChunks > 0 && c.isEmpty() {
			m.idleChunks--
			m.freeChunks--
			unmapMemory(c.bytes)
			continue
		}
		kept = append(kept, c)
	}
	clear(m.chunks[len(kept):])
	m.chunks = kept
	m.idleChunks = m.freeChunks
	for len(m.large) > m.largeUsed {
		b := m.large[0]
		m.large = append(m.large[:0], m.large[1:]...)
		m.largeBytes -= len(b.bytes)
		unmapMemory(b.bytes)
	}
	m.largeUsed = 0
}

// canTrim reports whether the pool holds memory that a future trim could unmap.
func (m *memory) canTrim() bool { return m.freeChunks > 0 || len(m.large) > 0 }

// chunkWith returns the first chunk with a free block of at least the given order, or maps a new
// chunk. Preferring earlier chunks lets the later ones become empty, so that trim can unmap them.
func (m *memory) chunkWith(order int) *chunk {
	for _, c := range m.chunks {
		if c.freeOrders>>order != 0 {
			return c
		}
	}
	mapped := mapMemory(chunkBytes, chunkBytes)
	if mapped == nil {
		return nil
	}
	adviseHugePages(mapped)
	c := &chunk{bytes: mapped}
	for o := orderMin; o <= orderMax; o++ {
		c.free[o] = make([]uint64, max(1, chunkBytes>>o>>6))
	}
	c.set(orderMax, 0)
	m.chunks = append(m.chunks, c)
	m.freeChunks++
	return c
}

func (m *memory) allocLarge(size int) buffer {
	for i, b := range m.large {
		if len(b.bytes) >= size && len(b.bytes) <= 2*size {
			m.large[i] = m.large[len(m.large)-1]
			m.large = m.large[:len(m.large)-1]
			m.largeBytes -= len(b.bytes)
			m.largeUsed++
			m.inUse++
			return b
		}
	}
	const roundTo = 1 << 20
	mapped := mapMemory((size+roundTo-1)&^(roundTo-1), os.Getpagesize())
	if mapped != nil {
		m.inUse++
	}
	return buffer{bytes: mapped}
}

func (m *memory) freeLarge(b buffer) {
	total := int64(m.largeBytes + len(b.bytes))
	if total > largeBytesMax || m.largeLimit > 0 && total > m.largeLimit {
		unmapMemory(b.bytes)
		return
	}
	m.large = append(m.large, b)
	m.largeBytes += len(b.bytes)
}

// close unmaps all memory, unless a buffer is still in use: the buffer's owner may read it even
// after the shard has stopped.
func (m *memory) close() {
	if m.inUse > 0 {
		return
	}
	for _, c := range m.chunks {
		unmapMemory(c.bytes)
	}
	for _, b := range m.large {
		unmapMemory(b.bytes)
	}
	*m = memory{}
}

func (c *chunk) isEmpty() bool { return c.freeOrders&(1<<orderMax) != 0 }

func (c *chunk) set(order, index int) {
	c.free[order][index>>6] |= 1 << (index & 63)
	c.count[order]++
	c.freeOrders |= 1 << order
}

func (c *chunk) clear(order, index int) {
	c.free[order][index>>6] &^= 1 << (index & 63)
	c.count[order]--
	if c.count[order] == 0 {
		c.freeOrders &^= 1 << order
	}
}

func (c *chunk) isFree(order, index int) bool {
	return c.free[order][index>>6]&(1<<(index&63)) != 0
}

// split allocates a block of the given order from the smallest free block that is large enough.
func (c *chunk) split(order int) buffer {
	from := order + bits.TrailingZeros32(c.freeOrders>>order)
	index := c.first(from)
	c.clear(from, index)
	for from > order {
		from--
		index <<= 1
		c.set(from, index+1)
	}
	start := index << order
	return buffer{bytes: c.bytes[start : start+1<<order : start+1<<order], chunk: c}
}

func (c *chunk) first(order int) int {
	for i, word := range c.free[order] {
		if word != 0 {
			return i<<6 + bits.TrailingZeros64(word)
		}
	}
	assert.Unreachable("an order with a nonzero count has a free block")
	return 0
}

// join frees a block and repeatedly merges it with its buddy while the buddy is free.
func (c *chunk) join(b buffer) {
	order := b.order()
	index := c.offset(b.bytes) >> order
	assert.That(!c.isFree(order, index), "no buffer is freed twice")
	for order < orderMax && c.isFree(order, index^1) {
		c.clear(order, index^1)
		order++
		index >>= 1
	}
	c.set(order, index)
}
