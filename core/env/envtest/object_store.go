package envtest

import (
	"bytes"
	"errors"
	"fmt"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// ObjectStoreBody is a test case. It reports failures to the test and does not call FailNow.
type ObjectStoreBody func(t *task.Task, objects env.ObjectStore)

// Quirk is a way in which the listings of some S3 servers differ from those of AWS.
type Quirk int

// Callers of env.ObjectStore must tolerate all of these.
const (
	Unordered          Quirk = iota // keys do not ascend from one page to the next
	RepeatsDirectories              // a subdirectory can be on several pages
	KeepsDirectories                // a subdirectory is listed after its last object is deleted
)

// ObjectStoreSuite is the contract test of an env.ObjectStore. run must call body in a task, with
// an empty store, and return after body has returned. The store must inject no faults, and its
// listings must not be stale.
func ObjectStoreSuite(t *testing.T, run func(*testing.T, ObjectStoreBody), quirks ...Quirk) {
	for _, c := range []struct {
		name string
		body func(*scene)
	}{
		{"missing", missing}, {"round-trip", roundTrip}, {"replace", replace}, {"buffer", buffer},
		{"size-limit", sizeLimit}, {"if-absent", ifAbsent}, {"if-version", ifVersion},
		{"if-version-missing", ifVersionMissing}, {"concurrent-create", concurrentCreate},
		{"concurrent-swap", concurrentSwap}, {"atomic", atomicPut}, {"deadline", expiredDeadline},
		{"cancel", cancel}, {"list", list}, {"list-shallow", listShallow},
		{"list-deleted", listDeleted}, {"list-while-deleting", listWhileDeleting},
		{"ranges", ranges}, {"range-buffer", rangeBuffer}, {"idle-timeout", idleTimeout},
	} {
		t.Run(c.name, func(test *testing.T) {
			finished := false
			run(test, func(t *task.Task, objects env.ObjectStore) {
				c.body(&scene{test, t, objects, quirks})
				finished = true
			})
			if !finished {
				test.Error("the case did not finish")
			}
		})
	}
}

// timeout turns a hang into a failure.
const timeout = time.Minute

// scene is one task's view of a case.
type scene struct {
	test    testing.TB
	task    *task.Task
	objects env.ObjectStore
	quirks  []Quirk
}

func (s *scene) deadline() kafka.Instant { return s.task.Now().Plus(timeout) }

// each runs count calls of work concurrently.
func (s *scene) each(count int, work func(s *scene, i int)) {
	task.Each(s.task, "a concurrent request", count, count, func(t *task.Task, i int) {
		work(&scene{s.test, t, s.objects, s.quirks}, i)
	})
}

// expect checks that err wraps want and no other error of the contract. A nil want means success.
func (s *scene) expect(call string, err, want error) {
	s.test.Helper()
	ok := errors.Is(err, want)
	for _, other := range []error{env.ErrNotExist, env.ErrConflict, env.ErrDenied, env.ErrThrottled,
		env.ErrUnavailable, env.ErrTooLarge} {
		ok = ok && errors.Is(err, other) == errors.Is(want, other)
	}
	if !ok {
		s.test.Errorf("%s: got error %v, want %v", call, err, want)
	}
}

func (s *scene) put(q env.PutRequest, want error) env.ObjectVersion {
	s.test.Helper()
	q.Deadline = s.deadline()
	version, err := s.objects.Put(s.task, q)
	s.expect(fmt.Sprintf("put %s (if absent %t, if version %q)", q.Key, q.IfAbsent, q.IfVersion),
		err, want)
	if err == nil && version == "" {
		s.test.Errorf("put %s: the version is empty", q.Key)
	}
	return version
}

func (s *scene) write(key, text string) env.ObjectVersion {
	s.test.Helper()
	return s.put(env.PutRequest{Key: key, Data: []byte(text)}, nil)
}

func (s *scene) get(q env.GetRequest, want error) env.Object {
	s.test.Helper()
	q.Deadline = s.deadline()
	object, err := s.objects.Get(s.task, q)
	s.expect("get "+q.Key, err, want)
	return object
}

// holds checks the contents and the version of an object.
func (s *scene) holds(key, text string, version env.ObjectVersion) {
	s.test.Helper()
	got := s.get(env.GetRequest{Key: key, BytesMax: 1 << 30}, nil)
	if !bytes.Equal(got.Data, []byte(text)) || got.Version != version {
		s.test.Errorf("get %s: got %.20q (%d bytes, version %q), want %.20q (%d bytes, version %q)",
			key, got.Data, len(got.Data), got.Version, text, len(text), version)
	}
}

func (s *scene) lacks(key string) {
	s.test.Helper()
	s.get(env.GetRequest{Key: key, BytesMax: 1 << 30}, env.ErrNotExist)
}

func (s *scene) delete(key string) {
	s.test.Helper()
	err := s.objects.Delete(s.task, env.DeleteRequest{Key: key, Deadline: s.deadline()})
	s.expect("delete "+key, err, nil)
}
