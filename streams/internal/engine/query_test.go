package engine_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/dev/testkit/suite"
	"odradek/streams"
)

func TestQueriesFindKeysOfAnyPartitioner(t *testing.T) {
	suite.LongOnly(t)
	scenarios(t, map[string]func(*fixture){
		"Java":               func(f *fixture) { queryOneInstance(f, gateway.Partition) },
		"librdkafka":         func(f *fixture) { queryOneInstance(f, byCRC) },
		"custom":             func(f *fixture) { queryOneInstance(f, byLastByte) },
		"few strays":         func(f *fixture) { queryOneInstance(f, mostlyJava) },
		"librdkafka, remote": func(f *fixture) { queryTwoInstances(f, byCRC) },
		"custom, remote":     func(f *fixture) { queryTwoInstances(f, byLastByte) },
		"few strays, remote": func(f *fixture) { queryTwoInstances(f, mostlyJava) },
		"one key, remote":    queryOneStray,
	})
}

func TestQueriesDoNotMissARareStray(t *testing.T) {
	suite.LongOnly(t)
	scenarios(t, map[string]func(*fixture){
		"Java":          func(f *fixture) { queryRareStray(f, gateway.Partition, false) },
		"librdkafka":    func(f *fixture) { queryRareStray(f, byCRC, true) },
		"lone Java key": queryLoneJavaKey,
	})
}

// Partition 1 records no sighting, since murmur2 explains its only key.
func queryLoneJavaKey(f *fixture) {
	var own, java []string
	for i := range 200 {
		switch key := fmt.Append(nil, i); {
		case byCRC(key, 2) != 0:
		case gateway.Partition(key, 2) == 1 && len(java) < 2:
			java = append(java, string(key))
		default:
			own = append(own, string(key))
		}
	}
	f.placeKeys("lines", 0, own...)
	f.placeKeys("lines", 1, java[0])
	a := f.start(counting("counts"), streams.Config{})
	f.await("the input", func() bool { return a.Metrics().Processed == int64(len(own)+1) })
	f.await("the local key", func() bool {
		_, found, _ := a.counts().Get(java[0])
		return found
	})
	b := f.start(counting("counts"), streams.Config{})
	a.awaitTasks(1, 0)
	b.awaitTasks(1, 0)
	for _, in := range []*instance{a, b} {
		f.await("a result", func() bool {
			_, found, err := in.counts().Get(java[0])
			if !found && err == nil {
				f.Fatal("an instance misses the key")
			}
			return !errors.Is(err, streams.ErrUnavailable)
		})
	}
	f.await("a miss", func() bool {
		_, _, errA := a.counts().Get(java[1])
		_, _, errB := b.counts().Get(java[1])
		return errA == nil || errB == nil
	})
}

// The stray sorts after the sampled keys. If old is set, it is stored without a sighting.
func queryRareStray(f *fixture, partitioner func([]byte, int32) int32, old bool) {
	keys := f.produceKeys("lines", partitioner)
	f.placeKeys("lines", 1-partitioner([]byte("stray"), 2), "stray")
	a := f.start(counting("counts"), streams.Config{})
	f.await("the input", func() bool { return a.Metrics().Processed == int64(len(keys)+1) })
	f.await("the local stray", func() bool {
		_, found, err := a.counts().Get("stray")
		if !found && err == nil {
			f.Fatal("the only instance misses the key")
		}
		return found
	})
	if old {
		a.stop()
		f.succeed(f.admin.DeleteTopic(f.Context(), manifest.LogTopic("app")))
		a = f.start(counting("counts"), streams.Config{})
	}
	b := f.start(counting("counts"), streams.Config{})
	a.awaitTasks(1, 0)
	b.awaitTasks(1, 0)
	atHome := func(key string) error {
		_, _, err := a.counts().Get(key)
		if errors.Is(err, streams.ErrNotLocal) {
			_, _, err = b.counts().Get(key)
		}
		return err
	}
	f.await("an error for the stray", func() bool {
		err := atHome("stray")
		return err != nil && strings.Contains(err.Error(), "another may have it")
	})
	for i := range 10 {
		f.await("a miss", func() bool { return atHome("missing"+keys[i]) == nil })
	}
}

