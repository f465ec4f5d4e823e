package s3

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/minio/minio-go/v7"

	"odradek/connect"
	"odradek/dev/testkit/suite"
)

func expectError(t *testing.T, err error, halt bool, text string) {
	t.Helper()
	if !errors.As(err, new(*connect.TopicError)) || errors.As(err, new(*connect.HaltError)) != halt ||
		!strings.Contains(err.Error(), text) {
		t.Fatalf("got %v, want %q with halt=%t", err, text, halt)
	}
}

func isCompletion(r *http.Request) bool {
	return r.Method == http.MethodPost && r.URL.Query().Has("uploadId")
}

func TestResetOffsetsSkipTheArchive(t *testing.T) {
	for _, size := range []string{"1", "4", "100"} {
		for directories := 1; directories <= 2; directories++ {
			f := newFixture(t)
			suite.NoError(t, f.open(interleaved+"flush.size=3").consume(0, 6, spread(directories)))
			f.committed[0] = connect.SinkOffset{}
			for _, end := range []int64{5, 8} { // the first stops within an archived range
				s := f.open(interleaved + "flush.size=" + size)
				suite.NoError(t, s.consume(0, end, spread(directories)), s.checkpoint(true))
			}
			f.expectEachOnce(8)
		}
	}
}

func TestRestoredTopicHalts(t *testing.T) {
	f := newFixture(t)
	suite.NoError(t, f.open("flush.size=3").consume(0, 3))
	f.committed[0] = connect.SinkOffset{}
	for range 2 {
		s := f.open("flush.size=1")
		var stalled error
		s.task.OnPart = func(_ string, cause error) { stalled = cause }
		suite.NoError(t, s.consume(0, 2))
		f.now = f.now.Add(2 * replayTimeout)
		if suite.NoError(t, s.checkpoint(false)); stalled == nil {
			t.Error("a partition that is shorter than its archive was not reported")
		}
		err := s.consume(0, 3, func(r *connect.SinkRecord) { r.Value.Data = int64(7) })
		expectError(t, err, true, "offsets 0 to 2 differs")
	}
	f.expect("t+0+0.json:[0 1 2]")
}

func TestSecondDeployment(t *testing.T) {
	f := newFixture(t)
	other := *f
	slow := other.open("flush.size=2")
	suite.NoError(t, slow.consume(0, 1), f.open("flush.size=3").consume(0, 3))
	expectError(t, slow.consume(0, 2), false, "two connectors")
	suite.NoError(t, other.open("flush.size=2").consume(0, 5))
	f.expectEachOnce(5)
}

func TestKeyTakenDuringAnUpload(t *testing.T) {
	for _, crash := range []bool{true, false} {
		if !crash && seaweed == nil {
			continue // the fake has no conditional multipart uploads
		}
		f := newFixture(t)
		other := *f
		other.topicID = 1
		winner := other.open("flush.size=3")
		s := f.open("flush.size=2 store.url=" + f.deny(func(r *http.Request) bool {
			return isCompletion(r) && (winner.consume(0, 3) != nil || crash)
		}))
		expectError(t, s.consume(0, 2), false, "complete the upload")
		suite.NoError(t, f.open("flush.size=2").consume(0, 2))
		f.expect("t+0+0." + strings.Repeat("0", 32) + ".json:[0 1] t+0+0.json:[0 1 2]")
	}
}

func TestExpiredUploadOfABatchHalts(t *testing.T) {
	f := newFixture(t)
	s := f.open(interleaved + "flush.size=4 store.url=" + f.deny(isCompletion))
	expectError(t, s.consume(0, 4, spread(2)), false, "complete the upload")
	var in intent
	suite.NoError(t, json.Unmarshal([]byte(f.committed[0].Metadata), &in))
	suite.NoError(t, f.reader.abort(t.Context(), in.Group[1]))
	_, err := f.tryOpen("")
	expectError(t, err, true, "offsets from 0 to 3")
	suite.NoError(t, f.reader.client.RemoveObject(
		t.Context(), in.Bucket, in.Group[0].Key, minio.RemoveObjectOptions{}))
	suite.NoError(t, f.open("flush.size=4").consume(0, 4))
	f.expectEachOnce(4)
}

func TestManifestsAreDeleted(t *testing.T) {
	f := newFixture(t)
	s := f.open(interleaved + "flush.size=24 store.url=" + f.deny(isCompletion))
	expectError(t, s.consume(0, 24, spread(24)), false, "complete the upload")
	before := len(f.objects())
	suite.NoError(t, f.open(interleaved+"flush.size=24").consume(0, 48, spread(24)))
	if f.expectEachOnce(48); before != 1 || len(f.objects()) != 48 {
		t.Errorf("%d objects, then %v", before, f.objects())
	}
}

func TestStateOfTheReleasedVersion(t *testing.T) {
	f, topicID := newFixture(t), strings.Repeat("0", 32)
	u := upload{Bucket: f.reader.bucket,
		Key: f.settings["topics.dir"] + "/t/partition=0/t+0+0000000000.json"}
	var err error
	u.UploadID, err = f.reader.client.NewMultipartUpload(t.Context(), u.Bucket, u.Key,
		minio.PutObjectOptions{UserMetadata: map[string]string{"Kafka-Range": topicID + "/0-2"}})
	suite.NoError(t, err)
	_, err = f.reader.putPart(t.Context(), u, []byte("0\n1\n"))
	suite.NoError(t, err)
	f.committed[0].Metadata = fmt.Sprintf(
		`{"bucket":%q,"key":%q,"upload":%q,"topic":%q,"start":0,"end":2}`,
		u.Bucket, u.Key, u.UploadID, topicID)
	suite.NoError(t, f.open("flush.size=1").consume(0, 3))
	f.committed[0] = connect.SinkOffset{}
	err = f.open("").consume(0, 3, func(r *connect.SinkRecord) { r.Value.Data = int64(7) })
	expectError(t, err, true, "offsets 0 to 1 differs")
	f.archive("", 3)
	f.expect("t+0+0.json:[0 1] t+0+2.json:[2]")
}

func TestLostResponseToACompletion(t *testing.T) {
	f := newFixture(t)
	var lost atomic.Bool
	f.archive("s3.part.retries=1 store.url="+f.serve(func(w http.ResponseWriter, r *http.Request) {
		if isCompletion(r) && !lost.Swap(true) {
			defer w.WriteHeader(http.StatusBadGateway)
			w = httptest.NewRecorder()
		}
		f.backend.ServeHTTP(w, r)
	}), 2)
	f.expectEachOnce(2)
}
