package engine

// health tracks whether the engine reaches its cluster.
type health struct{}
