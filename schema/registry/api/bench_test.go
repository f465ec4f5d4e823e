package api

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// BenchmarkLookup gets schemas by ID over one TCP connection. The client runs in the same process,
// so the result with -cpu 1 is a lower bound for one core. The baseline is a handler that only
// writes a response of the same size.
func BenchmarkLookup(b *testing.B) {
	b.Run("baseline", func(b *testing.B) {
		body := bytes.Repeat([]byte(" "), 1100)
		benchmarkRequests(b, [][]byte{[]byte("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")},
			http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Content-Type", mediaType)
				w.Write(body)
			}))
	})
	b.Run("open", func(b *testing.B) { benchmarkLookup(b, newClient(b)) })
	b.Run("authenticated", func(b *testing.B) {
		s := startSecured(b, time.Now)
		s.acl(true, "ann", kadm.OpWrite, "shop-")
		benchmarkLookup(b, s.as("ann:pw"))
	})
}

func benchmarkLookup(b *testing.B, c client) {
	const schemas = 100
	var requests [][]byte
	for id := 1; id <= schemas; id++ {
		fields := `{"name":"id","type":"long"}`
		for i := range 15 {
			fields += fmt.Sprintf(`,{"name":"field%d","type":["null","string"],"default":null}`, i)
		}
		text := fmt.Sprintf(`{"type":"record","name":"R%d","fields":[%s]}`, id, fields)
		c.run(fmt.Sprintf(`POST /subjects/shop-%d-value/versions %s => 200 {"id":%[1]d}`,
			id, avroBody(text, "")))
		requests = append(requests, fmt.Appendf(nil, "GET /schemas/ids/%d HTTP/1.1\r\n"+
			"Host: localhost\r\nAuthorization: %s\r\n\r\n", id, c.header.Get("Authorization")))
	}
	benchmarkRequests(b, requests, c.handler)
}

func benchmarkRequests(b *testing.B, requests [][]byte, handler http.Handler) {
	server := httptest.NewServer(handler)
	defer server.Close()
	conn, err := net.Dial("tcp", server.Listener.Addr().String())
	if err != nil {
		b.Fatal(err)
	}
	defer conn.Close()
	in := bufio.NewReader(conn)
	for i := 0; b.Loop(); i++ {
		conn.Write(requests[i%len(requests)])
		response, err := http.ReadResponse(in, nil)
		if err != nil || response.StatusCode != http.StatusOK {
			b.Fatal(response, err)
		}
		io.Copy(io.Discard, response.Body)
	}
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "lookups/s")
}
