package broker

const (
	// By default, client state may use stateEighths/8 of the node's memory, but at least
	// stateBytesMin per shard.
	stateEighths  = 3
	stateBytesMin = 16 << 20
)

// limitClientState applies client.state.max.bytes to the shard's budget.
func (s *Shard) limitClientState() {
	shards := int64(s.ctx.World.Shards.Count())
	limit := int64(0)
	if configured := s.ctx.Node.ClientStateMaxBytes; configured > 0 {
		limit = max(configured/shards, 1)
	} else if s.ctx.MemoryBytes > 0 {
		limit = max(s.ctx.MemoryBytes/8*stateEighths/shards, stateBytesMin)
	}
	s.ctx.Budget.LimitBytes = limit
}
