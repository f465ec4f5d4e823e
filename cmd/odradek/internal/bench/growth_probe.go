package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// probeVariable makes the command run as the probe. Its value is a probeTarget in JSON.
	probeVariable = "GROWTH_PROBE_TARGET"
	probeTopic    = "probe"
	// probeInterval is the pause between requests. A stall can appear shorter by that much.
	probeInterval = 20 * time.Millisecond
	// probeGrace limits the wait for the report once the trial has failed.
	probeGrace = time.Second
)

// The kinds of waits.
const (
	produceWait = iota
	metadataWait
	controllerWait
	// timerDelay is how late the probe woke up from a pause, which the machine causes.
	timerDelay
	waitKinds
)

// span is a period in which the probe waited.
type span struct {
	Began  time.Time
	Length time.Duration
}

// waits holds the longest wait of each kind.
type waits [waitKinds]span

func (w *waits) merge(other waits) {
	for kind := range w {
		w[kind] = longer(w[kind], other[kind])
	}
}

// longest returns the longest wait for a node.
func (w *waits) longest() span {
	return longer(w[produceWait], longer(w[metadataWait], w[controllerWait]))
}

func longer(a, b span) span {
	if b.Length > a.Length {
		return b
	}
	return a
}

// probeTarget configures the probe.
type probeTarget struct {
	// Controller is empty if the broker has both roles.
	Broker, Controller string
	// Width is the number of partitions to write to, and of connections for Metadata requests.
	Width int
}

// probeWidth returns a width that is likely to reach every shard.
func probeWidth(shards int) int { return 2*shards - 1 }

// probeReport is what the probe prints when it is ready, and again after its stdin is closed.
type probeReport struct {
	Waits waits
	Error string
}

// probe is the unrelated client. It is a separate process, so that it waits for neither the
// goroutines nor the garbage collector of the load.
type probe struct {
	command *exec.Cmd
	stdin   io.Closer
	reports *json.Decoder
}

// startProbe returns once the probe has received its first responses. The caller must call stop.
func startProbe(ctx context.Context, target probeTarget) (*probe, error) {
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	encoded, err := json.Marshal(target)
	if err != nil {
		return nil, err
	}
	command := exec.CommandContext(ctx, program, "bench", "growth")
	command.Env = append(os.Environ(), probeVariable+"="+string(encoded))
	command.Cancel = func() error { return command.Process.Signal(os.Interrupt) }
	command.WaitDelay = probeGrace
	stdin, err := command.StdinPipe()
	if err != nil {
		return nil, err
	}
	stdout, err := command.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := command.Start(); err != nil {
		return nil, fmt.Errorf("start the unrelated client: %w", err)
	}
	p := &probe{command, stdin, json.NewDecoder(stdout)}
	if _, err := p.read(); err != nil {
		_, _ = p.stop() // repeats the error
		return nil, err
	}
	return p, nil
}

// stop waits for the requests in flight, and returns the longest waits.
func (p *probe) stop() (waits, error) {
	p.stdin.Close()
	waited, err := p.read()
	_ = p.command.Wait() // a failure shows in the report, or in its absence
	return waited, err
}

func (p *probe) read() (waits, error) {
	var report probeReport
	err := p.reports.Decode(&report)
	if err == nil && report.Error != "" {
		err = errors.New(report.Error)
	}
	if err != nil {
		return report.Waits, fmt.Errorf("the unrelated client failed: %w", err)
	}
	return report.Waits, nil
}

// prober is the state of the probe's process.
type prober struct {
	*growthLoad
	loops    sync.WaitGroup
	stopping atomic.Bool
	mutex    sync.Mutex
	waits    waits
}

// serveProbe is the probe's main function. A wait includes retries, and one that is interrupted
// counts until then.
func serveProbe(ctx context.Context, encoded string, out io.Writer) error {
	var target probeTarget
	if err := json.Unmarshal([]byte(encoded), &target); err != nil {
		return fmt.Errorf("parse %s: %w", probeVariable, err)
	}
	p := &prober{growthLoad: newGrowthLoad(ctx, target.Broker)}
	defer p.cancel(nil)
	topic := topicSet{[]string{probeTopic}, target.Width}
	producer := p.dial()
	p.repeat(produceWait, func() { producer.produce(topic, oneRecord(time.Now())) })
	for range target.Width {
		c := p.dial()
		p.repeat(metadataWait, func() { c.metadata(topic.names) })
	}
	if target.Controller != "" {
		c := p.dialAt(target.Controller, nil)
		p.repeat(controllerWait, func() { c.do(&kmsg.ApiVersionsRequest{}) })
	}
	if err := p.report(out); err != nil {
		return err
	}
	go func() { // exits with the process
		_, _ = io.Copy(io.Discard, os.Stdin) // an error ends the input too
		p.stopping.Store(true)
	}()
	p.loops.Wait()
	return p.report(out)
}

// repeat sends a request once to warm up, and then measures it in the background. The last request
// starts after the load has ended.
func (p *prober) repeat(kind int, request func()) {
	request()
	p.loops.Go(func() {
		for last := false; !last && p.ok(); {
			due := time.Now().Add(probeInterval)
			time.Sleep(probeInterval)
			p.record(timerDelay, due)
			last = p.stopping.Load()
			began := time.Now()
			request()
			p.record(kind, began)
		}
	})
}

func (p *prober) record(kind int, began time.Time) {
	waited := span{began, time.Since(began)}
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.waits[kind] = longer(p.waits[kind], waited)
}

func (p *prober) report(out io.Writer) error {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	report := probeReport{Waits: p.waits}
	if err := p.failure(); err != nil {
		report.Error = err.Error()
	}
	return json.NewEncoder(out).Encode(report)
}

// probeEpoch returns the leader epoch of the probe's first partition.
func (c *conn) probeEpoch() int32 {
	for _, p := range first(c.metadata([]string{probeTopic}).Topics).Partitions {
		if p.Partition == 0 {
			return p.LeaderEpoch
		}
	}
	return -1
}
