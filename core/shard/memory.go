package shard

// Divisors for MemoryShare. The other shares of the memory limit are defined where they are used:
// 1/8 each for follower fetches and unsent responses, 1/4 for connections, and 5/8 for client state
// and metadata together. Socket buffers and the page cache also count towards a cgroup's limit. A
// limit only lowers defaults, and a request that exceeds its buffer limit is processed alone.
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
