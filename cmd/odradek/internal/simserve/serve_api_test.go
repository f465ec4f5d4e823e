package simserve

import (
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
)

// call sends a request such as "POST /heal {}", and checks the response's status code.
func call(t *testing.T, url string, code int, line string, header ...string) apiStatus {
	t.Helper()
	words := strings.SplitN(line+" ", " ", 3)
	request := suite.Must(http.NewRequest(words[0], url+words[1], strings.NewReader(words[2])))
	request.Header.Set("Content-Type", "application/json")
	if header != nil {
		request.Header.Set(header[0], header[1])
		request.Host = request.Header.Get("Host")
	}
	response := suite.Must(http.DefaultClient.Do(request))
	defer response.Body.Close()
	var body struct {
		apiStatus
		Error string
	}
	suite.NoError(t, json.NewDecoder(response.Body).Decode(&body))
	if response.StatusCode != code || (body.Error == "") != (code == http.StatusOK) {
		t.Fatalf("%.80s %v: %s, %q; want %d", line, header, response.Status, body.Error, code)
	}
	return body.apiStatus
}

func TestDeadBrokerRefusesConnectionsUntilHealed(t *testing.T) {
	t.Parallel()
	v := startServe(t, "--port 0 --faults none --topic orders:2 --json --nodes "+suite.Size("1", "3"))
	url := v.ready().API
	s := call(t, url, 200, "GET /status")
	orders := slices.DeleteFunc(s.Partitions, func(p apiPartition) bool {
		return p.Topic != "orders"
	})
	if len(orders) != 2 || len(orders[1].ISR) != len(s.Brokers) || s.Controller < 1 {
		t.Fatalf("at first: %+v", s)
	}
	address := s.Brokers[0].Address
	s = call(t, url, 200, `POST /faults {"fault":"kill broker-1"}`)
	if _, err := net.Dial("tcp", address); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Fatalf("connect to a dead broker: %v", err)
	}
	if s.Brokers[0].Up || !slices.Equal(s.ActiveFaults, []string{"kill broker-1"}) {
		t.Fatalf("after the fault: %+v", s)
	}
	call(t, url, 200, "POST /heal")
	suite.Must(net.Dial("tcp", address)).Close()
	client := suite.Must(kgo.NewClient(kgo.SeedBrokers(address)))
	defer client.Close()
	suite.NoError(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr())
	call(t, url, 200, `POST /annotations {"text":"sent"}`)
	v.interrupt()
	v.expect(0, `"kind":"fault","who":"broker-1"`, `"text":"sent"`, `"faults":1`)
}

func TestAPIRejectsBadRequests(t *testing.T) {
	t.Parallel()
	v := startServe(t, "--port 0 --nodes 1 --faults none --json")
	url := v.ready().API
	const kill = `POST /faults {"fault":"kill broker-1"}`
	call(t, url, 403, "GET /status", "Host", "site.example")
	call(t, url, 403, "GET /status", "Sec-Fetch-Site", "cross-site")
	call(t, url, 403, kill, "Origin", "http://site.example")
	call(t, url, 415, kill, "Content-Type", "text/plain")
	call(t, url, 413, kill+strings.Repeat(" ", 20<<10))
	call(t, url, 400, kill+"{}")
	call(t, url, 400, `POST /faults {"fault":"melt broker-1"}`)
	call(t, url, 400, `POST /heal {"fault":"kill broker-1"}`)
	call(t, url, 400, "POST /annotations")
	call(t, url, 409, `POST /faults {"fault":"kill broker-2"}`)
	call(t, url, 409, "POST /faults/start")
	call(t, url, 405, "GET /heal")
	call(t, url, 404, "GET /")
	v.interrupt()
	v.expect(0, `"faults":0`)
}

func TestRandomFaultsResume(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	v := startServe(t, "--port 0 --json")
	call(t, v.ready().API, 200, "POST /heal")
	call(t, v.ready().API, 200, "POST /faults/start")
	v.await(`"kind":"fault"`)
}
