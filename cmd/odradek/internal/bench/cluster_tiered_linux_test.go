package bench

import (
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"odradek/dev/testkit/suite"
)

func TestTieredMeasuresAndDeletesOnlyItsObjects(t *testing.T) {
	suite.LongOnly(t)
	t.Setenv("AWS_ACCESS_KEY_ID", "key")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	backend := s3mem.New()
	if err := backend.CreateBucket("test"); err != nil {
		t.Fatal(err)
	}
	if _, err := backend.PutObject("test", "other", nil, strings.NewReader("x"), 1, nil); err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(gofakes3.New(backend).Server())
	defer server.Close()
	row, err := runCluster(t, "tiered --rounds 1 --time 1s --rate 100 --fill 2MiB --bytes 2MiB "+
		"--delay 1ms --bucket test --endpoint "+server.URL)
	if ratio, _ := row["ratio"].(float64); err != nil || ratio <= 0 {
		t.Errorf("got %v, %v", row, err)
	}
	left, err := backend.ListBucket("test", nil, gofakes3.ListBucketPage{})
	if err != nil || len(left.Contents) != 1 || left.Contents[0].Key != "other" {
		t.Errorf("the bucket has %+v, %v", left, err)
	}
}
