package wiretag

// The tags of accepted losses.
const (
	// Losses is in a topic of a Metadata response with Ancestry, and holds its ancestry.Loss values.
	Losses = 10_001
	// Acceptance is in the topic of an ElectLeaders request, and holds a remote.Acceptance as JSON.
	Acceptance = 10_000
)
