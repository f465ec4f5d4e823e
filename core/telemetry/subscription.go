package telemetry

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/pattern"
)

// The range of push intervals, and the default for a client without a subscription.
const (
	intervalMin     = 100 * time.Millisecond
	intervalMax     = time.Hour
	intervalDefault = 5 * time.Minute
)

// allMetrics is the prefix that matches all metrics.
const allMetrics = "*"

// Client holds the properties that subscriptions match.
type Client struct {
	InstanceID, ID, SoftwareName, SoftwareVersion, Address, Port string
}

func (c *Client) property(name string) (value string, ok bool) {
	value, ok = map[string]string{"client_instance_id": c.InstanceID, "client_id": c.ID,
		"client_software_name": c.SoftwareName, "client_software_version": c.SoftwareVersion,
		"client_source_address": c.Address, "client_source_port": c.Port}[name]
	return value, ok
}

// Subscription is one client-metrics resource.
type Subscription struct {
	metrics  []string
	interval time.Duration
	// match has at most one selector per property.
	match []selector
}

type selector struct {
	property string
	pattern  pattern.Pattern
}

// Parse parses a subscription. For an invalid one it returns Kafka's error code and message.
func Parse(settings config.Overrides) (s Subscription, code kafka.ErrorCode, problem error) {
	values := map[string]string{}
	for _, d := range config.Subscriptions() {
		value, set := settings.Get(d.Name)
		if !set {
			value = d.Default
		}
		if values[d.Name], problem = d.Canonical(value); problem != nil {
			return s, kafka.ErrInvalidConfig, problem
		}
	}
	millis, _ := strconv.ParseInt(values[config.SubscriptionInterval], 10, 64) // already validated
	if s.interval = kafka.Milliseconds(millis); s.interval < intervalMin || s.interval > intervalMax {
		return s, kafka.ErrInvalidRequest, validationError(fmt.Sprintf(
			"Invalid value %d for interval.ms,"+
				" interval must be between 100 and 3600000 (1 hour)", millis))
	}
	s.metrics = items(values[config.SubscriptionMetrics])
	for _, item := range items(values[config.SubscriptionMatch]) {
		name, text, _ := strings.Cut(item, "=")
		name = strings.TrimSpace(name)
		_, known := new(Client).property(name)
		compiled, reason := pattern.Compile(strings.TrimSpace(text))
		twice := slices.ContainsFunc(s.match, func(m selector) bool { return m.property == name })
		if !known || twice || reason != "" || text == "" || strings.Contains(text, "=") {
			return s, kafka.ErrInvalidConfig, validationError("Illegal client matching pattern: " + item)
		}
		s.match = append(s.match, selector{name, compiled})
	}
	return s, kafka.None, nil
}

// validationError is an error with Kafka's message text.
type validationError string

// Error implements error.
func (r validationError) Error() string { return string(r) }

func items(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' })
}

// propertyBytesMax is the longest value that is matched; a longer one matches no pattern.
const propertyBytesMax = 1024

func (s *Subscription) matches(c *Client) bool {
	for _, m := range s.match {
		value, _ := c.property(m.property)
		if len(value) > propertyBytesMax || !m.pattern.Matches(value) {
			return false
		}
	}
	return true
}

// Assignment is the combination of all subscriptions that match one client.
type Assignment struct {
	// ID changes whenever the other fields do.
	ID int32
	// Metrics is a sorted list of metric name prefixes.
	Metrics  []string
	Interval time.Duration
}

// Assign merges the subscriptions that match a client: all their metrics, at the shortest interval.
func Assign(all []Subscription, c *Client) (a Assignment) {
	var intervals []time.Duration
	for i := range all {
		if all[i].matches(c) {
			a.Metrics, intervals = append(a.Metrics, all[i].metrics...), append(intervals, all[i].interval)
		}
	}
	if a.Interval = intervalDefault; len(intervals) > 0 {
		a.Interval = slices.Min(intervals)
	}
	slices.Sort(a.Metrics)
	if a.Metrics = slices.Compact(a.Metrics); slices.Contains(a.Metrics, allMetrics) {
		a.Metrics = []string{allMetrics}
	}
	a.ID = int32(crc32.ChecksumIEEE(fmt.Appendf(nil, "%q %d %s", a.Metrics, a.Interval, c.InstanceID)))
	return a
}

// Wants reports whether the assignment includes a metric.
func (a *Assignment) Wants(name string) bool {
	return slices.ContainsFunc(a.Metrics, func(prefix string) bool {
		return prefix == allMetrics || strings.HasPrefix(name, prefix)
	})
}

// Push is one PushTelemetry request.
type Push struct {
	User       string
	Client     Client
	Assignment Assignment
	// Terminating is set on the client's final push.
	Terminating bool
	// Metrics is OpenTelemetry's MetricsData, decompressed.
	Metrics []byte
}
