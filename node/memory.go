package node

import "runtime"

const (
	// shardMemoryBytes is the memory per shard below which the default number of shards is reduced.
	// Each shard has staging, codec and network buffers that cannot shrink.
	shardMemoryBytes = 128 << 20
	// poolMemoryDivisor gives the part of the memory that may hold large free network buffers.
	poolMemoryDivisor = 32
)

// defaultShards returns the number of shards if the setting is 0.
func (r *runner) defaultShards() int {
	shards := runtime.GOMAXPROCS(0) // unlike NumCPU, this reflects a container's CPU quota
	if r.memory.Bytes == 0 {
		return shards
	}
	return int(max(1, min(int64(shards), r.memory.Bytes/shardMemoryBytes)))
}

// pooledBytesMax returns netio.Config.PooledBytesMax.
func (r *runner) pooledBytesMax() int64 {
	return r.memory.Bytes / int64(poolMemoryDivisor*r.node.Shards)
}

func (r *runner) logMemoryLimit() {
	if r.memory.Bytes == 0 {
		return
	}
	r.events().Info("sizing buffers for the memory limit", "limit_bytes", r.memory.Bytes,
		"source", r.memory.Source, "shards", r.node.Shards)
	if r.memory.Bytes/int64(r.node.Shards) < shardMemoryBytes {
		r.events().Warn("the memory limit may be too low for heavy load",
			"remedy", "allow 128 MiB per shard")
	}
}
