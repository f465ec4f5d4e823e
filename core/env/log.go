package env

// Level is the severity of a log event. The values are those of log/slog.
type Level int

// The levels, in increasing severity.
const (
	LevelDebug Level = -4
	LevelInfo  Level = 0
	LevelWarn  Level = 4
	LevelError Level = 8
)

// Log receives the events that an operator reads. The world adds the time, filters by level and
// limits repeats. A nil Log discards everything.
//
// The message is a constant. What varies goes into attrs, which alternate between string keys and
// values, as in log/slog. Values are formatted before the call returns and never contain secrets.
// Passing them allocates, so the data path logs only failures and changes of state.
type Log func(level Level, message string, attrs ...any)

// Debug logs detail that is off by default.
func (l Log) Debug(message string, attrs ...any) { l.emit(LevelDebug, message, attrs) }

// Info logs an expected change of state.
func (l Log) Info(message string, attrs ...any) { l.emit(LevelInfo, message, attrs) }

// Warn logs a fault that the node works around or waits out.
func (l Log) Warn(message string, attrs ...any) { l.emit(LevelWarn, message, attrs) }

// Error logs a fault that needs an operator. The attribute "remedy" says what to do.
func (l Log) Error(message string, attrs ...any) { l.emit(LevelError, message, attrs) }

func (l Log) emit(level Level, message string, attrs []any) {
	if l != nil {
		l(level, message, attrs...)
	}
}
