package jepsen

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/jepsen/history"
	"odradek/jepsen/history/recording"
	"odradek/netio/wait"
)

// A recorder writes the history of a workload on a cluster whose faults someone else injects.
//
// It sends raw requests to chosen brokers, which franz-go never repeats once it has written a byte.
// Each record is thus sent once, and the response to that attempt alone decides its outcome.
//
// It must never write to or delete a topic that it has not created. See docs/lab/histories.md.

// recorderConfig describes a recording.
type recorderConfig struct {
	// Connect returns a client of the cluster.
	Connect func(context.Context, ...kgo.Opt) (*kgo.Client, error)
	// Topic must not exist. If Replicas is 0, it gets three, or one on each broker if there are fewer.
	Topic      string
	Partitions int32
	Replicas   int16
	Configs    map[string]*string
	// Each of the Producers writes to every partition. Rate is their total, in records per second.
	Producers, Rate int
	// Acks is history.AcksAll or history.AcksLeader.
	Acks history.Acks
	// Timeout limits one request, and FinalWait the retries of the final reads.
	Timeout, FinalWait time.Duration
}

// recorder is a recording. Call Begin, Load, Finish and Close, in that order. After Begin, Note,
// Status and Flush may be called from any goroutine.
type recorder struct {
	recorderConfig
	// control manages the topic, and makes the first and final reads.
	control, consumer *recorderClient
	producers         []*recorderClient
	clients           []*kgo.Client
	topicID           [16]byte // zero if the cluster has no topic IDs
	rules             history.Rules
	recorder          *recording.Recorder
	lastValue         atomic.Int64
	// produced is set once a record of the producers has been acknowledged.
	produced atomic.Bool
	// faults counts the faults in the history.
	faults atomic.Int64

	mutex  sync.Mutex
	status recorderStatus
	// leaders has each partition's metadata with the highest leader epoch.
	leaders map[int32]kmsg.MetadataResponseTopicPartition
	// heals ends the faults of the notes, oldest first.
	heals []func()
}

// recorderStatus is the progress of a run.
type recorderStatus struct {
	// Acknowledged, Failed and Unknown count records.
	Acknowledged, Failed, Unknown int64
	// LastError is that of the latest failed request, at ErrorTime.
	LastError error
	ErrorTime time.Time
}

// newRecorder connects to the cluster, and creates the topic.
func newRecorder(ctx context.Context, config recorderConfig) (*recorder, error) {
	r := &recorder{recorderConfig: config, leaders: map[int32]kmsg.MetadataResponseTopicPartition{}}
	err := r.connectAll(ctx)
	if err == nil {
		err = r.createTopic(ctx)
	}
	if err != nil {
		r.Close()
		return nil, err
	}
	return r, nil
}

func (r *recorder) connectAll(ctx context.Context) (err error) {
	if r.control, err = r.connect(ctx, "scanner", history.AcksAll); err != nil {
		return err
	}
	for i := range r.Producers {
		producer, err := r.connect(ctx, fmt.Sprint("producer-", i+1), r.Acks)
		if err != nil {
			return err
		}
		r.producers = append(r.producers, producer)
	}
	r.consumer, err = r.connect(ctx, "consumer", history.AcksAll)
	return err
}

func (r *recorder) connect(ctx context.Context, name string,
	acks history.Acks) (*recorderClient, error) {
	required := kgo.AllISRAcks()
	if acks == history.AcksLeader {
		required = kgo.LeaderAck()
	}
	inner, err := r.Connect(ctx, kgo.ClientID("odradek-jepsen"), kgo.RequiredAcks(required),
		kgo.DisableIdempotentWrite())
	if err != nil {
		return nil, err
	}
	r.clients = append(r.clients, inner)
	return &recorderClient{Client: inner, run: r, name: name, acks: acks}, nil
}

