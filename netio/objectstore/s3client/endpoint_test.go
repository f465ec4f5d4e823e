package s3client

import (
	"fmt"
	"strings"
	"testing"
)

// The test only resolves addresses, and creates no client.
func TestEndpointsFromTheEnvironment(t *testing.T) {
	const aws = "https://s3.r.amazonaws.com https://sts.r.amazonaws.com"
	for _, c := range []struct{ setting, s3, general, ignore, want string }{
		{"", "", "", "", aws},
		{"", "", "http://all", "false", "http://all http://all"},
		{"", "http://s3/", "http://all", "", "http://s3/ http://all"},
		{"http://own", "http://s3", "http://all", "", "http://own http://all"},
		{"", "http://s3", "http://all", "TRUE", aws},
		{"http://own", "invalid", "", "true", "http://own https://sts"},
		{"", "s3:9000", "http://all", "", "url: defaults to AWS_ENDPOINT_URL_S3, which must be"},
	} {
		t.Setenv("AWS_ENDPOINT_URL_STS", "")
		t.Setenv("AWS_ENDPOINT_URL_S3", c.s3)
		t.Setenv("AWS_ENDPOINT_URL", c.general)
		t.Setenv("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", c.ignore)
		o := Config{Bucket: "bucket", Region: "r", Endpoint: c.setting, Names: Names{Endpoint: "url"}}
		endpoint, problem := o.endpoint()
		got := fmt.Sprint(endpoint, " ", o.stsEndpoint())
		if problem != nil {
			got = problem.Error()
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
