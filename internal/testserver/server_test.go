package testserver

import (
	"fmt"
	"testing"

	"github.com/minio/minio-go/v7"
)

func TestPostgresKeepsCommittedRowsAcrossKill(t *testing.T) {
	s := Postgres(t)
	if _, err := s.Query(t.Context(), "postgres", "CREATE TABLE t AS SELECT 7, NULL n"); err != nil {
		t.Fatal(err)
	}
	s.Kill()
	if _, err := s.Query(t.Context(), "postgres", "SELECT"); err == nil {
		t.Fatal("a killed server responded")
	}
	if err := s.Restart(); err != nil {
		t.Fatal(err)
	}
	if rows, err := s.Query(t.Context(), "postgres", "TABLE t"); fmt.Sprint(rows) != "[[7 NULL]]" {
		t.Fatal(rows, err)
	}
}

func TestS3StartsEmptyAndRequiresCredentials(t *testing.T) {
	s := S3(t)
	for object := range s.Client.ListObjects(t.Context(), s.Bucket, minio.ListObjectsOptions{}) {
		t.Errorf("listed %+v", object)
	}
	anonymous, err := minio.New(s.Client.EndpointURL().Host, &minio.Options{Region: "us-east-1"})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := anonymous.BucketExists(t.Context(), s.Bucket); err == nil {
		t.Error("an unsigned request succeeded")
	}
}
