package controller

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/telemetry"
)

// subscriptionsMax limits client metrics subscriptions, as each client is matched against all.
const subscriptionsMax = 100

// Subscriptions lists the client-metrics resources in order; none without telemetry.enable.
func (v View) Subscriptions() (all []image.Resource) {
	if !v.Layers().Telemetry() {
		return nil
	}
	return slices.Collect(v.Image.Configured(record.ClientMetricsResource))
}

// checkSubscription validates the settings of a client-metrics resource.
func (a *alteration) checkSubscription(result *image.Config) *fault {
	const code = kafka.ErrInvalidRequest
	if a.resource.Name == "" {
		return faultf(code, "Subscription name can't be empty")
	}
	if len(result.Entries()) > 0 && len(a.view.Image.Config(a.resource).Entries()) == 0 {
		if a.budget.subscriptions == 0 {
			a.budget.subscriptions = len(a.view.Subscriptions())
		}
		if a.budget.subscriptions++; a.budget.subscriptions > subscriptionsMax {
			return faultf(kafka.ErrPolicyViolation,
				"The limit of %d client metrics subscriptions has been reached.", subscriptionsMax)
		}
	}
	for _, entry := range result.Entries() {
		if _, known := config.Subscription(entry.Name); !known {
			return faultf(code, "Unknown client metrics configuration: %s", entry.Name)
		}
		if max(len(a.resource.Name), len(entry.Value)) > configValueBytesMax {
			return faultf(code, "A subscription name or value is longer than %d bytes", configValueBytesMax)
		}
	}
	if _, code, problem := telemetry.Parse(result); problem != nil {
		return faultf(code, "%v", problem)
	}
	return nil
}
