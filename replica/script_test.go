package replica

import (
	"testing"

	"odradek/core/kafka"
	"odradek/dev/testkit/script"
)

// The scripts in testdata drive a replica and its waiters. Each command is followed by its indented
// output:
//
//	leader 1 epoch 5         the metadata names broker 1 (this broker), or none, as leader
//	produce a 3              a appends 3 records and waits for the acknowledgement
//	fetch f                  f waits for records
//	delete d 2               d deletes the records below offset 2
//	flush                    all pending disk I/O completes
func TestScripts(t *testing.T) {
	script.Run(t, "testdata/*.txt", script.Indented(), func(t *testing.T, commands script.Commands) {
		w := newWorld(t)
		defer w.loop.Close()
		for c := range commands {
			w.report = func(who, what string) { c.Printf("%s: %s", who, what) }
			w.do(c)
			c.Printf("%s", w.state())
		}
	})
}

// do executes one script command.
func (w *world) do(c *script.Command) {
	switch c.Name {
	case "leader":
		leader := kafka.NoBroker
		if c.Arg(0) != "none" {
			leader = kafka.BrokerID(c.Int(0))
		}
		if c.Arg(1) != "epoch" {
			c.Fatalf("want: leader ID epoch EPOCH")
		}
		w.replica.SetLeader(leader, kafka.LeaderEpoch(c.Int(2)))
	case "produce":
		if _, err := w.produce(c.Arg(0), c.Int(1)); err != nil {
			c.Fatalf("%v", err)
		}
	case "fetch":
		w.read(c.Arg(0))
	case "delete":
		w.deleteRecords(c.Arg(0), kafka.Offset(c.Int(1)))
		w.loop.Turn(w.loop.Now())
	case "flush":
		w.settle()
	default:
		c.Fatalf("unknown command")
	}
}
