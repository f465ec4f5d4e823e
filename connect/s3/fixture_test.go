package s3

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/minio/minio-go/v7"
	"github.com/parquet-go/parquet-go"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/testserver"
)

// seaweed is a real S3 server (SeaweedFS). If it is nil, each test uses a fake.
var seaweed *testserver.S3Server

func TestMain(m *testing.M) {
	if settings := os.Getenv(workerVariable); settings != "" {
		log.Fatal(runWorker(os.Args[1], settings))
	}
	if testserver.Enabled() {
		var err error
		if seaweed, err = testserver.StartS3(); err != nil {
			log.Fatal(err)
		}
		defer seaweed.Close()
	}
	m.Run()
}

// fixture is a directory in a bucket, and a consumer group for the topic t.
type fixture struct {
	*testing.T
	backend  http.Handler
	settings map[string]string
	reader   *store
	now      time.Time

	topicID    byte
	ancestors  []connect.Ancestor
	losses     int
	generation int
	committed  [2]connect.SinkOffset
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{T: t, now: time.Date(2024, 2, 29, 22, 30, 0, 0, time.UTC)}
	server := cmp.Or(seaweed, &testserver.S3Server{Bucket: "archive", AccessKey: "a", SecretKey: "s"})
	if seaweed == nil {
		memory := s3mem.New()
		suite.NoError(t, memory.CreateBucket(server.Bucket))
		f.backend = gofakes3.New(memory).Server()
	} else {
		target, err := url.Parse(server.Endpoint)
		suite.NoError(t, err)
		f.backend = httputil.NewSingleHostReverseProxy(target)
	}
	f.settings = map[string]string{"s3.bucket.name": server.Bucket, "topics.dir": rand.Text(),
		"aws.access.key.id": server.AccessKey, "aws.secret.access.key": server.SecretKey,
		"s3.part.retries": "0", "store.url": f.serve(f.backend.ServeHTTP)}
	f.reader = f.open("").store
	return f
}

func (f *fixture) serve(handler http.HandlerFunc) string {
	server := httptest.NewServer(handler)
	f.Cleanup(server.Close)
	return server.URL
}

// with adds settings of the form "a=1 b=2" to those of the fixture.
func (f *fixture) with(settings string) map[string]string {
	values := maps.Clone(f.settings)
	for pair := range strings.FieldsSeq(settings) {
		name, value, _ := strings.Cut(pair, "=")
		values[name] = value
	}
	return values
}

func storeAccess(settings map[string]string, dirs ...string) (connect.Access, error) {
	_, host, _ := strings.Cut(settings["store.url"], "://")
	return connect.NewAccess(dirs, []string{host})
}

// task returns a task of a new group generation, which fences the commits of earlier tasks.
func (f *fixture) task(settings string, dirs ...string) *connect.Task {
	task, err := Sink().NewTask("archive", f.with(settings))
	suite.NoError(f, err)
	task.Access, err = storeAccess(f.with(settings), dirs...)
	suite.NoError(f, err)
	task.OnLoss = func(string, error) { f.losses++ }
	f.generation++
	generation := f.generation
	task.Commit = func(offsets []connect.SinkOffset) error {
		if generation != f.generation {
			return errors.New("fenced")
		}
		for _, o := range offsets {
			f.committed[o.Partition] = o
		}
		return nil
	}
	return task
}

// session drives a sink as a worker does.
type session struct {
	*sink
	f         *fixture
	positions [2]connect.SinkOffset
}

func (f *fixture) open(settings string) *session {
	s, err := f.tryOpen(settings)
	suite.NoError(f, err)
	return s
}

func (f *fixture) tryOpen(settings string) (*session, error) {
	opened, err := open(f.Context(), f.task(settings))
	suite.NoError(f, err)
	f.Cleanup(func() { suite.NoError(f, opened.Close()) })
	s := &session{opened.(*sink), f, f.committed}
	s.now = func() time.Time { return f.now }
	for i := range s.positions {
		s.positions[i].TopicPartition = connect.TopicPartition{Topic: "t", Partition: int32(i)}
		s.positions[i].TopicID[0] = f.topicID
	}
	if f.ancestors != nil {
		s.positions[0].Ancestry = &connect.Ancestry{
			Ancestors: f.ancestors, GroupTopicID: f.ancestors[0].TopicID}
	}
	return s, s.Resume(f.Context(), s.positions[:])
}

