package connectapi

import (
	"context"
	"log/slog"
)

// Logger returns a logger that scrubs messages and attributes before it passes them to next.
func (s *Scrubber) Logger(next *slog.Logger) *slog.Logger {
	return slog.New(scrubbingHandler{next.Handler(), s})
}

type scrubbingHandler struct {
	slog.Handler
	scrubber *Scrubber
}

func (h scrubbingHandler) Handle(ctx context.Context, r slog.Record) error {
	scrubbed := slog.NewRecord(r.Time, r.Level, h.scrubber.Text(r.Message), r.PC)
	for attr := range r.Attrs {
		scrubbed.AddAttrs(h.scrub(attr)...)
	}
	return h.Handler.Handle(ctx, scrubbed)
}

func (h scrubbingHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return scrubbingHandler{h.Handler.WithAttrs(h.scrub(attrs...)), h.scrubber}
}

func (h scrubbingHandler) WithGroup(name string) slog.Handler {
	return scrubbingHandler{h.Handler.WithGroup(name), h.scrubber}
}

// scrub hides the secrets in attributes. It converts values of arbitrary types to text first,
// because the next handler could otherwise reach a secret through their pointers.
func (h scrubbingHandler) scrub(attrs ...slog.Attr) (scrubbed []slog.Attr) {
	for _, attr := range attrs {
		value := attr.Value.Resolve()
		if raw, ok := value.Any().([]byte); ok {
			value = slog.StringValue(string(raw))
		}
		switch value.Kind() {
		case slog.KindGroup:
			value = slog.GroupValue(h.scrub(value.Group()...)...)
		case slog.KindString, slog.KindAny:
			value = slog.StringValue(h.scrubber.Text(value.String()))
		}
		scrubbed = append(scrubbed, slog.Attr{Key: attr.Key, Value: value})
	}
	return scrubbed
}
