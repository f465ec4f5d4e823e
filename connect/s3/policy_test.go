package s3

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/testserver"
)

func (f *fixture) limitToPrefix() string {
	policy := testserver.LimitToPrefix(f.backend, f.settings["topics.dir"]+"/")
	return " store.url=" + f.serve(policy.ServeHTTP)
}

func TestAPolicyForThePrefixAllowsRecoveryAndARewind(t *testing.T) {
	f := newFixture(t)
	limited := f.limitToPrefix()
	f.archive(limited, 2)
	suite.NoError(t, f.open("flush.size=2"+limited).consume(0, 4)) // leaves an intent
	f.startProcess()
	f.archive(limited, 6)
	f.committed[0].Offset = 0
	f.archive(limited, 8)
	f.expectEachOnce(8)
}

func TestAMistypedBucketIsNamed(t *testing.T) {
	f := newFixture(t)
	_, err := open(t.Context(), f.task("s3.bucket.name=archve"+f.limitToPrefix()))
	if !strings.Contains(fmt.Sprint(err), "bucket archve does not exist") {
		t.Errorf("got %v", err)
	}
	// The bucket of another account denies everything.
	foreign := f.open("store.url=" + f.deny(func(*http.Request) bool { return true }))
	expectError(t, foreign.consume(0, 1), false, "check s3.bucket.name")
}

func TestTheEnvironmentSelectsTheEndpoint(t *testing.T) {
	f := newFixture(t)
	t.Setenv("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "")
	t.Setenv("AWS_ENDPOINT_URL_S3", f.settings["store.url"])
	task := suite.Must(Sink().NewTask("archive", f.with("store.url=")))
	task.Access = f.task("").Access // allows only the fake, so no other host can be contacted
	_, err := open(t.Context(), task)
	suite.NoError(t, err)
}
