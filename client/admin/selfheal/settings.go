package selfheal

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/core/base/units"
	"odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
)

const (
	pauseMax = 7 * 24 * time.Hour
	delayMax = 365 * 24 * time.Hour
)

// Modes returns the modes, from the least to the most active.
func Modes() []string {
	return []string{healingconfig.Off, healingconfig.Plan, healingconfig.Repair, healingconfig.Balance}
}

// ParseMode validates a mode.
func ParseMode(text string) (string, error) {
	if mode := strings.ToLower(text); slices.Contains(Modes(), mode) {
		return mode, nil
	}
	return "", fmt.Errorf("unknown mode %.60q: expected one of %s", text, strings.Join(Modes(), ", "))
}

// ParsePause parses the length of a maintenance pause.
func ParsePause(text string) (time.Duration, error) { return parseTime("pause", text, pauseMax) }

// ParseDelay parses the time for which a broker or directory may be unavailable.
func ParseDelay(text string) (time.Duration, error) { return parseTime("delay", text, delayMax) }

func parseTime(noun, text string, limit time.Duration) (time.Duration, error) {
	d, err := units.ParseDuration(text)
	if err == nil && (d < time.Second || d > limit) {
		err = fmt.Errorf("the %s must be from 1 s to %s, not %s", noun, units.Duration(limit),
			units.Duration(d))
	}
	return d, err
}

// SetMode prepares a change to a result of ParseMode.
func (h *Healer) SetMode(ctx context.Context, mode string) (Change, error) {
	u := update{
		AlterConfig: set(healingconfig.Mode, mode),
		isShown:     func(s *healing.Status) bool { return s.ConfiguredMode == mode },
		result:      "the healing mode is " + mode,
	}
	isMixed := slices.ContainsFunc(h.Status.Obstacles,
		func(o healing.Obstacle) bool { return o.Kind == healing.MixedVersions })
	if isMixed && movesReplicas(mode) {
		u.result += ", but acts as plan until every node is upgraded"
	}
	if mode == h.Status.ConfiguredMode {
		return h.prepare(ctx, u)
	}
	return h.prepare(ctx, u, fmt.Sprintf("change the healing mode from %s to %s, in which the "+
		"controller %s", h.Status.ConfiguredMode, mode, DescribeMode(mode)))
}

func movesReplicas(mode string) bool {
	return mode == healingconfig.Repair || mode == healingconfig.Balance
}

// SetDelay prepares a change to a result of ParseDelay.
func (h *Healer) SetDelay(ctx context.Context, delay time.Duration) (Change, error) {
	u := update{
		AlterConfig: set(healingconfig.Delay, delay.Milliseconds()),
		isShown:     func(s *healing.Status) bool { return s.DelayMs == delay.Milliseconds() },
		result:      "the healing delay is " + units.Duration(delay),
	}
	if u.isShown(h.Status) {
		return h.prepare(ctx, u)
	}
	return h.prepare(ctx, u, fmt.Sprintf("count a broker or directory as lost after %s instead of %s",
		units.Duration(delay), Time(h.Status.DelayMs)))
}

// pauseTolerance allows for rounding, and for the resolution of the controller's clock.
const pauseTolerance = 500 * time.Millisecond

// Pause prepares a pause for a result of ParsePause. It replaces any current pause.
func (h *Healer) Pause(ctx context.Context, length time.Duration) (Change, error) {
	start := time.Now()
	isShown := func(s *healing.Status) bool {
		elapsed := length - time.Duration(s.PauseMs)*time.Millisecond
		return elapsed >= 0 && elapsed <= time.Since(start)+pauseTolerance
	}
	u := update{
		AlterConfig: set(healingconfig.Pause, length.Milliseconds()),
		isShown:     isShown,
		result:      "healing is paused for " + units.Duration(length),
	}
	if len(h.Status.Running) > 0 {
		u.result += "; moves in flight continue"
	}
	return h.prepare(ctx, u)
}

// Resume prepares the end of a maintenance pause.
func (h *Healer) Resume(ctx context.Context) (Change, error) {
	u := update{
		AlterConfig: kadm.AlterConfig{Op: kadm.DeleteConfig, Name: healingconfig.Pause},
		isShown:     func(s *healing.Status) bool { return s.PauseMs == 0 },
		result:      "the maintenance pause has ended",
	}
	if h.Status.PauseMs == 0 {
		u.result = "there was no maintenance pause"
	}
	for _, o := range h.Status.Obstacles {
		if o.Kind == healing.MassFailure {
			u.result += ", but a mass failure keeps healing paused"
		}
	}
	return h.prepare(ctx, u)
}
