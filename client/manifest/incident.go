package manifest

import (
	"encoding/json"
	"fmt"
	"strings"

	"odradek/client/gateway"
)

// Incident is a restore after which the application cannot continue exactly once. Its records are
// in the Log, between the revisions, whose readers ignore them.
type Incident struct {
	// ID identifies the restore, so that an acceptance does not apply to a later one.
	ID          string   `json:"incident"`
	Differences []string `json:"differences"`
	// Accepted is set if the application may continue.
	Accepted bool `json:"accepted,omitempty"`
	// Settled identifies losses of records that were harmless or have been accepted.
	Settled []string `json:"settled,omitempty"`
}

// Incidents returns the records of incidents up to the last Refresh, oldest first.
func (l *Log) Incidents() (all []Incident, err error) {
	err = l.scanAll(func(r gateway.Record) {
		var i Incident
		if json.Unmarshal(r.Value, &i) == nil && i.ID != "" {
			all = append(all, i)
		}
	})
	return all, err
}

// Record appends an incident.
func (l *Log) Record(i Incident) error {
	value, _ := json.Marshal(i) // marshalling strings cannot fail
	_, err := l.write(value, l.Gateway.Now())
	return err
}

// IncidentError stops an instance until an operator has decided about an incident.
type IncidentError struct {
	Application string
	Incident
}

// Error lists the differences and the remedies.
func (e *IncidentError) Error() string {
	reset := "odradek streams reset " + e.Application
	return fmt.Sprintf(`%s of application %q: the restored topics and offsets disagree:
- %s
Stop all instances, run one of these commands, and start them again:
    to keep the state and accept these differences: %s --accept-restore --execute
    to rebuild the state from the remaining input, and write its output again: %s --execute`,
		ErrIncompatible, e.Application, strings.Join(e.Differences, "\n- "), reset, reset)
}

// Unwrap returns ErrIncompatible.
func (e *IncidentError) Unwrap() error { return ErrIncompatible }
