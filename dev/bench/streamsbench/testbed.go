package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/bench/streamsbench/internal/workload"
	"odradek/jepsen/measure"
)

// The application IDs, which also prefix their topics.
const (
	goID   = workload.ApplicationID
	javaID = "java"
)

// testbed holds a new broker and the input of one query.
type testbed struct {
	query    workload.Query
	store    string
	dir      string
	address  string
	client   *kgo.Client
	admin    *kadm.Client
	input    func() *kgo.Record
	produced int64
}

// withTestbed calls use with a testbed, and removes it afterwards.
func (b *bench) withTestbed(
	ctx context.Context, q workload.Query, store string, use func(*testbed) error,
) error {
	dir, err := os.MkdirTemp(b.Dir, "run")
	if err != nil {
		return err
	}
	t := &testbed{query: q, store: store, dir: dir, input: q.Input(b.seed)}
	defer os.RemoveAll(t.dir)
	broker, err := measure.StartBroker(ctx, filepath.Join(t.dir, "broker"))
	if err != nil {
		return err
	}
	defer broker.Close()
	t.address = broker.Addrs()[0]
	t.client, err = kgo.NewClient(kgo.SeedBrokers(t.address), kgo.ProducerBatchMaxBytes(256<<10),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		return err
	}
	defer t.client.Close()
	t.admin = kadm.NewClient(t.client)
	created, err := t.admin.CreateTopics(ctx, 1, 1, nil,
		workload.InputTopic, goID+workload.OutputSuffix, javaID+workload.OutputSuffix)
	if err = errors.Join(err, created.Error()); err == nil {
		err = use(t)
	}
	if err != nil {
		return fmt.Errorf("%s, %s: %w", q.Name, store, err)
	}
	return nil
}

// application is the Go or Java stream processor that is being measured.
type application = measure.Contender[measure.Usage]

// start launches an application, which runs until stop is called. Each call to the returned
// application's Turn resumes the process and waits until it has processed all input.
func (t *testbed) start(id string, command []string) (_ *application, stop func(), _ error) {
	arguments := []string{t.query.Name, t.store, t.address, filepath.Join(t.dir, id)}
	p, err := measure.Start(slices.Concat(command, arguments))
	if err != nil {
		return nil, nil, err
	}
	caughtUp := func(ctx context.Context) (bool, error) {
		done, err := t.caughtUp(ctx, id)
		// the application is still starting
		if kerr.IsRetriable(err) || errors.Is(err, kerr.GroupIDNotFound) {
			return false, nil
		}
		return done, err
	}
	turn := func(ctx context.Context) (measure.Usage, error) { return p.Round(ctx, caughtUp) }
	return &application{Name: id, Turn: turn}, p.Stop, nil
}

// produce appends records to the input.
func (t *testbed) produce(ctx context.Context, records int64) error {
	batch := make([]*kgo.Record, 0, 8192)
	for end := t.produced + records; t.produced < end; batch = batch[:0] {
		for ; t.produced < end && len(batch) < cap(batch); t.produced++ {
			batch = append(batch, t.input())
		}
		if err := t.client.ProduceSync(ctx, batch...).FirstErr(); err != nil {
			return fmt.Errorf("produce input: %w", err)
		}
	}
	return nil
}

// caughtUp reports whether an application's committed offsets have reached the end of the input and
// of its repartition topic.
func (t *testbed) caughtUp(ctx context.Context, id string) (bool, error) {
	committed, err := t.admin.FetchOffsets(ctx, id)
	if err != nil || committed[workload.InputTopic][0].At < t.produced {
		return false, err
	}
	if t.query.Repartition == "" {
		return true, nil
	}
	topic := strings.Join([]string{id, t.query.Repartition, "repartition"}, "-")
	ends, err := t.admin.ListEndOffsets(ctx, topic)
	// The topic ends with a transaction marker, so the committed offset may stay one below the end.
	return committed[topic][0].At >= ends[topic][0].Offset-1, errors.Join(err, ends.Error())
}
