package streams_test

import (
	"reflect"
	"testing"

	"odradek/streams"
)

func TestCodecs(t *testing.T) {
	checkEncoding(t, streams.Bytes, []byte{}, "")
	checkEncoding(t, streams.Bytes, []byte("ab"), "ab")
	checkEncoding(t, streams.String, "a\xff", "a\xff")
	checkEncoding(t, streams.Int64, 258, "\x00\x00\x00\x00\x00\x00\x01\x02")
	checkEncoding(t, streams.Int32, -2, "\xff\xff\xff\xfe")
	checkEncoding(t, streams.Decimal, -12, "-12")
	checkEncoding(t, streams.JSON[map[string]int](), map[string]int{"b": 1, "a": 2}, `{"a":2,"b":1}`)
	checkEncoding(t, streams.Nullable(streams.Decimal), new(int64), "0")
}

func checkEncoding[T any](t *testing.T, codec streams.Codec[T], value T, want string) {
	t.Helper()
	data, err := codec.Append([]byte(">"), value)
	if err != nil || string(data) != ">"+want {
		t.Fatalf("Append(%v) = %q, %v; want %q", value, data, err, ">"+want)
	}
	got, err := codec.Decode(data[1:])
	clear(data) // detects a decoded value that still points into data
	if err != nil || !reflect.DeepEqual(got, value) {
		t.Fatalf("Decode(%q) = %v, %v; want %v", want, got, err, value)
	}
}

func FuzzIntegerCodecs(f *testing.F) {
	for _, seed := range []string{"", "1234", "12345678", "123456789"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, data string) {
		if v, err := streams.Int64.Decode([]byte(data)); err == nil {
			checkEncoding(t, streams.Int64, v, data)
		}
		if v, err := streams.Int32.Decode([]byte(data)); err == nil {
			checkEncoding(t, streams.Int32, v, data)
		}
	})
}
