package config

// Names of the quota settings.
const (
	QuotaWindowNum               = "quota.window.num"
	QuotaWindowSeconds           = "quota.window.size.seconds"
	ControllerQuotaWindowNum     = "controller.quota.window.num"
	ControllerQuotaWindowSeconds = "controller.quota.window.size.seconds"
	MaxConnectionCreationRate    = "max.connection.creation.rate"
)

func quotaDefinitions() []Definition {
	return []Definition{
		{Name: QuotaWindowNum, Type: Int, Default: "11", check: least(1),
			Doc: "The number of quota windows. A client can burst by the unused quota of this many" +
				" windows minus one, and of at least one window."},
		{Name: QuotaWindowSeconds, Type: Int, Default: "1", check: least(1),
			Doc: "The duration in seconds of each window; see " + QuotaWindowNum + "."},
		{Name: ControllerQuotaWindowNum, Type: Int, Default: "11", check: least(1),
			Doc: "The number of windows of unused controller_mutation_rate quota that a client can use in" +
				" a burst."},
		{Name: ControllerQuotaWindowSeconds, Type: Int, Default: "1",
			check: least(1), Doc: "The duration in seconds of each window; see " +
				ControllerQuotaWindowNum + "."},
		{Name: MaxConnectionCreationRate, Type: Int, Default: "2147483647",
			Update: ClusterWide, Scope: PerListener, check: least(0),
			Doc: "The maximum number of new connections per second. Connections over the limit are" +
				" delayed. A per-listener limit applies in addition. The node-wide limit exempts the" +
				" inter-broker listener if there are other client listeners."},
	}
}

// Integer returns the value of an integer node setting. ok is false if it has none.
func (l Layers) Integer(name string) (value int64, ok bool) {
	text, _, ok := l.BrokerValue(name)
	if !ok {
		return 0, false
	}
	return number(text), true
}
