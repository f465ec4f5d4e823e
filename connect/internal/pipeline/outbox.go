package pipeline

import (
	"odradek/connect"
	"odradek/connect/data"
)

// IsOutbox reports whether a source's records for a topic reach an EventRouter. It follows an empty
// record through the routing transforms and their predicates.
func (s *Spec) IsOutbox(topic string) (reached bool) {
	probe := connect.Record{Topic: topic, Value: data.Value{Data: data.Map{}}}
	for _, step := range s.New().steps {
		if simpleName(step.class) == "EventRouter" {
			step.apply = func(*connect.Record, int64) (bool, error) {
				reached = true
				return true, nil
			}
		}
		if reroutes(step) {
			_, _ = step.run(&probe, connect.NoOffset) // one that needs a field keeps the topic
		}
	}
	return reached
}
