package config

// Names of the settings of client telemetry: two of a node, three of a subscription (KIP-714).
const (
	TelemetryEnable   = "telemetry.enable"
	TelemetryMaxBytes = "telemetry.max.bytes"

	SubscriptionInterval = "interval.ms"
	SubscriptionMatch    = "match"
	SubscriptionMetrics  = "metrics"
)

// FromSubscription is the Source of what was set for a subscription to client metrics.
const FromSubscription Source = 7

func telemetryDefinitions() []Definition {
	return []Definition{
		{Name: TelemetryEnable, Type: Boolean, Default: "false", Importance: Low,
			Doc: "Whether clients may push their own metrics, which are then served at " +
				MetricsListener + ". Set it on all nodes. Kafka has metric.reporters instead."},
		{Name: TelemetryMaxBytes, Type: Int, Default: "1048576", Importance: Low, check: least(1),
			Doc: "The maximum size in bytes of one client metrics push, both before and after" +
				" decompression."},
	}
}

// Subscriptions returns the definitions of the settings of a subscription, by name.
func Subscriptions() []Definition {
	return []Definition{
		{Name: SubscriptionInterval, Type: Int, Default: "300000",
			Doc: "The push interval in milliseconds, from 100 ms to 1 hour."},
		{Name: SubscriptionMatch, Type: List,
			Doc: "The clients that the subscription applies to, as a list of PROPERTY=REGEX. All entries" +
				" must match. An empty list matches every client."},
		{Name: SubscriptionMetrics, Type: List,
			Doc: "The name prefixes of the metrics that clients push; * selects all metrics."},
	}
}

// Subscription returns the definition of one of Subscriptions; ok is false for other names.
func Subscription(name string) (definition *Definition, ok bool) {
	return find(Subscriptions(), name)
}

// Telemetry reports whether the node receives client metrics.
func (l Layers) Telemetry() bool {
	value, _, _ := l.BrokerValue(TelemetryEnable)
	return value == "true"
}
