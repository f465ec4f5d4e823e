package streams

import (
	"encoding/binary"
	"fmt"
	"time"

	"odradek/streams/internal/flow"
	"odradek/streams/internal/window"
)

// Windowed is the key of a windowed aggregate. Tumbling, hopping and calendar windows exclude End;
// sliding and session windows include it. Times are in UTC.
type Windowed[K any] struct {
	Key        K
	Start, End time.Time
}

func (Windowed[K]) isWindowed() {}

func windowedKey[K any](key K, w window.Window) Windowed[K] {
	return Windowed[K]{key, timeOf(w.Start), timeOf(w.End)}
}

func windowOf(start, end time.Time) window.Window {
	return window.Window{Start: start.UnixMilli(), End: end.UnixMilli()}
}

// TimeWindowed returns the codec for the keys of tumbling, hopping or sliding windows of the given
// size. Like Java's TimeWindowedSerde, it writes the inner key and then the start in Unix
// milliseconds, as an [Int64]. Only the inner key selects the partition.
func TimeWindowed[K any](key Codec[K], size time.Duration) Codec[Windowed[K]] {
	if key == nil {
		return nil // the step that receives the nil codec reports the error
	}
	return windowedCodec[K]{inner: key, size: size}
}

// SessionWindowed returns the codec for the keys of session windows. Like Java's
// SessionWindowedSerde, it writes the inner key, the end and the start. Only the inner key selects
// the partition.
func SessionWindowed[K any](key Codec[K]) Codec[Windowed[K]] {
	if key == nil {
		return nil
	}
	return windowedCodec[K]{inner: key, session: true}
}

// WindowedCodec returns the codec for the keys of the given windows. For windows with a size or a
// gap, that is [TimeWindowed] or [SessionWindowed]. Daily, weekly and monthly windows have the
// bytes of TimeWindowed, and decoding computes their end from the calendar.
func WindowedCodec[K any](key Codec[K], windows Windows) Codec[Windowed[K]] {
	switch {
	case key == nil || windows.kind == 0 || checkCalendar(windows.calendar) != nil:
		return nil
	case windows.calendar.IsSet():
		return windowedCodec[K]{inner: key, calendar: windows.calendar}
	case windows.kind == window.Session:
		return SessionWindowed(key)
	}
	return TimeWindowed(key, windows.size)
}

type windowedCodec[K any] struct {
	inner    Codec[K]
	size     time.Duration
	session  bool
	calendar window.Calendar // replaces size, unless it is zero
}

func (c windowedCodec[K]) suffixBytes() int {
	if c.session {
		return 16
	}
	return 8
}

// Append implements Codec.
func (c windowedCodec[K]) Append(dst []byte, w Windowed[K]) ([]byte, error) {
	dst, err := c.inner.Append(dst, w.Key)
	return windowOf(w.Start, w.End).Append(dst, c.session), err
}

// Decode implements Codec.
func (c windowedCodec[K]) Decode(data []byte) (w Windowed[K], err error) {
	n := len(data) - c.suffixBytes()
	if n < 0 {
		return w, fmt.Errorf("a windowed key has at least %d bytes, not %d; check the key codec",
			c.suffixBytes(), len(data))
	}
	w.Start = timeOf(int64(binary.BigEndian.Uint64(data[len(data)-8:])))
	switch {
	case c.session:
		w.End = timeOf(int64(binary.BigEndian.Uint64(data[n:])))
	case c.calendar.IsSet():
		w.End = timeOf(c.calendar.Window(w.Start.UnixMilli()).End)
	default:
		w.End = w.Start.Add(c.size)
	}
	w.Key, err = c.inner.Decode(data[:n:n])
	return w, err
}

// PartitionKey implements flow.PartitionKeyer.
func (c windowedCodec[K]) PartitionKey(encoded []byte) []byte {
	return flow.PartitionKey(c.inner, encoded[:max(len(encoded)-c.suffixBytes(), 0)])
}

// Inner implements flow.Wrapper.
func (c windowedCodec[K]) Inner() any { return c.inner }
