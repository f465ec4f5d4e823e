package envtest

import (
	"fmt"
	"math"
	"strings"
	"time"

	"odradek/core/env"
)

func (s *scene) getRange(q env.RangeRequest, want error) env.ObjectRange {
	s.test.Helper()
	reader, ok := s.objects.(env.RangeReader)
	if !ok {
		s.test.Errorf("%T does not read ranges", s.objects)
		return env.ObjectRange{}
	}
	q.Deadline = s.deadline()
	part, err := reader.GetRange(s.task, q)
	s.expect(fmt.Sprintf("get %d bytes at %d of %s", q.Length, q.Offset, q.Key), err, want)
	return part
}

func ranges(s *scene) {
	s.getRange(env.RangeRequest{Key: "a", Length: 1}, env.ErrNotExist)
	for _, text := range []string{"", "x", strings.Repeat("0123456", 20_000)} {
		s.write("a", text)
		size := int64(len(text))
		for _, offset := range []int64{0, size / 3, max(size-1, 0), size, size + 9} {
			for _, length := range []int64{1, 70_000, math.MaxInt32} {
				got := s.getRange(env.RangeRequest{Key: "a", Offset: offset, Length: length}, nil)
				want := text[min(offset, size):min(offset+length, size)]
				validSize := got.Size == size || (want == "" && got.Size <= offset)
				if string(got.Data) != want || !validSize {
					s.test.Errorf("%d bytes at %d of %d: got %.20q (%d bytes of %d)", length, offset, size,
						got.Data, len(got.Data), got.Size)
				}
			}
		}
	}
	s.delete("a")
	s.getRange(env.RangeRequest{Key: "a", Offset: 5, Length: 1}, env.ErrNotExist)
}

func rangeBuffer(s *scene) {
	version := s.write("a", "12345")
	for _, given := range [][]byte{nil, make([]byte, 2), make([]byte, 0, 3), make([]byte, 9)} {
		got := s.getRange(env.RangeRequest{Key: "a", Offset: 1, Length: 3, Buffer: given}, nil).Data
		if string(got) != "234" {
			s.test.Errorf("with a buffer of capacity %d: got %q", cap(given), got)
		} else if cap(given) >= len(got) && &got[0] != &given[:1][0] {
			s.test.Errorf("a buffer of capacity %d was not used", cap(given))
		}
		clear(got)
	}
	s.holds("a", "12345", version)
}

// idleTimeout checks that transfers outlast a deadline that none can meet.
func idleTimeout(s *scene) {
	_, err := s.objects.Put(s.task, env.PutRequest{Key: "a", Data: []byte("1"),
		Deadline: s.task.Now().Plus(time.Nanosecond), IdleTimeout: timeout})
	s.expect("put", err, nil)
	_, err = s.objects.Get(s.task, env.GetRequest{Key: "a", BytesMax: 1,
		Deadline: s.task.Now().Plus(time.Nanosecond), IdleTimeout: timeout})
	s.expect("get", err, nil)
	if reader, ok := s.objects.(env.RangeReader); ok {
		_, err = reader.GetRange(s.task, env.RangeRequest{Key: "a", Length: 1,
			Deadline: s.task.Now().Plus(time.Nanosecond), IdleTimeout: timeout})
		s.expect("get a range", err, nil)
	}
}
