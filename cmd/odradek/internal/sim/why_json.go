package sim

import "odradek/core/kafka"

// jsonAnalysis is the --json form of `sim why`.
type jsonAnalysis struct {
	Seed     uint64         `json:"seed"`
	Rule     string         `json:"rule"`
	Reason   string         `json:"reason"`
	FailedAt kafka.Instant  `json:"failed_at_ns"`
	Runs     int            `json:"runs"`
	Points   []jsonPoint    `json:"points"`
	Rises    []jsonRise     `json:"rises"`
	Others   map[string]int `json:"other_failures"`
	// Needs is null if the analysis ended before it searched for them.
	Needs *jsonNeeds `json:"needs"`
}

type jsonPoint struct {
	At         kafka.Instant `json:"at_ns"`
	Runs       int           `json:"runs"`
	Same       int           `json:"same"`
	Other      int           `json:"other"`
	Likelihood float64       `json:"likelihood"`
	Low        float64       `json:"low"`
	High       float64       `json:"high"`
}

type jsonRise struct {
	From  jsonPoint `json:"from"`
	To    jsonPoint `json:"to"`
	Cause string    `json:"cause"`
}

type jsonNeeds struct {
	Minimal       bool        `json:"minimal"`
	Faults        []jsonFault `json:"faults"`
	FaultsBefore  int         `json:"faults_before"`
	Clients       []string    `json:"clients"`
	ClientsBefore int         `json:"clients_before"`
	Repeats       *jsonPoint  `json:"repeats"`
}

type jsonFault struct {
	Kind      string        `json:"kind"`
	Chosen    kafka.Instant `json:"chosen_at_ns"`
	At        kafka.Instant `json:"at_ns"`
	Node      string        `json:"node"`
	Text      string        `json:"text"`
	Confirmed bool          `json:"confirmed"`
	With      *jsonPoint    `json:"with"`
	Without   *jsonPoint    `json:"without"`
}

func newJSONAnalysis(seed uint64, a *analysis) *jsonAnalysis {
	j := &jsonAnalysis{Seed: seed, Rule: a.Failure.Rule, Reason: a.Failure.Error(),
		FailedAt: a.Failure.At, Runs: a.Runs, Rises: []jsonRise{}, Others: map[string]int{}}
	for _, p := range a.Points {
		j.Points = append(j.Points, newJSONPoint(p))
	}
	for _, r := range a.Rises {
		j.Rises = append(j.Rises, jsonRise{newJSONPoint(r.From), newJSONPoint(r.To), r.Cause})
	}
	for _, other := range a.Others {
		j.Others[other.Name] = other.Count
	}
	if n := a.Needs; n != nil {
		j.Needs = &jsonNeeds{Minimal: n.Minimal, Faults: []jsonFault{}, FaultsBefore: n.FaultsBefore,
			Clients: append([]string{}, n.Clients...), ClientsBefore: n.ClientsBefore,
			Repeats: measured(n.Repeats)}
		for _, f := range n.Faults {
			j.Needs.Faults = append(j.Needs.Faults,
				jsonFault{f.Kind.String(), f.Chosen, f.At, f.Node, f.Text, f.Confirmed(),
					measured(f.With), measured(f.Without)})
		}
	}
	return j
}

// measured returns nil for a point without runs.
func measured(p whyPoint) *jsonPoint {
	if p.Runs == 0 {
		return nil
	}
	return new(newJSONPoint(p))
}

func newJSONPoint(p whyPoint) jsonPoint {
	share := func(thousandths int) float64 { return float64(thousandths) / 1000 }
	low, high := p.Interval()
	return jsonPoint{p.At, p.Runs, p.Same, p.Other, share(p.Likelihood()), share(low), share(high)}
}
