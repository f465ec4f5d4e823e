package engine

import (
	"log/slog"
	"time"

	"odradek/client/gateway"
	"odradek/netio/wait"
)

const (
	backoffMin = 20 * time.Millisecond
	backoffMax = 500 * time.Millisecond
	// logInterval is the minimum time between repetitions of a warning or a progress message.
	logInterval = 10 * time.Second
)

// backoff counts failures, each of which doubles the delay.
type backoff int

func (b *backoff) next() time.Duration {
	*b++
	return wait.Backoff(int(*b), backoffMin, backoffMax)
}

// limitedLogger keeps an outage or a run of bad records from flooding the log.
type limitedLogger struct {
	*slog.Logger
	clock gateway.Clock
	last  map[string]time.Time // when each message was last logged; bounded, as messages are constants
}

func newLimitedLogger(logger *slog.Logger, clock gateway.Clock) *limitedLogger {
	return &limitedLogger{logger, clock, map[string]time.Time{}}
}

func (l *limitedLogger) warnLimited(message string, args ...any) {
	if now := l.clock.Now(); now.Sub(l.last[message]) >= logInterval {
		l.last[message] = now
		l.Warn(message, args...)
	}
}
