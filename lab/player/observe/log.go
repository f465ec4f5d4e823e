package observe

import (
	"fmt"
	"slices"

	"odradek/core/env"
)

// watchLog wraps a broker's log, which is the only source for the causes of some changes.
func (o *Observer) watchLog(n *nodeView, next env.Log) env.Log {
	return func(level env.Level, message string, attrs ...any) {
		if next != nil {
			next(level, message, attrs...)
		}
		if n.Up() && !n.Doomed() {
			o.narrateLogged(n, message, attrs)
		}
	}
}

func (o *Observer) narrateLogged(n *nodeView, message string, attrs []any) {
	value := func(key string) string {
		for pair := range slices.Chunk(attrs, 2) {
			if pair[0] == key {
				return fmt.Sprint(pair[1])
			}
		}
		return ""
	}
	switch message {
	case "group rebalance started":
		o.narrateRebalance(n, value("group"), value("cause"))
	case "a log directory is stalled":
		o.narrate(KindDisk, n.Name(), "detects that its disk has stalled")
	case "found a corrupt batch":
		o.narrate(KindDisk, n.Name(), "finds a corrupt batch at offset %s of %s-%s",
			value("offset"), value("topic"), value("partition"))
	case "repaired a corrupt batch from a peer":
		o.narrate(KindDisk, n.Name(), "repairs the batch at offset %s of %s-%s from another replica",
			value("offset"), value("topic"), value("partition"))
	}
}
