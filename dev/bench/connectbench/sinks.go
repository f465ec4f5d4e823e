package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/jepsen/measure"
	"odradek/jepsen/testserver"
)

const (
	sinkTopic = "accounts"
	// objectRecords is the size of an S3 object. Each round of a sink has a multiple of it.
	objectRecords = 20_000
)

// sink is the workload that writes pgbench's accounts, as JSON objects, to a target.
type sink struct {
	class string
	// openTarget sets count and closeTarget, and returns the target's settings.
	openTarget  func(*sink, context.Context) (map[string]string, error)
	count       func() (int64, error) // the records in the target
	closeTarget func()

	worker   *worker
	produced int64
}

func (s *sink) open(ctx context.Context, w *worker) error {
	s.worker = w
	config, err := s.openTarget(s, ctx)
	if err != nil {
		return err
	}
	if _, err := kadm.NewClient(w.output).CreateTopic(ctx, 1, 1, nil, sinkTopic); err != nil {
		return err
	}
	maps.Copy(config, map[string]string{"connector.class": s.class, "topics": sinkTopic})
	return w.runUntil(ctx, func(ctx context.Context) (bool, error) {
		return true, w.createConnector(ctx, s.class, config, nil)
	})
}

func (s *sink) prepare(ctx context.Context, records int64, _ *digest) error {
	for batch := make([]*kgo.Record, objectRecords); records > 0; records -= objectRecords {
		for i := range batch {
			s.produced++
			batch[i] = &kgo.Record{Topic: sinkTopic, Value: fmt.Appendf(nil,
				`{"aid":%d,"bid":1,"abalance":%d,"filler":"%84s"}`, s.produced, i, "")}
		}
		if err := s.worker.output.ProduceSync(ctx, batch...).FirstErr(); err != nil {
			return err
		}
	}
	return nil
}

// round runs the worker until it has committed all input, and then checks the target.
func (s *sink) round(ctx context.Context) (measure.Usage, error) {
	admin := kadm.NewClient(s.worker.output)
	usage, err := s.worker.process.Round(ctx, func(ctx context.Context) (bool, error) {
		offsets, _ := admin.FetchOffsets(ctx, "connect-"+s.class) // the group may not exist yet
		return offsets[sinkTopic][0].At == s.produced, nil
	})
	if err != nil {
		return usage, err
	}
	count, err := s.count()
	if err == nil && count != s.produced {
		err = fmt.Errorf("the target has %d records, want %d", count, s.produced)
	}
	return usage, err
}

func (s *sink) close() {
	if s.closeTarget != nil {
		s.closeTarget()
	}
}

func countAccounts(text []byte) int64 { return int64(bytes.Count(text, []byte(`"aid"`))) }

func (s *sink) openFile(context.Context) (map[string]string, error) {
	path := filepath.Join(s.worker.dir, "accounts.txt")
	s.count = func() (int64, error) {
		text, err := os.ReadFile(path)
		return countAccounts(text), err
	}
	return map[string]string{"file": path}, nil
}

func (s *sink) openHTTP(context.Context) (map[string]string, error) {
	var count atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // an incomplete body makes the count wrong
		count.Add(countAccounts(body))
	}))
	s.count, s.closeTarget = func() (int64, error) { return count.Load(), nil }, server.Close
	return map[string]string{"http.api.url": server.URL, "batch.max.size": "100"}, nil
}

func (s *sink) openS3(ctx context.Context) (map[string]string, error) {
	server, err := testserver.StartS3()
	if err != nil {
		return nil, err
	}
	s.closeTarget = func() { server.Close() }
	s.count = func() (int64, error) {
		text, err := server.ReadAll(ctx, "topics/")
		return countAccounts(text), err
	}
	return map[string]string{"store.url": server.Endpoint, "s3.bucket.name": server.Bucket,
		"aws.access.key.id": server.AccessKey, "aws.secret.access.key": server.SecretKey,
		"flush.size": fmt.Sprint(objectRecords), "rotate.schedule.interval.ms": "-1",
		"value.converter.schemas.enable": "false"}, nil
}

func (s *sink) openPostgres(ctx context.Context) (map[string]string, error) {
	d := new(database)
	s.closeTarget = d.close
	if err := d.open(ctx, s.worker); err != nil {
		return nil, err
	}
	s.count = func() (int64, error) {
		rows, err := d.server.Query(ctx, "postgres", "SELECT count(*) FROM accounts")
		if err != nil {
			return 0, err
		}
		return strconv.ParseInt(rows[0][0], 10, 64)
	}
	return map[string]string{"connection.url": d.server.URL("postgres"), "insert.mode": "upsert",
		"primary.key.mode": "record_value", "primary.key.fields": "aid",
		"value.converter.schemas.enable": "false"}, nil
}
