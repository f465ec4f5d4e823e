package shard

// Attachment holds the state that one component keeps for a connection. The state lives as long as
// the connection, and the request path reaches it without a map lookup.
type Attachment struct{ state any }

// Attached returns the state in a, which starts as the zero T.
func Attached[T any](a *Attachment) *T {
	if a.state == nil {
		a.state = new(T)
	}
	return a.state.(*T)
}
