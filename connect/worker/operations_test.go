package worker

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
	"odradek/connect/internal/control"
	"odradek/dev/testkit/suite"
)

func TestLifecycle(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	a := f.worker("a")
	_, created, err := a.Put(ctx, "in", control.Paused, replaceWith("counter tasks.max=2"))
	suite.NoError(f, err)
	f.equal(created, true)
	f.awaitTasks(a, "in", "PAUSED@a:2")
	f.equal(f.opened.Load(), 0)

	suite.NoError(f, a.SetState(ctx, "in", control.Running))
	f.produceUpTo("in", 1)
	topics := func() any { return f.get(a, "in").Topics }
	f.await("[numbers]", topics)
	suite.NoError(f, a.SetState(ctx, "in", control.Paused))
	f.awaitTasks(a, "in", "PAUSED@a:2")
	f.equal(f.get(a, "in").Tasks[0].Records, 2)
	suite.NoError(f, a.ResetTopics(ctx, "in"))
	f.equal(topics(), "[]")

	suite.NoError(f, a.SetState(ctx, "in", control.Running))
	f.produceUpTo("in", 2)
	f.await("[numbers]", topics)
	_, err = a.Restart(ctx, "in", control.AllTasks, true)
	suite.NoError(f, err)
	restarted, err := a.Restart(ctx, "in", 1, false)
	suite.NoError(f, err)
	f.equal(restarted.Tasks[1].State, control.Restarting)
	f.awaitTasks(a, "in", "RUNNING@a:2")
	f.equal(f.opened.Load(), 2+2+1)

	suite.NoError(f, a.Delete(ctx, "in"))
	f.fails(a.Delete(ctx, "in"), "Connector in not found")
	f.await(5, func() any { return f.closed.Load() })
	f.put(a, "in", "counter tasks.max=3")
	f.produceUpTo("in", 3)
}

func TestInvalidConfigsAreNotStored(t *testing.T) {
	f := newFixture(t)
	a := f.worker("a")
	for _, c := range []struct{ name, config, want string }{
		{"a\nb", "counter", "control characters"},
		{"in", "countr", "did you mean counter"},
		{"in", "counter tasks.max=257", "tasks.max"},
		{"in", "counter user=" + strings.Repeat("x", 300_000), "the maximum is"},
		{"in", "counter user=${env:CONNECT_TEST_UNSET}", "--allow-env"},
	} {
		_, _, err := a.Put(t.Context(), c.name, "", replaceWith(c.config))
		f.fails(err, c.want)
	}
	all, err := a.List(t.Context())
	suite.NoError(f, err)
	f.equal(all, "[]")
}

func TestAFailedTaskRestartsWithARotatedSecret(t *testing.T) {
	f, dir := newFixture(t), t.TempDir()
	suite.NoError(f, os.WriteFile(filepath.Join(dir, "user"), []byte("s3cret-user"), 0o600))
	config := f.config("a", longSession)
	config.SecretDirs = []string{dir}
	a, reference := f.start(config), "${directory:"+dir+":user}"
	f.put(a, "in", "counter pin=s3cret-pin user="+reference)
	f.await(true, func() any { return f.get(a, "in").Tasks[0].Failures >= 2 })
	f.awaitTasks(a, "in", "FAILED@a:1")
	suite.NoError(f, os.WriteFile(filepath.Join(dir, "user"), []byte("admin"), 0o600))
	f.awaitTasks(a, "in", "RUNNING@a:1")
	c := f.get(a, "in")
	f.equal(c.Config["user"], reference)
	f.equal(strings.HasSuffix(c.Tasks[0].Error, `"[hidden]" cannot log in with [hidden]`), true)
	f.equal(strings.Contains(strings.Join(f.log.all(), ""), "s3cret"), false)
}

func (f *fixture) alter(p process, name, partition, offset string) error {
	var change control.Offset
	d := json.NewDecoder(strings.NewReader(`{"partition":` + partition + `,"offset":` + offset + `}`))
	d.UseNumber()
	suite.NoError(f, d.Decode(&change))
	return p.AlterOffsets(f.Context(), name, []control.Offset{change})
}

func (f *fixture) offsets(p process, name string) (values []map[string]any) {
	all, err := p.Offsets(f.Context(), name)
	suite.NoError(f, err)
	for _, o := range all {
		values = append(values, o.Offset)
	}
	return values
}

func TestSourceOffsets(t *testing.T) {
	f := newFixture(t)
	a := f.worker("a")
	f.put(a, "in", "counter")
	f.produceUpTo("in", 2)
	f.fails(a.ResetOffsets(t.Context(), "in"), "STOPPED")
	suite.NoError(f, a.SetState(t.Context(), "in", control.Stopped))
	f.fails(f.alter(a, "in", `{"shard":1}`, `{"next":"x"}`), "next must be an integer")
	suite.NoError(f, f.alter(a, "in", `{"shard":1}`, `{"next":9007199254740993}`))
	f.equal(f.offsets(a, "in"), "[map[next:2] map[next:9007199254740993] map[next:2] map[next:2]]")
	suite.NoError(f, a.ResetOffsets(t.Context(), "in"))
	f.equal(f.offsets(a, "in"), "[]")
}

func (f *fixture) produceValues(values ...string) {
	for _, value := range values {
		f.produce(&kgo.Record{Topic: "numbers", Value: []byte(value)})
	}
}

func (f *fixture) awaitCollected(want string) {
	f.Helper()
	f.await(want, func() any { return strings.Join(f.collected.all(), "") })
}

func TestSinkOffsets(t *testing.T) {
	const partition = `{"kafka_topic":"numbers","kafka_partition":0}`
	f, ctx := newFixture(t), t.Context()
	f.produceValues("a", "b", "c")
	a := f.worker("a")
	_, _, err := a.Put(ctx, "out", control.Stopped, replaceWith("collector topics=numbers"))
	suite.NoError(f, err)
	f.equal(f.offsets(a, "out"), "[]")
	suite.NoError(f, a.ResetOffsets(ctx, "out"))
	f.fails(f.alter(a, "out", partition, `{"kafka_offset":-5}`), "non-negative")
	f.fails(f.alter(a, "out", `{"kafka_topic":"numbers","kafka_partition":1}`, "null"), "not exist")
	runUntil := func(collected string) {
		suite.NoError(f, a.SetState(ctx, "out", control.Running))
		f.awaitCollected(collected)
		suite.NoError(f, a.SetState(ctx, "out", control.Stopped))
	}
	suite.NoError(f, f.alter(a, "out", partition, `{"kafka_offset":2}`))
	f.equal(f.offsets(a, "out"), "[map[kafka_offset:2]]")
	runUntil("c")
	suite.NoError(f, f.alter(a, "out", partition, "null"))
	runUntil("cabc")

	// The task of a dead worker is still a member.
	dead := f.joinGroup("connect-out", "consumer", groupDefault+":out:7")
	suite.NoError(f, a.ResetOffsets(ctx, "out"))
	f.await(gateway.Lost, func() any { return dead.Status() })
	runUntil("cabcabc")
	f.equal(f.altered.all(), "[0 1 1 0]")
}