func byLastByte(key []byte, count int32) int32 { return int32(key[len(key)-1]) % count }

// mostlyJava stands for a topic to which a second producer writes a tenth of the keys.
func mostlyJava(key []byte, count int32) int32 {
	if key[len(key)-1] == '7' {
		return byCRC(key, count)
	}
	return gateway.Partition(key, count)
}

// The input "wide" gives the changelogs more partitions than their keys use.
func queryOneInstance(f *fixture, partitioner func([]byte, int32) int32) {
	f.cluster.CreateTopic("wide", 3)
	t := streams.NewTopology("app")
	lines := from(t, "lines")
	lines.Merge(from(t, "wide"))
	lines.GroupByKey().Count("counts")
	streams.WindowedBy(lines.GroupByKey(), streams.SessionWindows(time.Hour).Grace(0)).
		Count("sessions")
	keys := f.produceKeys("lines", partitioner)
	in := f.start(t, streams.Config{})
	f.await("the input", func() bool { return in.Metrics().Processed == int64(len(keys)) })
	counts := in.counts()
	sessions := suite.Must(streams.QueryWindows[string, int64](in.App, "sessions"))
	for _, key := range append(keys, "missing") {
		_, found, err := counts.Get(key)
		suite.NoError(f, err)
		fetched := false
		err = sessions.Fetch(key, time.Time{}, time.Time{}, func(streams.Windowed[string], int64) bool {
			fetched = true
			return true
		})
		suite.NoError(f, err)
		if want := key != "missing"; found != want || fetched != want {
			f.Fatalf("key %s: Get finds it: %v, Fetch: %v", key, found, fetched)
		}
	}
}

func queryTwoInstances(f *fixture, partitioner func([]byte, int32) int32) {
	a := f.start(counting("counts"), streams.Config{})
	b := f.start(counting("counts"), streams.Config{})
	a.awaitTasks(1, 0)
	b.awaitTasks(1, 0)
	keys := f.produceKeys("lines", partitioner)
	f.await("the input", func() bool {
		return a.Metrics().Processed+b.Metrics().Processed == int64(len(keys))
	})
	for _, key := range keys {
		_, found, err := a.counts().Get(key)
		if errors.Is(err, streams.ErrNotLocal) {
			_, found, err = b.counts().Get(key)
		}
		if !found {
			f.Fatalf("key %s is not found; error %v", key, err)
		}
	}
}

// The instance to which murmur2 assigns the key has no keys at all.
func queryOneStray(f *fixture) {
	topology := func() *streams.Topology {
		t := streams.NewTopology("app")
		lines := from(t, "lines").GroupByKey()
		lines.Count("counts")
		streams.WindowedBy(lines, streams.SessionWindows(time.Hour).Grace(0)).Count("sessions")
		lines.Count("marks").ToStream().To("out", streams.String, streams.Decimal)
		return t
	}
	a := f.start(topology(), streams.Config{Address: "a"})
	b := f.start(topology(), streams.Config{Address: "b"})
	a.awaitTasks(1, 0)
	b.awaitTasks(1, 0)
	f.placeKeys("lines", 1-gateway.Partition([]byte("k"), 2), "k")
	f.await("the input", func() bool { return a.Metrics().Processed+b.Metrics().Processed == 1 })
	f.read("out", 1)
	byAddress := map[string]*instance{"a": a, "b": b}
	for _, key := range []string{"k", "missing"} {
		for _, requested := range byAddress {
			owner := byAddress[suite.Must(requested.counts().Owner(key)).Address]
			_, found, err := owner.counts().Get(key)
			if err != nil || found != (key == "k") {
				f.Fatalf("the owner finds %s: %v; error %v", key, found, err)
			}
			sessions := suite.Must(streams.QueryWindows[string, int64](requested.App, "sessions"))
			stop := func(streams.Windowed[string], int64) bool { return false }
			err = sessions.Fetch(key, time.Time{}, time.Time{}, stop)
			if errors.Is(err, streams.ErrNotLocal) != (requested != owner) {
				f.Fatalf("Fetch of %s returns %v", key, err)
			}
		}
	}
}
