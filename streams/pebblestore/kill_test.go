package pebblestore_test

import (
	"flag"
	"os"
	"runtime/debug"
	"slices"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/live/streamkill"
	"odradek/node/nodetest"
	"odradek/streams"
	"odradek/streams/pebblestore"
)

var (
	killTime = flag.Duration("kill-time", 0, "how long TestKill continues after its first rounds")
	instance = flag.String("instance", "", "makes TestKill run as one of its own child processes")
)

// TestKill checks for exact results while processes with Pebble stores are killed. The first fault
// is a clean stop, which flushes the stores, so that later kills find data on disk.
func TestKill(t *testing.T) {
	if *instance != "" {
		config := streams.Config{
			Backend: pebblestore.New(pebblestore.Options{}), CommitInterval: 20 * time.Millisecond}
		if err := streamkill.RunInstance(t.Context(), *instance, config); err != nil {
			t.Fatal(err)
		}
		return
	}
	if *killTime == 0 {
		suite.LongOnly(t)
	}
	race := debug.BuildSetting{Key: "-race", Value: "true"}
	if info, ok := debug.ReadBuildInfo(); ok && slices.Contains(info.Settings, race) {
		t.Skip("-race also enables Pebble's invariant checks, which are too slow for this load")
	}
	t.Parallel()
	cluster := nodetest.Start(t, nodetest.Setting("group.min.session.timeout.ms", "1000"))
	result, err := streamkill.Test{
		Bootstrap: cluster.Addrs(), Dir: t.ArtifactDir(), Rate: 1000,
		Instance:  []string{os.Args[0], "-test.run=^TestKill$", "-instance"},
		Instances: 2, SessionTimeout: 2 * time.Second,
		Faults: []string{"stop", "kill", "kill"}, Duration: *killTime, Interval: *killTime / 100,
	}.Run(t.Context())
	if err != nil || result.Results == 0 {
		t.Fatalf("Run = %+v, %v", result, err)
	}
	t.Logf("%d results are exact after %d kills", result.Results, result.InstanceKills)
}
