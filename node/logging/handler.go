package logging

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"odradek/core/env"
)

// Options configure a Handler.
type Options struct {
	// JSON selects one JSON object per line instead of text.
	JSON bool
	// Now is the clock for timestamps and rate limits.
	Now func() time.Time
	// OmitTime leaves the timestamp out, for a writer that adds its own.
	OmitTime bool
}

// Handler is a slog.Handler. Any thread may call its methods.
type Handler struct {
	*output
	// attrs come from WithAttrs. prefix holds the names from WithGroup and is prepended to each key,
	// as in "group.key".
	attrs  []slog.Attr
	prefix string
}

// output is shared by a Handler and those derived from it.
type output struct {
	now   func() time.Time
	level slog.LevelVar

	mutex   sync.Mutex
	writer  io.Writer
	next    slog.Handler // replaces writer if set
	format  *formatter
	limiter limiter
}

// New returns a handler at level INFO. It writes each line with one call to w, which must not
// block; see Queue.
func New(w io.Writer, o Options) *Handler {
	return &Handler{output: &output{now: o.Now, writer: w, format: newFormatter(o)}}
}

// Forward returns a handler that filters and rate-limits like New's, and then passes each record
// to next, which must not block.
func Forward(next slog.Handler, now func() time.Time) *Handler {
	return &Handler{output: &output{now: now, next: next, format: newFormatter(Options{})}}
}

// SetLevel sets the lowest level that is logged. DEBUG and below also lift the rate limit.
func (h *Handler) SetLevel(level env.Level) { h.level.Set(slog.Level(level)) }

// Log is an env.Log. Events with the same message share a rate limit.
func (h *Handler) Log(level env.Level, message string, attrs ...any) {
	if slog.Level(level) >= h.level.Level() {
		h.limited(message, h.record(level, message, attrs))
	}
}

// Always logs regardless of level and rate limit. It is for lines that other programs wait for, and
// for events that have their own rate limit.
func (h *Handler) Always(level env.Level, message string, attrs ...any) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.write(h.record(level, message, attrs))
}

// Limited logs regardless of level. Events of the same class share a rate limit.
func (h *Handler) Limited(class string, level env.Level, message string, attrs ...any) {
	h.limited(class, h.record(level, message, attrs))
}

// Notice logs a free-form warning from broker.Config.Notify. Notices that begin with the same word
// share a rate limit. The audit log has its own limit and cannot be silenced.
func (h *Handler) Notice(notice error) {
	text := notice.Error()
	word, _, _ := strings.Cut(text, " ")
	level := env.LevelWarn
	if errors.As(notice, new(env.Routine)) {
		level = env.LevelInfo
	}
	if word == "audit:" {
		h.Always(env.LevelInfo, "note: "+text)
	} else if slog.Level(level) >= h.level.Level() {
		class := strings.TrimRight(truncate(word), "0123456789") + " ..."
		h.limited(class, h.record(level, "note: "+text, nil))
	}
}

// Tick reports suppressed events if the rate limit's interval has ended. Call it about once a
// second, so that the count does not wait for the next event.
func (h *Handler) Tick() {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.limiter.advance(h.now(), h.write)
}

// Flush reports suppressed events now.
func (h *Handler) Flush() {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.limiter.report(h.now(), h.write)
}

// Enabled implements slog.Handler.
func (h *Handler) Enabled(_ context.Context, level slog.Level) bool {
	return level >= h.level.Level()
}

// Handle implements slog.Handler.
func (h *Handler) Handle(_ context.Context, r slog.Record) error {
	full := h.record(env.Level(r.Level), r.Message, nil)
	for a := range r.Attrs {
		full.AddAttrs(slog.Attr{Key: h.prefix + a.Key, Value: a.Value})
	}
	h.limited(truncate(r.Message), full)
	return nil
}

// WithAttrs implements slog.Handler.
func (h *Handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	all := slices.Clone(h.attrs)
	for _, a := range attrs {
		all = append(all, slog.Attr{Key: h.prefix + a.Key, Value: a.Value})
	}
	return &Handler{h.output, all, h.prefix}
}

// WithGroup implements slog.Handler.
func (h *Handler) WithGroup(name string) slog.Handler {
	return &Handler{h.output, h.attrs, h.prefix + name + "."}
}

func (h *Handler) record(level env.Level, message string, attrs []any) slog.Record {
	r := slog.NewRecord(h.now(), slog.Level(level), message, 0)
	r.AddAttrs(h.attrs...)
	r.Add(attrs...)
	return r
}

// limited writes a record unless the rate limit of its class suppresses it.
func (h *Handler) limited(class string, r slog.Record) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	r.Message = truncate(r.Message)
	h.limiter.advance(r.Time, h.write)
	if h.level.Level() <= slog.LevelDebug ||
		h.limiter.bucket(class, r.Level).admit(func() uint64 { return h.format.fingerprint(r) }) {
		h.write(r)
	}
}

func (h *Handler) write(r slog.Record) {
	if h.next == nil {
		_, _ = h.writer.Write(h.format.line(r)) // there is nowhere to report the error
		return
	}
	if !h.next.Enabled(context.Background(), r.Level) {
		return
	}
	// Copy the values: they may point into buffers that a shard reuses, and h.next may keep the
	// record.
	detached := slog.NewRecord(r.Time, r.Level, r.Message, 0)
	for a := range r.Attrs {
		if a = h.format.replace(nil, a); a.Value.Kind() == slog.KindAny {
			a.Value = slog.StringValue(a.Value.String())
		}
		detached.AddAttrs(a)
	}
	_ = h.next.Handle(context.Background(), detached) // there is nowhere to report it
}
