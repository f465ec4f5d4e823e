package budget

// Kind is a class of state with its own metric.
type Kind int

// The kinds of state. Those from FetchSessions on are caches, without which clients still work.
const (
	Producers Kind = iota
	Groups
	Transactions
	ShareState
	Quotas
	Segments
	FetchSessions
	Responses
	Metrics
	// Kinds is the number of kinds.
	Kinds
)

// String returns the kind's label in metrics and log messages.
func (k Kind) String() string {
	return [Kinds]string{"producers", "groups", "transactions", "share_state", "quotas",
		"segments", "fetch_sessions", "responses", "metrics"}[k]
}

// IsCache reports whether clients still work if state of this kind is rejected.
func (k Kind) IsCache() bool { return k >= FetchSessions }
