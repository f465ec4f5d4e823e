package testserver_test

import (
	"errors"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/minio/minio-go/v7"

	"odradek/jepsen/testserver"
)

func TestPostgresKeepsCommittedRowsAcrossKill(t *testing.T) {
	s := testserver.Postgres(t)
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
	s := testserver.S3(t)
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

func TestKDCAcceptsOnlyCurrentKeysAcrossKill(t *testing.T) {
	s, dir := testserver.KDC(t), t.TempDir()
	cache, rotated := filepath.Join(dir, "cache"), filepath.Join(dir, "keytab")
	first, err := s.NewKeytab("alice/admin")
	if err := errors.Join(err, s.Kinit(cache, first, "alice/admin")); err != nil {
		t.Fatal(err)
	}
	if s.AddPrincipal("alice/admin") == nil || s.WriteKeytab(rotated, "bob") == nil {
		t.Error("a failure of kadmin was not reported")
	}
	s.Kill()
	if s.Kinit(cache, first, "alice/admin") == nil {
		t.Error("a killed KDC issued a ticket")
	}
	if err := errors.Join(s.RotateKeytab(rotated, "alice/admin"), s.Restart(),
		s.Kinit(cache, rotated, "alice/admin@"+s.Realm)); err != nil {
		t.Fatal(err)
	}
	if s.Kinit(cache, first, "alice/admin") == nil {
		t.Error("the KDC accepted a replaced key")
	}
}
