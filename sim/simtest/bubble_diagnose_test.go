package simtest

import (
	"fmt"
	"strings"
	"testing"
)

func TestDiagnose(t *testing.T) {
	entry := func(state string, functions ...string) string {
		text := "goroutine 7 [" + state + ", synctest bubble 3]:\n"
		for _, f := range functions {
			text += f + "(...)\n\t/src/file.go:1\n"
		}
		return text + "\n"
	}
	const lock, kgo = "sync.(*Mutex).Lock", "github.com/twmb/franz-go/pkg/kgo.(*Client).Close"
	franz := entry("sync.Mutex.Lock, 2 minutes", "internal/sync.runtime_SemacquireMutex", lock, kgo)
	for _, c := range []struct{ dump, want string }{
		{franz, "-tags synctests"},
		{franz, seededCommand},
		{entry("sync.RWMutex.RLock", lock, "github.com/IBM/sarama.(*Broker).send"), "sarama is waiting"},
		{entry("sync.Mutex.Lock", lock, "github.com/segmentio/kafka-go.(*Conn).do"), "kafka-go is"},
		{entry("sync.Mutex.Lock", lock, "main.callback", kgo), "a goroutine is waiting for a mutex"},
		{franz + entry("IO wait", "net.(*conn).Read"), "real network"},
		{franz + entry("coroutine (durable)", "odradek/sim.(*World).RunFor"), "<nil>"},
		{entry("select (durable)", "main.run") + entry("sync.Mutex.Lock (durable)", lock), "<nil>"},
	} {
		members := parseDump(c.dump)
		got := fmt.Sprint(diagnoseStuckTime(members))
		if members[0].bubble != "3" || !strings.Contains(got, c.want) {
			t.Errorf("got %s, want %q for:\n%s", got, c.want, c.dump)
		}
	}
}
