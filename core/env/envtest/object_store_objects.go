package envtest

import (
	"errors"
	"fmt"
	"strings"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

func missing(s *scene) {
	s.lacks("a")
	s.lacks("a/b/c")
	s.delete("a/b/c")
	s.lists(env.ListRequest{})
	s.lists(env.ListRequest{Prefix: "a/", Shallow: true})
	s.write("a/b/c", "x")
	s.lacks("a/b/d")
	s.delete("a/b/c")
	s.delete("a/b/c")
	s.lacks("a/b/c")
}

func roundTrip(s *scene) {
	for _, size := range []int{0, 1, 4096, 1<<20 + 1} {
		data := make([]byte, size)
		for i := range data {
			data[i] = byte(i ^ i>>8 ^ i>>16)
		}
		key := fmt.Sprintf("topics/-Ab_9/0/%d-0.segment", size)
		s.holds(key, string(data), s.write(key, string(data)))
	}
}

// replace writes contents of equal size in quick succession, which a version derived from the size
// and the time would not tell apart.
func replace(s *scene) {
	seen := map[env.ObjectVersion]bool{}
	for i := range 8 {
		version := s.write("a", fmt.Sprint(i))
		if seen[version] {
			s.test.Errorf("write %d repeats version %q", i, version)
		}
		seen[version] = true
		s.holds("a", fmt.Sprint(i), version)
		if i%3 == 2 {
			s.delete("a")
		}
	}
}

func buffer(s *scene) {
	s.write("a", "12345")
	for _, given := range [][]byte{make([]byte, 4), make([]byte, 0, 5), make([]byte, 9)} {
		got := s.get(env.GetRequest{Key: "a", BytesMax: 100, Buffer: given}, nil).Data
		if string(got) != "12345" {
			s.test.Errorf("with a buffer of capacity %d: got %q", cap(given), got)
		} else if cap(given) >= len(got) && &got[0] != &given[:1][0] {
			s.test.Errorf("a buffer of capacity %d was not used", cap(given))
		}
	}

	// The store keeps no reference to the buffers of successful calls.
	data := []byte("abc")
	version := s.put(env.PutRequest{Key: "b", Data: data}, nil)
	clear(data)
	clear(s.get(env.GetRequest{Key: "b", BytesMax: 3}, nil).Data)
	s.holds("b", "abc", version)
}

func sizeLimit(s *scene) {
	s.write("a", "12345")
	s.get(env.GetRequest{Key: "a", BytesMax: 5}, nil)
	s.get(env.GetRequest{Key: "a", BytesMax: 4}, env.ErrTooLarge)
	s.get(env.GetRequest{Key: "a", BytesMax: 4, Buffer: make([]byte, 9)}, env.ErrTooLarge)
}

func ifAbsent(s *scene) {
	first := s.put(env.PutRequest{Key: "a/b", Data: []byte("1"), IfAbsent: true}, nil)
	s.put(env.PutRequest{Key: "a/b", Data: []byte("2"), IfAbsent: true}, env.ErrConflict)
	s.put(env.PutRequest{Key: "a/b", Data: []byte("1"), IfAbsent: true}, env.ErrConflict)
	s.holds("a/b", "1", first)
	s.delete("a/b")
	s.holds("a/b", "3", s.put(env.PutRequest{Key: "a/b", Data: []byte("3"), IfAbsent: true}, nil))
}

func ifVersion(s *scene) {
	first := s.write("a/b", "1")
	second := s.put(env.PutRequest{Key: "a/b", Data: []byte("2"), IfVersion: first}, nil)
	s.put(env.PutRequest{Key: "a/b", Data: []byte("3"), IfVersion: first}, env.ErrConflict)
	s.put(env.PutRequest{Key: "a/b", Data: []byte("2"), IfVersion: first}, env.ErrConflict)
	s.holds("a/b", "2", second)
	s.holds("a/b", "4", s.put(env.PutRequest{Key: "a/b", Data: []byte("4"), IfVersion: second}, nil))
}

func ifVersionMissing(s *scene) {
	version := s.write("a/b", "1")
	s.delete("a/b")
	for _, key := range []string{"a/b", "c/d"} {
		s.put(env.PutRequest{Key: key, Data: []byte("2"), IfVersion: version}, env.ErrConflict)
		s.lacks(key)
	}
	s.lists(env.ListRequest{})
}

// The concurrent cases run this many writers, this many times. SeaweedFS takes a second for each
// contended write.
const writers, rounds = 4, 4

func concurrentCreate(s *scene) {
	for round := range rounds {
		s.race(env.PutRequest{Key: fmt.Sprint("a/", round, "/b"), IfAbsent: true}, round)
	}
}

func concurrentSwap(s *scene) {
	version := s.write("a/b", "first")
	for round := range rounds {
		version = s.race(env.PutRequest{Key: "a/b", IfVersion: version}, round)
	}
}

// race sends q concurrently with different contents, checks that exactly one write succeeds, and
// returns its version.
func (s *scene) race(q env.PutRequest, round int) (version env.ObjectVersion) {
	var winners []string
	s.each(writers, func(s *scene, i int) {
		own := q
		own.Data, own.Deadline = fmt.Appendf(nil, "round %d, writer %d", round, i), s.deadline()
		if written, err := s.objects.Put(s.task, own); err == nil {
			winners, version = append(winners, string(own.Data)), written
		} else {
			s.expect("put "+q.Key, err, env.ErrConflict)
		}
	})
	if len(winners) == 1 {
		s.holds(q.Key, winners[0], version)
	} else {
		s.test.Errorf("put %s: %d conditional writes succeeded: %q", q.Key, len(winners), winners)
	}
	return version
}

// atomicPut checks that a reader sees the contents and the version of a single write.
func atomicPut(s *scene) {
	contents := func(i int) string { return strings.Repeat(string(rune('a'+i)), 50_000+i) }
	written := map[env.ObjectVersion]string{s.write("a", contents(rounds)): contents(rounds)}
	var read []env.Object
	s.each(3, func(s *scene, role int) {
		for i := range rounds {
			if role == 0 {
				written[s.write("a", contents(i))] = contents(i)
			} else {
				read = append(read, s.get(env.GetRequest{Key: "a", BytesMax: 1 << 20}, nil))
			}
		}
	})
	for _, object := range read {
		if want, ok := written[object.Version]; !ok || string(object.Data) != want {
			s.test.Errorf("version %q: got %.1q (%d bytes), want %.1q (%d bytes)",
				object.Version, object.Data, len(object.Data), want, len(want))
		}
	}
}

func expiredDeadline(s *scene) {
	s.write("a", "1")
	now := s.task.Now()
	_, err := s.objects.Put(s.task, env.PutRequest{Key: "b", Deadline: now})
	s.expect("put", err, env.ErrUnavailable)
	_, err = s.objects.Get(s.task, env.GetRequest{Key: "a", BytesMax: 1, Deadline: now})
	s.expect("get", err, env.ErrUnavailable)
	_, err = s.objects.List(s.task, env.ListRequest{Limit: 1, Deadline: now})
	s.expect("list", err, env.ErrUnavailable)
	err = s.objects.Delete(s.task, env.DeleteRequest{Key: "c", Deadline: now})
	s.expect("delete", err, env.ErrUnavailable)
	if s.task.Now() != now {
		s.test.Errorf("the calls returned %v after their deadline", s.task.Now().Since(now))
	}
	_, err = s.objects.Get(s.task, env.GetRequest{Key: "a", BytesMax: 1, Deadline: kafka.Never})
	s.expect("get without a deadline", err, nil)
}

// cancel checks that abandoned requests leave the store usable.
func cancel(s *scene) {
	version := s.write("a", "1")
	for range 2 * writers {
		reader := s.task.Loop().Spawn("a cancelled request", func(t *task.Task) {
			_, err := s.objects.Get(t, env.GetRequest{Key: "b", BytesMax: 1, Deadline: s.deadline()})
			if !errors.Is(err, env.ErrNotExist) {
				s.test.Errorf("get b: %v", err)
			}
		})
		s.task.Yield()
		reader.Cancel()
	}
	s.holds("a", "1", version)
}
