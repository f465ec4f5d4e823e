package sim

import (
	"bytes"
	"errors"
	"strconv"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/env/envtest"
	"odradek/core/task"
	"odradek/sim/fault"
	"odradek/sim/simobjects"
)

// runWithBucket runs body in each process of a node, until it returns.
func runWithBucket(
	t *testing.T, c Config, b *simobjects.Bucket, body envtest.ObjectStoreBody,
) *Report {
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
	envtest.ObjectStoreSuite(t, func(t *testing.T, body envtest.ObjectStoreBody) {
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

func TestTransfersShareASlowLink(t *testing.T) {
	const size = 1000
	b := simobjects.New()
	b.Tamper("a", make([]byte, size))
	b.SlowLink(size)
	r := runWithBucket(t, Config{}, b, func(k *task.Task, objects env.ObjectStore) {
		began := k.Now()
		q := env.GetRequest{Key: "a", BytesMax: size, Deadline: began.Plus(time.Second / 2),
			IdleTimeout: time.Second / 2}
		task.Each(k, "get", 3, 3, func(k *task.Task, _ int) {
			_, err := objects.Get(k, q)
			if took := k.Now().Since(began); err != nil || took.Round(time.Second) != 3*time.Second {
				t.Errorf("a download took %v: %v", took, err)
			}
		})
		_, err := objects.Put(k, env.PutRequest{Key: "b", Data: make([]byte, size),
			Deadline: k.Now().Plus(time.Second / 2)})
		if !errors.Is(err, env.ErrUnavailable) {
			t.Errorf("an upload without an idle timeout returned %v", err)
		}
	})
	if r.Failure != nil || b.Peek("b") != nil {
		t.Errorf("the bucket has %v after %s", b.Keys(""), r)
	}
	sent := b.Bytes[simobjects.Put]
	if b.Bytes[simobjects.Get] != 3*size || sent == 0 || sent >= size {
		t.Errorf("the bytes by verb are %v", b.Bytes)
	}
}
