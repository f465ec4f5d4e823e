package config

const clockProbationMs = "clock.probation.ms"

func clockDefinitions() []Definition {
	return []Definition{
		{Name: clockProbationMs, Type: Long, Default: "300000", Importance: Low, Update: ClusterWide,
			check: least(0),
			Doc: "How long time-based deletion stays suspended after a jump of the system clock that" +
				" no majority of the nodes contradicts. A long downtime or a suspend is such a jump. The" +
				" new time is then accepted, and deletes records even if it is wrong. A change applies" +
				" to a running probation."},
	}
}
