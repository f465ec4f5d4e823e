package config

// Names of the client telemetry settings (KIP-714): two for a node and three for a subscription.
const (
	TelemetryEnable   = "telemetry.enable"
	TelemetryMaxBytes = "telemetry.max.bytes"

	SubscriptionInterval = "interval.ms"
	SubscriptionMatch    = "match"
	SubscriptionMetrics  = "metrics"
)

// FromSubscription is the Source of a client metrics subscription's own settings.
const FromSubscription Source = 7

func telemetryDefinitions() []Definition {
	return []Definition{
		{Name: TelemetryEnable, Type: Boolean, Default: "false",
			Doc: "Whether clients may push their own metrics, which are then served at " +
				MetricsListener + ". Set it on all nodes. Kafka has metric.reporters instead."},
		{Name: TelemetryMaxBytes, Type: Int, Default: "1048576", check: least(1),
			Doc: "The maximum size in bytes of one client metrics push, both before and after" +
				" decompression."},
	}
}

// Subscriptions returns the subscription setting definitions, sorted by name.
func Subscriptions() []Definition {
	return []Definition{
		{Name: SubscriptionInterval, Type: Int, Default: "300000",
			Doc: "The push interval in milliseconds, from 100 ms to 1 hour."},
		{Name: SubscriptionMatch, Type: List,
			Doc: "The clients that the subscription applies to, as a list of PROPERTY=REGEX. All" +
				" entries must match. An empty list matches every client. The properties are" +
				" client_id, client_instance_id, client_software_name, client_software_version," +
				" client_source_address and client_source_port. Each may have one RE2 pattern."},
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
