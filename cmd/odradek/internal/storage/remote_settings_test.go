package storage

import "testing"

func TestBrokerEndpointNeedsTLSOrThisMachine(t *testing.T) {
	local, distant := []string{"127.0.0.1:9092"}, []string{"localhost:9092", "kafka.test:9092"}
	for _, c := range []struct {
		endpoint string
		seeds    []string
		trusted  bool
	}{
		{"", distant, true},
		{"https://s3.test", distant, true},
		{"http://s3.test", local, false},
		{"http://localhost.test", local, false},
		{"http://[::1]:9000", local, true},
		{"http://127.0.0.1:9000", distant, false},
		{"https://localhost:9000", distant, false},
	} {
		if reason := distrust(c.endpoint, c.seeds); (reason == "") != c.trusted {
			t.Errorf("%+v: got %q", c, reason)
		}
	}
}
