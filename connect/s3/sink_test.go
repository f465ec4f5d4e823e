package s3

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/dev/testkit/suite"
)

func TestRotation(t *testing.T) {
	const byRecord = "timestamp.extractor=Record "
	for _, c := range []struct{ settings, want string }{
		{"flush.size=3 s3.compression.type=gzip", "t+0+0.json.gz:[0 1 2] t+0+3.json.gz:[3]"},
		{"rotate.size.bytes=4 s3.compression.type=zstd", "t+0+0.json.zst:[0 1] t+0+2.json.zst:[2 3]"},
		{byRecord + "rotate.interval.ms=3600000", "t+0+0.json:[0 1 2] t+0+3.json:[3]"},
		{"format.class=ParquetFormat parquet.codec=zstd", "t+0+0.zstd.parquet:[0 1 2 3]"},
		{"partitioner.class=HourlyPartitioner",
			"t/year=2024/month=02/day=29/hour=22/t+0+0.json:[0 1 2 3]"},
		{byRecord + "partitioner.class=TimeBasedPartitioner path.format=MM-dd/HH " +
			"partition.duration.ms=86400000 timezone=Europe/Prague",
			"t/02-29/00/t+0+0.json:[0 1] t/03-01/00/t+0+2.json:[2 3]"},
		{"partitioner.class=HourlyPartitioner timezone=+05:30 locale=de_DE path.format=unused " +
			"file.delim=# filename.offset.zero.pad.width=2 s3.schema.compatibility=FULL " +
			"s3.credentials.provider.chain.a=b",
			"t/year=2024/month=03/day=01/hour=04/t#0#00.json:[0 1 2 3]"},
	} {
		f := newFixture(t)
		s := f.open(c.settings)
		suite.NoError(t, s.consume(0, 4), s.checkpoint(true))
		f.expect(c.want)
	}
}

func TestOffsetsWaitForTheScheduledUpload(t *testing.T) {
	f := newFixture(t)
	s := f.open("flush.size=2")
	suite.NoError(t, s.consume(0, 3), s.consume(1, 1), s.checkpoint(false))
	f.expect("t+0+0.json:[0 1]")
	before := f.committed[0]
	f.now = f.now.Add(10 * time.Minute)
	suite.NoError(t, s.checkpoint(false))
	f.expect("t+0+0.json:[0 1] t+0+2.json:[2] t+1+0.json:[0]")
	if after := f.committed[0]; before.Offset != 2 || after.Offset != 3 ||
		after.Metadata != "s3-sink 3" {
		t.Errorf("committed %#v, then %#v", before, after)
	}
}

func TestFullBufferUploadsTheLargestObject(t *testing.T) {
	f := newFixture(t)
	s := f.open("buffer.memory=8")
	suite.NoError(t, s.consume(0, 3), s.consume(1, 4))
	f.expect("t+0+0.json:[0 1 2]")
}

func TestSchemaChangesAndBadRecords(t *testing.T) {
	f := newFixture(t)
	s := f.open("format.class=ParquetFormat parquet.codec=none")
	var rejected []int64
	s.task.Reject = func(r connect.SinkRecord, _ error) error {
		rejected = append(rejected, r.Origin.Offset)
		return nil
	}
	suite.NoError(t, s.consume(0, 6, func(r *connect.SinkRecord) {
		r.Value.Schema = &data.Schema{Type: data.TypeInt64, Optional: r.Origin.Offset > 3}
		switch r.Origin.Offset {
		case 1:
			r.Value.Schema = nil
		case 2:
			r.Value.Data = nil
		}
	}))
	suite.NoError(t, s.checkpoint(true))
	f.expect("t+0+0.parquet:[0 3] t+0+4.parquet:[4 5]")
	if !slices.Equal(rejected, []int64{1, 2}) {
		t.Errorf("rejected %v", rejected)
	}
}

func TestRawLinesSkipTombstones(t *testing.T) {
	f := newFixture(t)
	s := f.open("format.class=ByteArrayFormat behavior.on.null.values=ignore flush.size=2")
	suite.NoError(t, s.consume(0, 3, func(r *connect.SinkRecord) {
		r.Value = data.Value{Data: []any{[]byte("7"), nil, "8"}[r.Origin.Offset]}
	}))
	f.expect("t+0+0.bin:[7 8]")
}

func TestTransformedTopicIsOnePathSegment(t *testing.T) {
	f := newFixture(t)
	s := f.open("flush.size=1")
	suite.NoError(t, s.consume(0, 2, func(r *connect.SinkRecord) {
		r.Topic = []string{"..", "../a?b"}[r.Origin.Offset]
	}))
	f.expect("%2E%2E/partition=0/t+0+0.json:[0] ..%2Fa%3Fb/partition=0/t+0+1.json:[1]")
}

