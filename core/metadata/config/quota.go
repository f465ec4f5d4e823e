package config

// Names of the settings of quotas.
const (
	QuotaWindowNum               = "quota.window.num"
	QuotaWindowSeconds           = "quota.window.size.seconds"
	ControllerQuotaWindowNum     = "controller.quota.window.num"
	ControllerQuotaWindowSeconds = "controller.quota.window.size.seconds"
	MaxConnectionCreationRate    = "max.connection.creation.rate"
)

// quotaDefinitions are the settings of quotas.
func quotaDefinitions() []Definition {
	return []Definition{
		{Name: QuotaWindowNum, Type: Int, Default: "11", Importance: Low, check: least(1),
			Doc: "A client may save unused quota for one window fewer than this, and at least for" +
				" one, and use it in a burst."},
		{Name: QuotaWindowSeconds, Type: Int, Default: "1", Importance: Low, check: least(1),
			Doc: "The length of a window of " + QuotaWindowNum + "."},
		{Name: ControllerQuotaWindowNum, Type: Int, Default: "11", Importance: Low, check: least(1),
			Doc: "For how many windows a client may save unused controller_mutation_rate."},
		{Name: ControllerQuotaWindowSeconds, Type: Int, Default: "1", Importance: Low,
			check: least(1), Doc: "The length of a window of " + ControllerQuotaWindowNum + "."},
		{Name: MaxConnectionCreationRate, Type: Int, Default: "2147483647", Importance: Medium,
			Update: ClusterWide, Scope: PerListener, check: least(0),
			Doc: "How many new connections a second the node serves; further ones wait. A" +
				" listener's own value applies in addition. The node's does not apply to the" +
				" inter-broker listener if there are others."},
	}
}

// Integer is a node's setting that is a whole number; ok is false if it has no value.
func (l Layers) Integer(name string) (value int64, ok bool) {
	text, _, ok := l.BrokerValue(name)
	if !ok {
		return 0, false
	}
	return number(text), true
}