var offsetSchema = &data.Schema{Type: data.TypeInt64}

// consume writes a partition up to end. A record's value is its offset; times are 20 minutes apart.
func (s *session) consume(partition int, end int64, edits ...func(*connect.SinkRecord)) error {
	var records []connect.SinkRecord
	for p := &s.positions[partition]; p.Offset < end; p.Offset++ {
		p.Offset = max(p.Offset, 0)
		r := connect.SinkRecord{
			Origin: connect.Origin{TopicPartition: p.TopicPartition, Offset: p.Offset}}
		r.Topic, r.Value = p.Topic, data.Value{Schema: offsetSchema, Data: p.Offset}
		r.Time = s.f.now.Add(time.Duration(p.Offset) * 20 * time.Minute)
		for _, edit := range edits {
			edit(&r)
		}
		records = append(records, r)
	}
	return s.Write(s.f.Context(), records)
}

func (s *session) checkpoint(closing bool) error {
	offsets, err := s.Checkpoint(s.f.Context(), s.positions[:], closing)
	if err != nil {
		return err
	}
	return s.task.Commit(offsets)
}

// objects returns the numbers in each object.
func (f *fixture) objects() map[string][]int64 {
	objects, prefix := map[string][]int64{}, f.settings["topics.dir"]+"/"
	options := minio.ListObjectsOptions{Prefix: prefix, Recursive: true}
	for info := range f.reader.client.Client.ListObjects(f.Context(), f.reader.bucket, options) {
		if suite.NoError(f, info.Err); strings.Contains(info.Key, manifestDirectory) {
			objects[info.Key] = nil
			continue
		}
		body, _, _, err := f.reader.client.GetObject(
			f.Context(), f.reader.bucket, info.Key, minio.GetObjectOptions{})
		suite.NoError(f, err)
		objects[strings.TrimPrefix(info.Key, prefix)] = f.numbers(filepath.Ext(info.Key), body)
		suite.NoError(f, body.Close())
	}
	return objects
}

func (f *fixture) numbers(extension string, body io.Reader) (numbers []int64) {
	var err error
	switch extension {
	case ".gz":
		body, err = gzip.NewReader(body)
	case ".zst":
		body, err = zstd.NewReader(body, zstd.WithDecoderConcurrency(1))
	}
	suite.NoError(f, err)
	contents, err := io.ReadAll(body)
	suite.NoError(f, err)
	if extension == ".parquet" {
		rows, err := parquet.Read[struct {
			Value int64 `parquet:"value"`
		}](bytes.NewReader(contents), int64(len(contents)))
		suite.NoError(f, err)
		for _, row := range rows {
			numbers = append(numbers, row.Value)
		}
		return numbers
	}
	for line := range strings.Lines(string(contents)) {
		n, err := strconv.ParseInt(line[:len(line)-1], 10, 64)
		suite.NoError(f, err)
		numbers = append(numbers, n)
	}
	return numbers
}

// expect compares the objects with want, which lists them as KEY:[NUMBERS], sorted and with
// abbreviated keys.
func (f *fixture) expect(want string) {
	f.Helper()
	short := strings.NewReplacer("t/partition=0/", "", "t/partition=1/", "", "+000000000", "+")
	if got := short.Replace(fmt.Sprint(f.objects())); got != "map["+want+"]" {
		f.Errorf("got %s\nwant %s", got, want)
	}
}

func (f *fixture) expectEachOnce(count int) {
	f.Helper()
	all := slices.Concat(slices.Collect(maps.Values(f.objects()))...)
	slices.Sort(all)
	for i, n := range append(all, int64(count)) {
		if n != int64(i) {
			f.Fatalf("the bucket has %d records, want %d; record %d is %d", len(all), count, i, n)
		}
	}
}
