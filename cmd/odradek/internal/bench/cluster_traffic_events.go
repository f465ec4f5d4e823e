package bench

import (
	"fmt"
	"hash/maphash"
	"math/rand/v2"
	"strconv"
)

const (
	// eventCount is the number of distinct events, about 190 MiB. That is more than a producer
	// buffers, so no batch has an event twice, which would compress too well.
	eventCount = 1_200_000
	// eventBytesMax bounds the size of an event's key and value.
	eventBytesMax = 180
)

// events are the records of bench traffic: keyed JSON page views. They are generated in advance and
// hold no pointers, so that they cost the client little CPU time.
type events struct {
	data []byte
	list []event
}

// event is a record whose key is data[start:middle] and whose value is data[middle:end].
type event struct {
	start, middle, end uint32
	hash               uint64
}

// newEvents returns the same events on every call.
func newEvents(count int) *events {
	random := rand.New(rand.NewPCG(1, 1))
	e := &events{data: make([]byte, 0, count*eventBytesMax), list: make([]event, count)}
	for i := range e.list {
		start := len(e.data)
		e.data = strconv.AppendInt(append(e.data, 'u'), random.Int64N(1_000_000), 10)
		middle := len(e.data)
		e.data = appendEvent(e.data, random, 1_790_000_000_000+7*int64(i))
		hash := hashRecord(e.data[start:middle], e.data[middle:])
		e.list[i] = event{uint32(start), uint32(middle), uint32(len(e.data)), hash}
	}
	return e
}

func appendEvent(dst []byte, random *rand.Rand, millis int64) []byte {
	const format = `{"id":"%016x","time":%d,"event":"%s","page":"/products/%d","price":%v,` +
		`"agent":"Mozilla/5.0 (X11; Linux x86_64)","country":"%s"}`
	kind := [...]string{"view", "click", "cart", "buy"}[random.IntN(4)]
	country := [...]string{"DE", "US", "JP", "BR"}[random.IntN(4)]
	price := float64(random.IntN(10_000)) / 100
	return fmt.Appendf(dst, format, random.Uint64(), millis, kind, random.IntN(5000), price, country)
}

// at returns an event. The sequence repeats after the last one.
func (e *events) at(i int64) (key, value []byte, hash uint64) {
	one := e.list[i%int64(len(e.list))]
	return e.data[one.start:one.middle], e.data[one.middle:one.end], one.hash
}

var hashSeed = maphash.MakeSeed()

// hashRecord multiplies two hashes, so that a sum of them depends on which key has which value.
func hashRecord(key, value []byte) uint64 {
	return (maphash.Bytes(hashSeed, key) | 1) * maphash.Bytes(hashSeed, value)
}

// tally summarizes records, regardless of their order.
type tally struct {
	// bytes counts uncompressed keys and values.
	records, bytes int64
	checksum       uint64
}

func (t *tally) add(key, value []byte, hash uint64) {
	t.records++
	t.bytes += int64(len(key) + len(value))
	t.checksum += hash
}

// check fails unless a consumer's tally is that of the producer.
func (t tally) check(written tally) error {
	switch {
	case t.records != written.records:
		return fmt.Errorf("read %d records, but wrote %d", t.records, written.records)
	case t != written:
		return fmt.Errorf("the %d records that were read differ from those written", t.records)
	}
	return nil
}
