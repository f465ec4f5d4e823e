package sim

import (
	"bytes"
	"errors"
	"strconv"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/task"
	"odradek/internal/tiered/objectstore/objecttest"
	"odradek/internal/tiered/simobjects"
	"odradek/sim/fault"
)

// runWithBucket runs body in each process of a node, until it returns.
func runWithBucket(t *testing.T, c Config, b *simobjects.Bucket, body objecttest.Body) *Report {
	w, done := New(c), false
	w.AddNode("node", 1, func(e *env.World) {
		e.Loop.Spawn("body", func(t *task.Task) {
			body(t, e.Objects)
			done = true
		})
	}).Bucket = b
	w.RunWhile(w.Now().Plus(caseTimeout), func() bool { return !done })
	w.RunFor(simobjects.LateMax)
	r := w.Close()
	if !done && r.Failure == nil {
		t.Error("the body did not return")
	}
	return r
}

func TestObjectStoreContract(t *testing.T) {
	objecttest.Suite(t, func(t *testing.T, body objecttest.Body) {
		if r := runWithBucket(t, Config{}, simobjects.New(), body); r.Failure != nil {
			t.Error(r)
		}
	})
}

func objectFaults() fault.Set {
	return fault.Set(0).With(fault.ObjectsDelay, fault.ObjectsError, fault.ObjectsLate,
		fault.ObjectsOutage, fault.ObjectsBadRead, fault.NodeCrashAtObject)
}

// Under faults, a successful Put has taken effect, a rejected one never does, and one with an
// unknown outcome may do so before or after it returns.
func TestObjectStoreFaults(t *testing.T) {
	b, next, seen := simobjects.New(), 0, map[string]bool{}
	var rejected, pending []string
	r := runWithBucket(t, Config{Seed: 1, Faults: objectFaults(), Intensity: 3}, b,
		func(k *task.Task, objects env.ObjectStore) {
			for ; next < 500; k.Sleep(100 * time.Millisecond) {
				next++
				key, deadline := strconv.Itoa(next), k.Now().Plus(time.Second)
				_, err := objects.Put(k, env.PutRequest{Key: key, Data: []byte(key), Deadline: deadline})
				switch stored := b.Peek(key) != nil; {
				case k.Now() > deadline.Plus(time.Millisecond) || err == nil && !stored:
					t.Errorf("put %s: %v at %v, stored: %v", key, err, k.Now(), stored)
				case errors.Is(err, env.ErrUnavailable) && stored:
					seen["lost response"] = true
				case errors.Is(err, env.ErrUnavailable):
					pending = append(pending, key)
				case err != nil:
					rejected, seen["rejection"] = append(rejected, key), true
				}
				o, err := objects.Get(k, env.GetRequest{Key: key, BytesMax: 9, Deadline: deadline})
				if err == nil && !bytes.Equal(o.Data, b.Peek(key)) {
					seen["bad read"] = true
				}
			}
		})
	for _, key := range rejected {
		if b.Peek(key) != nil {
			t.Errorf("the rejected put of %s took effect", key)
		}
	}
	for _, key := range pending {
		seen["late: "+strconv.FormatBool(b.Peek(key) != nil)] = true
	}
	if r.Failure != nil || len(r.Faults) != 6 || len(seen) != 5 {
		t.Errorf("saw %v in %s", seen, r)
	}
}

func TestReusingTheBufferOfAFailedPutFailsTheRun(t *testing.T) {
	c := Config{Faults: fault.Set(0).With(fault.ObjectsLate), Intensity: 1000}
	r := runWithBucket(t, c, simobjects.New(), func(k *task.Task, objects env.ObjectStore) {
		data := []byte("old")
		objects.Put(k, env.PutRequest{Key: "a", Data: data, Deadline: k.Now().Plus(time.Second)})
		copy(data, "new")
	})
	if r.Failure == nil {
		t.Error("the run passed")
	}
}
