package shard

// Divisors for MemoryShare. docs/operate/memory.md has the whole budget.
const (
	RequestMemoryDivisor     = 16
	JournalMemoryDivisor     = 16
	CleanerMemoryDivisor     = 8
	WriteBufferMemoryDivisor = 32
)

// MemoryShare returns the size limit in bytes of a per-shard buffer. It returns usual, the default
// limit, unless the buffers of all shards would then exceed 1/divisor of the node's memory. The
// result is positive, but may be smaller than one batch.
func (c *Context) MemoryShare(divisor, usual int) int {
	if c.MemoryBytes <= 0 {
		return usual
	}
	share := c.MemoryBytes / int64(divisor*c.World.Shards.Count())
	c.World.Trace.Sometimes("the memory limit lowers a buffer limit", share < int64(usual))
	return int(max(1, min(share, int64(usual))))
}
