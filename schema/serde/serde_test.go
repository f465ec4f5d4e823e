package serde

import (
	"context"
	"encoding/hex"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"odradek/schema"
)

const (
	guid  = "00010203-0405-0607-0809-0a0b0c0d0e0f"
	proto = `syntax = "proto3";
		message A { int32 a = 1; }
		message B { message Inner { string s = 1; } }`
)

// fake is a registry with schemas by ID. The GUID is that of ID 2.
type fake struct {
	schema.Registry
	schemas map[int]schema.Definition
	err     error
	calls   int
	now     time.Time
}

func newFake(missTTL time.Duration) (*fake, *Serde) {
	f := &fake{schemas: map[int]schema.Definition{
		1: {Text: `"int"`}, 2: {Type: schema.Protobuf, Text: proto}}}
	return f, New(f, Options{MissTTL: missTTL, Now: func() time.Time { return f.now }})
}

func (f *fake) ByID(_ context.Context, _ string, id int) (schema.Version, error) {
	f.calls++
	d, ok := f.schemas[id]
	if !ok && f.err == nil {
		return schema.Version{}, schema.ErrNotFound
	}
	return schema.Version{ID: id, Definition: d}, f.err
}

func (f *fake) ByGUID(ctx context.Context, g string) (schema.Version, error) {
	if g != guid {
		return schema.Version{}, schema.ErrNotFound
	}
	return f.ByID(ctx, "", 2)
}

func unhex(text string) []byte {
	b, _ := hex.DecodeString(strings.NewReplacer(" ", "", "-", "").Replace(text))
	return b
}

func decode(s *Serde, data, header []byte) string {
	payload, err := s.Open(context.Background(), "t-value", data, header)
	if err == nil {
		data, err = payload.AppendJSON(nil)
	}
	if err != nil {
		return "error: " + err.Error()
	}
	return string(data)
}

func TestWireFormats(t *testing.T) {
	_, s := newFake(0)
	for _, c := range []struct{ header, data, want string }{
		{"", "00 00000001 0e", `7`},
		{"", "00 00000002 00 0807", `{"a":7}`},
		{"", "00 00000002 0200 0807", `{"a":7}`},
		{"", "00 00000002 040200 0a0178", `{"s":"x"}`},
		{"", "01" + guid + "00 0807", `{"a":7}`},
		{"01" + guid + "040200", "0a0178", `{"s":"x"}`},
		{"00 00000001", "0e", `7`},
		{"", "00 000000", "error: " + ErrNoSchema.Error()},
		{"", "7b 00000001 0e", "error: " + ErrNoSchema.Error()},
		{"", "00 00000000 000007", "error: " + ErrNoSchema.Error()},
		{"00 00000000", "0e", "error: schema 0: " + schema.ErrNotFound.Error()},
		{"00 00000009", "00 00000000", "error: schema 9: " + schema.ErrNotFound.Error()},
		{"", "00 00000009 0e", "error: schema 9: " + schema.ErrNotFound.Error()},
		{"", "00 00000002 0601", "error: schema 2: " + errIndexes.Error()},
	} {
		var header []byte
		if c.header != "" {
			header = unhex(c.header)
		}
		if got := decode(s, unhex(c.data), header); got != c.want {
			t.Errorf("header %q, data %q: got %s, want %s", c.header, c.data, got, c.want)
		}
	}
}

func TestEncodeWritesTheIndexes(t *testing.T) {
	_, s := newFake(0)
	entry, err := s.ByID(t.Context(), "", 2)
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"": "00 00000002 00", "B.Inner": "00 00000002 040200"} {
		message, err := entry.Schema.Message(name)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := entry.Encode(nil, message, []byte("{}")); !slices.Equal(got, unhex(want)) {
			t.Errorf("message %q: got %x, %v; want %s", name, got, err, want)
		}
	}
}

func TestCacheOutlivesAnOutageAndFollowsAReplacedRegistry(t *testing.T) {
	f, s := newFake(0)
	step := func(elapsed time.Duration, want string, calls int) {
		t.Helper()
		f.now = f.now.Add(elapsed)
		if got := decode(s, unhex("00 00000001 00"), nil); got != want || f.calls != calls {
			t.Fatalf("got %s after %d lookups, want %s after %d", got, f.calls, want, calls)
		}
	}
	f.err = schema.ErrUnavailable
	step(0, "error: schema 1: "+f.err.Error(), 1)
	f.err = nil
	step(0, "0", 2)
	step(time.Second, "0", 2)
	f.err = schema.ErrUnavailable
	step(refreshInterval, "0", 3)
	step(time.Second, "0", 3)
	f.err, f.schemas[1] = nil, schema.Definition{Text: `"boolean"`}
	step(refreshInterval, "false", 4)
	delete(f.schemas, 1)
	step(refreshInterval, "error: schema 1: "+schema.ErrNotFound.Error(), 5)
}

func TestConcurrentLookupsShareARequest(t *testing.T) {
	f, s := newFake(time.Second)
	var group sync.WaitGroup
	for range 8 {
		group.Go(func() {
			if _, err := s.ByID(t.Context(), "", 9); !errors.Is(err, schema.ErrNotFound) {
				t.Error(err)
			}
		})
	}
	if group.Wait(); f.calls != 1 {
		t.Errorf("%d lookups, want 1", f.calls)
	}
}

func FuzzOpen(f *testing.F) {
	f.Add(unhex("00 00000002 040200 0a0178"))
	_, s := newFake(0)
	f.Fuzz(func(t *testing.T, data []byte) {
		payload, err := s.Open(t.Context(), "", data, nil)
		if err == nil && !strings.HasSuffix(string(data[5:]), string(payload.Data)) {
			t.Errorf("payload %x is not the end of %x", payload.Data, data)
		}
	})
}

// large is a schema whose text says nothing about its memory.
type large struct{ schema.Schema }

func (large) MemoryBytes() int { return cacheBytesMax / 4 }

func TestSharedCacheIsBoundedByMemory(t *testing.T) {
	var shared Cache
	for id := range 20 {
		s := New(nil, Options{Cache: &shared})
		entry, _ := s.cache.get(t.Context(), key{owner: s.options}, func(*Entry) (*Entry, error) {
			return &Entry{Version: schema.Version{ID: id}, Schema: large{}}, nil
		})
		if entry.ID != id || len(shared.slots) != id%3+1 {
			t.Fatalf("Serde %d gets entry %d, and the cache has %d", id, entry.ID, len(shared.slots))
		}
	}
}
