package objectstore

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"odradek/core/env"
	"odradek/core/env/envtest"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// The server ignores ranges, and matches only unquoted ETags.
func TestNonstandardServerContract(t *testing.T) {
	envtest.ObjectStoreSuite(t, func(t *testing.T, body envtest.ObjectStoreBody) {
		backend := fakeS3(t)
		run(t, open(t, serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			r.Header.Del("Range")
			if strings.Contains(r.Header.Get("If-Match"), `"`) {
				w.WriteHeader(http.StatusPreconditionFailed)
				return
			}
			backend.ServeHTTP(w, r)
		}))), body)
	}, envtest.RepeatsDirectories)
}

func TestOnlyAWrongRejectionIsRepeatedWithoutQuotes(t *testing.T) {
	backend, conditions := fakeS3(t), make(chan string, 10)
	s := open(t, serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if condition := r.Header.Get("If-Match"); condition != "" {
			conditions <- condition
			w.WriteHeader(http.StatusPreconditionFailed)
			return
		}
		backend.ServeHTTP(w, r)
	})))
	run(t, s, func(main *task.Task, objects env.ObjectStore) {
		q := env.PutRequest{Key: "a", Data: []byte("x"), Deadline: kafka.Never}
		current := suite.Must(objects.Put(main, q))
		q.IfVersion = "outdated"
		_, err := objects.Put(main, q)
		expect(t, err, env.ErrConflict, "")
		if len(conditions) != 1 {
			t.Errorf("an outdated version was sent %d times", len(conditions))
		}
		q.IfVersion = current
		_, err = objects.Put(main, q)
		expect(t, err, env.ErrDenied, "supports conditional writes")
	})
}

func TestRangeResponses(t *testing.T) {
	for _, c := range []struct{ contentRange, body, want string }{
		{"bytes 2-4/7", "234", "234 of 7"},
		{"bytes 0-6/7", "0123456", "234 of 7"},
		{"", "0123456", "234 of 7"},
		{"", "0", " of 1"},
		{"bytes 2-3/7", "23", "unexpected EOF"},
		{"bytes 3-5/7", "345", "the server sent the range"},
		{"bytes 2-4/*", "234", "the server sent the range"},
	} {
		q := env.RangeRequest{Offset: 2, Length: 3}
		part, err := readRange(strings.NewReader(c.body), c.contentRange, -1, q)
		got := fmt.Sprintf("%s of %d", part.Data, part.Size)
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestEncryptionHeaders(t *testing.T) {
	const header = "X-Amz-Server-Side-Encryption"
	own := strings.Repeat("A", 43) + "="
	for _, c := range []struct{ name, keyID, customerKey, put, get string }{
		{name: "AES256", put: "AES256"},
		{name: "aws:kms", keyID: "key", put: "aws:kmskey"},
		{name: "AES256", customerKey: own, put: own, get: own},
	} {
		backend := fakeS3(t)
		settings := serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			h, want := r.Header.Get, c.get
			if r.Method == http.MethodPut {
				want = c.put
			}
			if got := h(header) + h(header+"-Aws-Kms-Key-Id") + h(header+"-Customer-Key"); got != want {
				t.Errorf("%s has %q, want %q", r.Method, got, want)
			}
			backend.ServeHTTP(w, r)
		}))
		settings.S3.Encryption = c.name
		settings.S3.KMSKeyID = c.keyID
		settings.S3.CustomerKey = c.customerKey
		s := open(t, settings)
		suite.NoError(t, do(t, s, "put"), do(t, s, "get"), do(t, s, "range"))
		expect(t, do(t, s, "swap"), env.ErrConflict, "")
	}
}

func TestListingNamesArchiveClasses(t *testing.T) {
	s := open(t, serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, "<ListBucketResult><Name>bucket</Name>")
		for i, class := range []string{"STANDARD", "GLACIER_IR", "GLACIER", "DEEP_ARCHIVE"} {
			fmt.Fprintf(w, "<Contents><Key>some/prefix/%d</Key><StorageClass>%s</StorageClass></Contents>",
				i, class)
		}
		fmt.Fprint(w, "</ListBucketResult>")
	})))
	page, err := s.backend.list(t.Context(), env.ListRequest{Limit: 10})
	if got := fmt.Sprint(page.Entries); got != "[{0 0 } {1 0 } {2 0 GLACIER} {3 0 DEEP_ARCHIVE}]" {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestVersionedBucketIsReportedOnce(t *testing.T) {
	for id, want := range map[string]int{"": 0, "null": 0, "3HL4kqtJ": 1} {
		backend, reports := fakeS3(t), 0
		s := open(t, serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("X-Amz-Version-Id", id)
			backend.ServeHTTP(w, r)
		})))
		s.OnVersioned(func() { reports++ })
		suite.NoError(t, do(t, s, "put"), do(t, s, "get"), do(t, s, "get"))
		if reports != want {
			t.Errorf("version ID %q: %d reports", id, reports)
		}
	}
}
