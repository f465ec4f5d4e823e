package checks

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/core/metadata/config"
	"odradek/sim/campaign/internal/shape"
)

// The code in settings_*.go decides which broker settings a user may fix for a run, and checks that
// they stay in force. Package shape applies them.

// ErrUnsafeSetting is documented as campaign.ErrUnsafeSetting.
var ErrUnsafeSetting = errors.New("a correct broker may fail")

// ParseSettings converts NAME=VALUE pairs to entries with canonical values. It also returns them
// with an error that wraps ErrUnsafeSetting.
func ParseSettings(pairs []string, workload string, nodes int) ([]config.Entry, error) {
	if len(pairs) == 0 {
		return nil, nil
	}
	var entries []config.Entry
	for _, pair := range pairs {
		e, err := parsePair(pair)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(entries, func(other config.Entry) bool { return other.Name == e.Name }) {
			return nil, fmt.Errorf("%s is given twice", e.Name)
		}
		if reason := whyNotInRun(e, workload, nodes); reason != "" {
			return nil, fmt.Errorf("%s=%s: %s", e.Name, e.Value, reason)
		}
		entries = append(entries, e)
	}
	if err := checkTogether(entries); err != nil {
		return nil, err
	}
	for _, e := range entries {
		if reason := whyUnsafe(e); reason != "" {
			return entries, fmt.Errorf("%s=%s: %s, so %w", e.Name, e.Value, reason, ErrUnsafeSetting)
		}
	}
	return entries, nil
}

func parsePair(pair string) (e config.Entry, err error) {
	e.Name, e.Value, _ = strings.Cut(pair, "=")
	if e.Name == "" || strings.TrimSpace(e.Value) == "" {
		return e, fmt.Errorf("expected NAME=VALUE, such as flush.policy=background, not %.100q", pair)
	}
	d, known := config.Broker(e.Name)
	if !known {
		// The broker's own error suggests the right name, but takes it for a flag.
		if _, _, err := config.Load(config.Sources{Flags: []config.Entry{e}}); err != nil {
			return e, errors.New(strings.TrimPrefix(err.Error(), "flag --"+e.Name+": "))
		}
	}
	if !known || d.Inert {
		return e, fmt.Errorf("%.100q has no effect on a simulated broker", e.Name)
	}
	for _, r := range reserved {
		if hasPrefix(e.Name, r.prefixes) {
			return e, fmt.Errorf("%s cannot be set: %s", e.Name, r.reason)
		}
	}
	_, isSupported := supported[e.Name]
	if own := shape.TopicSetting(e.Name); own != "" && !isSupported {
		return e, fmt.Errorf("%s cannot be set: the checks depend on each topic's own %s", e.Name, own)
	}
	e.Value, err = d.Canonical(e.Value)
	return e, err
}

// checkTogether loads the settings as a member of a cluster does, which compares related ones.
func checkTogether(entries []config.Entry) error {
	member := []config.Entry{
		{Name: config.QuorumVoters, Value: "1@broker-1:9093,2@broker-2:9093"},
		{Name: config.Listeners, Value: "PLAINTEXT://broker-1:9092,CONTROLLER://broker-1:9093"},
	}
	_, _, err := config.Load(config.Sources{Flags: append(member, entries...)})
	return err
}

// whyNotInRun returns the reason why a setting does not suit a workload or cluster size, or "".
func whyNotInRun(e config.Entry, workload string, nodes int) string {
	background := e == config.Entry{Name: config.FlushPolicy, Value: config.FlushBackground}
	minISR := 0
	if e.Name == config.MinInsyncReplicas {
		minISR, _ = strconv.Atoi(e.Value) // the value is canonical
	}
	switch {
	case workload == shape.Requests:
		return "the workload requests changes settings at random"
	case workload == shape.Model && shape.IsAlterable(e.Name):
		return "the workload model overrides this setting at random"
	case nodes == 1 && hasPrefix(e.Name, clusterPrefixes):
		return "it has no effect on a single broker; use --nodes 3"
	case minISR > nodes:
		return fmt.Sprintf("a run has only %d brokers", nodes)
	case minISR > 2 && workload == shape.Failover:
		return "the workload failover writes while one of three replicas is down"
	case workload == shape.Healing && minISR > 2:
		return "the workload healing writes to two replicas"
	case workload == shape.Healing && strings.HasPrefix(e.Name, "cluster.healing."):
		return "the workload healing chooses the healer's settings; to vary them, play " +
			"examples/scenarios/healing.scenario"
	case workload == shape.LostWrites && (background || minISR == 1):
		return "the workload lost-writes needs a durable copy of each record on a second disk"
	case background && nodes == 1 && workload != "" && workload != shape.Mixed:
		return "on a single broker, only the workload mixed allows for lost records; use --nodes 3"
	}
	return ""
}

// whyUnsafe returns the reason why the checks may fail under a setting, or "".
func whyUnsafe(e config.Entry) string {
	allowed, isSupported := supported[e.Name]
	number, err := strconv.ParseInt(e.Value, 10, 64)
	switch {
	case !isSupported:
		return "the clients and checks do not adapt to this setting"
	case e.Name == config.UncleanLeaderElection && e.Value == "true":
		return "unclean elections lose committed records, which the checks forbid"
	case err == nil && (number < allowed.low || number > allowed.high):
		return fmt.Sprintf("the checks assume a value from %d to %d", allowed.low, allowed.high)
	}
	return ""
}
