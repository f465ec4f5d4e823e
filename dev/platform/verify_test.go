package platform

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// endpoint is the HTTP sink's target. It applies each idempotency key once.
type endpoint struct {
	t      *testing.T
	mutex  sync.Mutex
	bodies map[string]string // by key
	// charges has every applied value, and totals the last one of each customer.
	charges []string
	totals  map[string]string
}

func newEndpoint(t *testing.T) *endpoint {
	return &endpoint{t: t, bodies: map[string]string{}, totals: map[string]string{}}
}

func (e *endpoint) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	e.mutex.Lock()
	defer e.mutex.Unlock()
	key := r.Header.Get("Idempotency-Key")
	if earlier, seen := e.bodies[key]; seen {
		if earlier != string(body) {
			e.t.Errorf("the key of %q is reused for %q", earlier, body)
		}
		return
	}
	e.bodies[key] = string(body)
	for value := range strings.SplitSeq(string(body), ",") {
		if r.URL.Path == "/charges" {
			e.charges = append(e.charges, value)
		} else {
			e.totals[strings.Split(value, ":")[1]] = value
		}
	}
}

const (
	selectOrders = "SELECT concat_ws(':', id, customer, cents) FROM orders"
	selectTotals = "SELECT concat_ws(':', sum(id), customer, sum(cents)) FROM orders GROUP BY customer"
)

// verify waits until every sink has each order once, the queue has run each, and the totals are
// right.
func (p *pipeline) verify(stage string) {
	p.t.Helper()
	orders := slices.Concat(p.sql(selectOrders)...)
	totals := slices.Concat(p.sql(selectTotals)...)
	p.await(func() error {
		if len(p.streamExit) > 0 {
			p.t.Fatalf("%s: the stream application has exited: %v", stage, <-p.streamExit)
		}
		rows, tableErr := p.postgres.Query(p.t.Context(), "copy", selectOrders)
		archived, bucketErr := p.archived()
		p.endpoint.mutex.Lock()
		defer p.endpoint.mutex.Unlock()
		return errors.Join(tableErr, bucketErr,
			compare("table", orders, slices.Concat(rows...)),
			compare("bucket", orders, archived),
			compare("charges", orders, p.endpoint.charges),
			compare("totals", totals, slices.Collect(maps.Values(p.endpoint.totals))),
			compare("queue", orders, slices.Compact(p.jobs())))
	})
	p.t.Logf("%s: all targets agree on %d orders", stage, len(orders))
}

func compare(target string, want, got []string) error {
	diff := cmp.Diff(slices.Sorted(slices.Values(want)), slices.Sorted(slices.Values(got)))
	if diff != "" {
		return fmt.Errorf("%s has %d of %d (-want +got):\n%.600s", target, len(got), len(want), diff)
	}
	return nil
}

// archived returns the orders that the S3 sink has written.
func (p *pipeline) archived() (orders []string, _ error) {
	data, err := p.s3.ReadAll(p.t.Context(), "topics/")
	for line := range bytes.Lines(data) {
		var o order
		err = errors.Join(err, json.Unmarshal(line, &o))
		orders = append(orders, o.String())
	}
	return orders, err
}

// jobs returns the jobs that the queue has run, sorted.
func (p *pipeline) jobs() []string {
	data, _ := os.ReadFile(p.path("jobs")) // the first job creates it
	return slices.Sorted(strings.FieldsSeq(string(data)))
}

// repeatedJobs counts the extra runs. A queue can repeat a job that is in flight during a failover.
func (p *pipeline) repeatedJobs() int {
	jobs := p.jobs()
	return len(jobs) - len(slices.Compact(jobs))
}
