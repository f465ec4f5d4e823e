package connection

import (
	"net"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestOutageIsReportedOnce(t *testing.T) {
	o := &Monitor{}
	one := kgo.BrokerMetadata{NodeID: 1, Host: "a", Port: 9092}
	seed := kgo.BrokerMetadata{NodeID: -2147483648, Host: "b", Port: 9092}
	refused := &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
	connect := func(b kgo.BrokerMetadata, err error) { o.OnBrokerConnect(b, 0, nil, err) }
	for _, step := range []struct {
		broker kgo.BrokerMetadata
		err    error
		want   string
	}{
		{one, nil, ""},
		{seed, refused, ""},
		{one, refused, "cannot connect to the broker at a:9092: connection refused; retrying"},
		{one, refused, ""},
		{kgo.BrokerMetadata{NodeID: 2, Host: "c", Port: 9092}, nil, ""},
		{one, nil, "reconnected to the broker at a:9092"},
		{one, nil, ""},
	} {
		connect(step.broker, step.err)
		if got := o.statusChange(); got != step.want {
			t.Errorf("%s, %v: got %q, want %q", step.broker.Host, step.err, got, step.want)
		}
	}
}
