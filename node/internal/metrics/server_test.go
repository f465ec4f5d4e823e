package metrics

import (
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
	"odradek/node/logging"
)

func TestOnlyALoopbackListenerChecksTheHost(t *testing.T) {
	for _, c := range []struct {
		listener, host string
		served         bool
	}{
		{"127.0.0.1:0", "localhost:9308", true},
		{"127.0.0.1:0", "127.0.0.1:9308", true},
		{"127.0.0.1:0", "site.example:9308", false},
		{":0", "odradek-0.odradek.data.svc:9308", true},
		{":0", "192.0.2.1:9308", true},
	} {
		log := logging.New(io.Discard, logging.Options{Now: time.Now})
		s := suite.Must(Listen(log, &config.Node{MetricsListener: c.listener}, false, 0))
		_, port, _ := net.SplitHostPort(s.Addr())
		for _, path := range []string{"/metrics", "/healthz"} {
			request := suite.Must(http.NewRequest("GET", "http://127.0.0.1:"+port+path, nil))
			request.Host = c.host
			response := suite.Must(http.DefaultClient.Do(request))
			response.Body.Close()
			if (response.StatusCode != http.StatusMisdirectedRequest) != c.served {
				t.Errorf("%+v, %s: status %d", c, path, response.StatusCode)
			}
		}
		s.Close()
	}
}
