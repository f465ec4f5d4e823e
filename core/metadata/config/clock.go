package config

const clockProbationMs = "clock.probation.ms"

func clockDefinitions() []Definition {
	return []Definition{
		{Name: clockProbationMs, Type: Long, Default: "300000", Update: ClusterWide, check: least(0),
			Doc: "How long a node waits before it deletes by the new time, after a jump forward of the" +
				" system clock that no majority of the nodes contradicts. A long downtime or a suspend is" +
				" such a jump. Meanwhile data expires by the old time, or not at all if the jump exceeds" +
				" 15 minutes. The new time then deletes records even if it is wrong. A change applies" +
				" to a running probation."},
	}
}