// Begin starts the history. It writes and reads each partition once, so that a missing permission
// shows before the experiment. After an error, the history has ended.
func (r *recorder) Begin(ctx context.Context, out io.Writer) error {
	began := time.Now()
	source := fmt.Sprintf("jepsen record at %s, replicas=%d, acks=%s",
		began.UTC().Format(time.RFC3339Nano), r.Replicas, r.Acks)
	r.recorder = recording.New(out, source, func() time.Duration { return time.Since(began) })
	r.recorder.Write(history.Event{Type: history.Topic, Topic: r.Topic, Rules: r.rules})
	transient := func(err error) bool {
		code, rejected := errors.AsType[*kerr.Error](err)
		return !rejected || code.Retriable
	}
	if err := r.readPartitions(ctx, 2*r.Timeout, transient); err != nil {
		r.recorder.Incomplete("the recording did not start: " + err.Error())
		return errors.Join(err, r.recorder.Close())
	}
	r.status.LastError = nil
	return nil
}

// Load runs the producers and the consumer until ctx is done.
func (r *recorder) Load(ctx context.Context) {
	spacing := time.Second / time.Duration(r.Rate)
	interval := spacing * time.Duration(r.Producers) * time.Duration(r.Partitions)
	next := time.Now()
	var running sync.WaitGroup
	for _, producer := range r.producers {
		for partition := range r.Partitions {
			due := next
			next = next.Add(spacing)
			running.Go(func() { producer.session(partition).produceSteadily(ctx, due, interval) })
		}
	}
	for partition := range r.Partitions {
		running.Go(func() { r.consumer.session(partition).consume(ctx) })
	}
	running.Wait()
}

// Finish makes the final reads, and ends the history, which is incomplete if they fail. The error
// is that of the output.
func (r *recorder) Finish(ctx context.Context) error {
	if err := r.Flush(); err != nil {
		return err
	}
	if !r.produced.Load() {
		r.recorder.Incomplete("no record of the producers was acknowledged")
	}
	if err := r.readFinally(ctx); err != nil {
		r.recorder.Incomplete("the final reads failed: " + err.Error())
	}
	return r.recorder.Close()
}

// readFinally repeats the final reads if a note or a leader change is recorded during them, because
// a read proves nothing about a later fault. If faults continue, the history is undecided.
func (r *recorder) readFinally(ctx context.Context) error {
	const roundsMax = 3
	transient := func(err error) bool { return !errors.Is(err, errRecreated) }
	for round := 1; ; round++ {
		before := r.faults.Load()
		err := r.readPartitions(ctx, r.FinalWait, transient)
		if err != nil || r.faults.Load() == before || round == roundsMax {
			return err
		}
	}
}

// readPartitions reads the partitions in turn. The timeout does not include successful reads.
func (r *recorder) readPartitions(ctx context.Context, timeout time.Duration,
	transient func(error) bool) (first error) {
	deadline := time.Now().Add(timeout)
	for partition := range r.Partitions {
		s := r.control.session(partition)
		var began time.Time
		err := wait.Retry(ctx, retryBackoff, time.Until(deadline), transient, func() error {
			began = time.Now()
			err := s.attempt(ctx, func() error { return s.readAll(ctx) })
			r.noteError(err)
			return err
		})
		if err == nil {
			deadline = deadline.Add(time.Since(began))
			continue
		}
		first = cmp.Or(first, fmt.Errorf("write with acks=all and read %s-%d: %w", r.Topic, partition,
			err))
		// Another partition may still prove a loss, but each can cost a request timeout.
		if time.Since(deadline) > r.Timeout {
			break
		}
	}
	return first
}

// Flush writes the buffered events.
func (r *recorder) Flush() error { return r.recorder.Flush() }

// Close closes the clients.
func (r *recorder) Close() {
	for _, c := range r.clients {
		c.Close()
	}
}

// Status returns the progress so far.
func (r *recorder) Status() recorderStatus {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	return r.status
}

func (r *recorder) count(outcome history.Type, records int) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	switch outcome {
	case history.OK:
		r.status.Acknowledged += int64(records)
	case history.Fail:
		r.status.Failed += int64(records)
	default:
		r.status.Unknown += int64(records)
	}
}

func (r *recorder) noteError(err error) {
	if err == nil || errors.Is(err, context.Canceled) {
		return
	}
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.status.LastError, r.status.ErrorTime = err, time.Now()
}
