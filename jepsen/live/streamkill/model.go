package streamkill

import (
	"fmt"
	"strconv"
	"sync"
	"time"
)

// order is an input event. Its key is the shop, and its value is "id customer".
type order struct {
	id, customer, shop int
	// Event times in milliseconds. paidAt is 0 if there is no payment.
	placedAt, paidAt int64
}

func (o order) partition() int32 { return int32(o.shop % partitions) }

// shopWindow identifies one time window of one shop. The application emits its order count only
// when the window closes.
type shopWindow struct {
	shop  int
	start int64
}

// expectation is an output value that has not been read yet.
type expectation struct {
	value string
	since time.Time // when the input that causes this output was sent
}

// model predicts the application's output and checks the actual output. It is safe for concurrent
// use.
type model struct {
	mutex      sync.Mutex
	counts     map[string]int
	open       [partitions]map[shopWindow]int
	streamTime [partitions]int64
	pending    map[string][]expectation

	checked  int
	delayMax time.Duration
}

func newModel() *model {
	m := &model{counts: map[string]int{}, pending: map[string][]expectation{}}
	for i := range m.open {
		m.open[i] = map[shopWindow]int{}
	}
	return m
}

// add predicts the results of an order. Call it before sending the order.
func (m *model) add(o order) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	size := windowSize.Milliseconds()
	start := o.placedAt - o.placedAt%size
	for _, key := range []string{
		fmt.Sprintf("count %d", o.customer), fmt.Sprintf("window %d %d", o.customer, start),
	} {
		m.counts[key]++
		m.expect(key, m.counts[key])
	}
	if o.paidAt != 0 && o.paidAt-o.placedAt <= joinWindow.Milliseconds() {
		m.expect(fmt.Sprintf("paid %d", o.id), o.customer)
	}
	p := o.partition()
	m.streamTime[p] = max(m.streamTime[p], o.placedAt)
	if start+size > m.streamTime[p] {
		m.open[p][shopWindow{o.shop, start}]++
	}
	for w, count := range m.open[p] {
		if w.start+size <= m.streamTime[p] {
			m.expect(fmt.Sprintf("closed %d %d", w.shop, w.start), count)
			delete(m.open[p], w)
		}
	}
}

func (m *model) expect(key string, value int) {
	m.pending[key] = append(m.pending[key], expectation{strconv.Itoa(value), time.Now()})
}

// check returns an error unless value is the next expected result for its key.
func (m *model) check(key, value string) error {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	queue := m.pending[key]
	if len(queue) == 0 {
		return fmt.Errorf("%q has the surplus result %q", key, value)
	}
	if value != queue[0].value {
		return fmt.Errorf("%q has the result %q, expected %q", key, value, queue[0].value)
	}
	m.checked++
	m.delayMax = max(m.delayMax, time.Since(queue[0].since))
	if m.pending[key] = queue[1:]; len(queue) == 1 {
		delete(m.pending, key)
	}
	return nil
}

// complete returns an error if any input sent up to cutoff still lacks a result.
func (m *model) complete(cutoff time.Time) error {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	for key, queue := range m.pending {
		if !queue[0].since.After(cutoff) {
			return fmt.Errorf("%q lacks the result %q", key, queue[0].value)
		}
	}
	return nil
}

// takeDelay returns the longest time from an input to its result since the previous call.
func (m *model) takeDelay() (delay time.Duration) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	delay, m.delayMax = m.delayMax, 0
	return delay
}
