package api

import (
	"bufio"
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
// so the result with -cpu 1 is a lower bound for one core.
func BenchmarkLookup(b *testing.B) {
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
	server := httptest.NewServer(c.handler)
	defer server.Close()
	conn, err := net.Dial("tcp", server.Listener.Addr().String())
	if err != nil {
		b.Fatal(err)
	}
	defer conn.Close()
	in := bufio.NewReader(conn)
	for i := 0; b.Loop(); i++ {
		conn.Write(requests[i%schemas])
		response, err := http.ReadResponse(in, nil)
		if err != nil || response.StatusCode != http.StatusOK {
			b.Fatal(response, err)
		}
		io.Copy(io.Discard, response.Body)
	}
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "lookups/s")
}
