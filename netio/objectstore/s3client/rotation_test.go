package s3client

import (
	"testing"
	"testing/synctest"
	"time"

	"odradek/dev/testkit/suite"
)

func TestRotatedFileIsReadAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const start = "[default]\naws_secret_access_key=s\naws_access_key_id="
		contents := start + "first"
		keys := suite.Must(Config{File: "keys"}.credentials(Access{
			ReadFile: func(string) ([]byte, error) { return []byte(contents), nil }}))
		for _, step := range []struct{ written, want string }{
			{"first", "first"}, {"second", "second"}, {"", "second"}, {"third", "third"},
		} {
			contents = start + step.written
			//tidy:allow sleeping-test the time is virtual
			time.Sleep(rereadInterval)
			if got, err := keys.GetWithContext(nil); err != nil || got.AccessKeyID != step.want {
				t.Errorf("after writing %q: got %q, %v", step.written, got.AccessKeyID, err)
			}
		}
	})
}
