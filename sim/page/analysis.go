package page

import "odradek/core/kafka"

// Analysis tells when a run's failure became likely and which faults it needs, as found by
// `odradek sim why`.
type Analysis struct {
	// Points are in time order.
	Points []Point `json:"points"`
	// When introduces Rises, the intervals in which the likelihood rises.
	When  string `json:"when"`
	Rises []Mark `json:"rises,omitempty"`
	// What introduces Needs, the faults. Each is chosen at Mark.From and takes effect at Mark.To.
	What  string `json:"what"`
	Needs []Mark `json:"needs,omitempty"`
	// Notes are further sentences.
	Notes []string `json:"notes,omitempty"`
	// Until ends the time range at which the page opens.
	Until kafka.Instant `json:"until"`
}

// Point holds the outcomes of the runs that branch at one time. A point without runs stands for the
// failure itself.
type Point struct {
	At kafka.Instant `json:"at"`
	// Of the Runs, Same failed like the page's run and Other in another way.
	Runs  int `json:"runs"`
	Same  int `json:"same"`
	Other int `json:"other"`
	// Low and High bound the probability of the same failure with 95% confidence, in thousandths.
	Low  int `json:"low"`
	High int `json:"high"`
}

// Mark annotates a time range.
type Mark struct {
	From kafka.Instant `json:"from"`
	To   kafka.Instant `json:"to"`
	// Label is a letter, or empty. Detail optionally adds a line to Text.
	Label  string `json:"label"`
	Text   string `json:"text"`
	Detail string `json:"detail"`
}