func TestRecreatedTopicKeepsTheOldArchive(t *testing.T) {
	f := newFixture(t)
	suite.NoError(t, f.open("flush.size=2").consume(0, 2))
	f.topicID = 0xab
	suite.NoError(t, f.open("flush.size=1").consume(0, 1))
	f.expect("t+0+0.ab" + strings.Repeat("0", 30) + ".json:[0] t+0+0.json:[0 1]")
}

// TestTakeover pauses a task before and after each of its requests. Meanwhile a successor with
// different object keys and ranges finishes the partition. The first task then fails, or continues
// as a zombie.
func TestTakeover(t *testing.T) {
	const steps = (2 + 2*4) * 2 // a listing, a probe and 2 objects of 4 requests
	for step := 0; step < steps; step += suite.Size(3, 1) {
		for _, zombie := range []bool{false, true} {
			t.Run(fmt.Sprint(step, zombie), func(t *testing.T) { testTakeover(t, step, zombie, 1) })
		}
	}
	// A batch of 2 objects, and one so large that it needs a manifest.
	for objects, stride := range map[int]int{2: suite.Size(3, 1), 24: suite.Size(171, 38)} {
		for step := 0; step < (2+objects*4)*2; step += stride {
			t.Run(fmt.Sprint(objects, step), func(t *testing.T) {
				testTakeover(t, step, step%4 < 2, objects)
			})
		}
	}
}

func testTakeover(t *testing.T, step int, zombie bool, objects int) {
	f := newFixture(t)
	var remaining atomic.Int64
	paused, resumed := make(chan struct{}), make(chan struct{})
	resume := sync.OnceFunc(func() { close(resumed) })
	defer resume()
	settings := fmt.Sprint(interleaved, "flush.size=", 3*objects)
	first := f.open(settings + " store.url=" + f.intercept(func() bool {
		if remaining.Add(-1) != 0 {
			return true
		}
		close(paused)
		<-resumed
		return zombie
	}))
	remaining.Store(int64(step + 1))
	done := make(chan error, 1)
	go func() { done <- first.consume(0, int64(9*objects), spread(objects)) }()
	select {
	case <-paused:
	case err := <-done:
		t.Fatalf("the first task ended early: %v", err)
	}
	f.open("") // a successor that crashes after resolving the upload
	second := f.open(fmt.Sprint(
		"format.class=ParquetFormat partitioner.class=DailyPartitioner flush.size=", 4*objects))
	suite.NoError(t, second.consume(0, int64(9*objects)), second.checkpoint(true))
	resume()
	if <-done == nil {
		t.Error("the first task was not fenced")
	}
	f.expectEachOnce(9 * objects)
}

// intercept returns an endpoint that calls proceed before and after it forwards each request.
func (f *fixture) intercept(proceed func() bool) string {
	return f.serve(func(w http.ResponseWriter, r *http.Request) {
		response := httptest.NewRecorder()
		if proceed() {
			if f.backend.ServeHTTP(response, r); proceed() {
				maps.Copy(w.Header(), response.Header())
				w.WriteHeader(response.Code)
				_, _ = response.Body.WriteTo(w) // the client may be gone
				return
			}
		}
		w.WriteHeader(http.StatusBadRequest)
	})
}

const interleaved = "rotate.file.on.partition.change=false "

// spread deals records to n directories.
func spread(n int) func(*connect.SinkRecord) {
	return func(r *connect.SinkRecord) { r.Topic = fmt.Sprint("d", int(r.Origin.Offset)%n) }
}

func TestDeniedPrefixFailsOnlyItsTopic(t *testing.T) {
	f := newFixture(t)
	s := f.open("flush.size=2 store.url=" + f.deny(func(r *http.Request) bool {
		return r.Method == http.MethodPost && strings.Contains(r.URL.Path, "/bad/")
	}))
	s.positions[1].Topic = "bad"
	err := errors.Join(s.consume(0, 1), s.consume(1, 2))
	if failed, ok := errors.AsType[*connect.TopicError](err); !ok || failed.Topic != "bad" {
		t.Errorf("got %v", err)
	}
	f.expect("t+0+0.json:[0]")
}

// deny returns an endpoint that rejects some requests.
func (f *fixture) deny(denied func(*http.Request) bool) string {
	return f.serve(func(w http.ResponseWriter, r *http.Request) {
		if denied(r) {
			w.WriteHeader(http.StatusForbidden)
		} else {
			f.backend.ServeHTTP(w, r)
		}
	})
}

func TestProjectionHalts(t *testing.T) {
	versions := func(r *connect.SinkRecord) {
		r.Value.Schema = &data.Schema{Type: data.TypeInt64, Version: []int{1, 1, 2, 1}[r.Origin.Offset]}
	}
	f := newFixture(t)
	for mode, want := range map[string]string{"FORWARD": "offset 2", "BACKWARD": "offset 3"} {
		expectError(t, f.open("schema.compatibility="+mode).consume(0, 4, versions), true, want)
	}
	suite.NoError(t, f.open("flush.size=4").consume(0, 4, versions))
	f.expectEachOnce(4)
}
