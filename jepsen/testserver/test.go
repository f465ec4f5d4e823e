package testserver

import (
	"io"
	"os"
)

// TB is the part of testing.TB that this package uses. It keeps commands that import this package
// from linking package testing.
type TB interface {
	Helper()
	Skip(...any)
	Fatal(...any)
	Error(...any)
	Cleanup(func())
}

// Enabled reports whether tests should start servers.
func Enabled() bool { return os.Getenv("ODRADEK_TEST_SERVERS") == "1" }

// Postgres is StartPostgres for the duration of a test.
func Postgres(t TB, settings ...string) *PostgresServer {
	t.Helper()
	return during(t, func() (*PostgresServer, error) { return StartPostgres(settings...) })
}

// S3 is StartS3 for the duration of a test.
func S3(t TB) *S3Server {
	t.Helper()
	return during(t, StartS3)
}

// KDC is StartKDC for the duration of a test.
func KDC(t TB, settings ...string) *KDCServer {
	t.Helper()
	return during(t, func() (*KDCServer, error) { return StartKDC(settings...) })
}

func during[S io.Closer](t TB, start func() (S, error)) S {
	t.Helper()
	if !Enabled() {
		t.Skip("needs a server; run .ci/servers and set ODRADEK_TEST_SERVERS=1")
	}
	server, err := start()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := server.Close(); err != nil {
			t.Error(err)
		}
	})
	return server
}
