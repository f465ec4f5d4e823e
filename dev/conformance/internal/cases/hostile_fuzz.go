package cases

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net"
	"os"
	"reflect"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/wire"
	"odradek/dev/conformance/internal/suite"
	"odradek/sim/requestfuzz"
)

const (
	fuzzRequestCount = 6000
	// fuzzTimeout limits the wait for a response. Requests that block, such as JoinGroup, are
	// abandoned after it.
	fuzzTimeout = 200 * time.Millisecond
	// fuzzPartitionsMax keeps the broker from creating thousands of partitions.
	fuzzPartitionsMax = 20
)

// fuzzRequests sends well-formed requests with field values that a buggy client might use:
// extremes, nulls, unknown or invalid names, and duplicates. The broker may respond or disconnect,
// but must keep serving other clients.
func fuzzRequests(ctx context.Context, s *suite.Suite, b *bystander) error {
	f := &fuzzer{random: rand.New(rand.NewPCG(5, 6))} // fixed seed
	format := kmsg.NewRequestFormatter()
	var connection net.Conn
	defer func() {
		if connection != nil {
			connection.Close()
		}
	}()
	for i := range fuzzRequestCount {
		request := f.request()
		if connection == nil {
			var err error
			if connection, err = s.Dial(ctx); err != nil {
				return fmt.Errorf("before request %d: %w", i, err)
			}
		}
		_ = connection.SetDeadline(time.Now().Add(fuzzTimeout)) // fails if the connection is closed
		_, err := connection.Write(format.AppendRequest(nil, request, int32(i)))
		if err == nil && !hasNoResponse(request) {
			err = discardResponse(connection)
		}
		if err != nil {
			connection.Close()
			connection = nil
		}
		if i%500 != 0 && (err == nil || errors.Is(err, os.ErrDeadlineExceeded)) {
			continue
		}
		if err := b.check(ctx); err != nil {
			return fmt.Errorf("after request %d, %s version %d: %w", i,
				kmsg.NameForKey(request.Key()), request.GetVersion(), err)
		}
	}
	return b.check(ctx)
}

func hasNoResponse(request kmsg.Request) bool {
	produce, ok := request.(*kmsg.ProduceRequest)
	return ok && produce.Acks == 0
}

func discardResponse(from io.Reader) error {
	var length [4]byte
	if _, err := io.ReadFull(from, length[:]); err != nil {
		return err
	}
	_, err := io.CopyN(io.Discard, from, int64(binary.BigEndian.Uint32(length[:])))
	return err
}

// fuzzer generates random requests. A field gets an unusual value with probability 1/oneIn, and
// otherwise a plausible one. If all fields were invalid, the broker would reject every request at
// its first field.
type fuzzer struct {
	random *rand.Rand
	oneIn  int
	// longLists is the number of long lists that the request may still get. Nested long lists would
	// make the request huge.
	longLists int
}

func (f *fuzzer) plausible() bool { return f.random.IntN(f.oneIn) > 0 }

// request returns a random request of an API and version that Odradek supports.
func (f *fuzzer) request() kmsg.Request {
	apis := wire.Table()
	api := apis[f.random.IntN(len(apis))]
	request := kmsg.RequestForKey(api.Key)
	f.oneIn, f.longLists = []int{1, 4, 16}[f.random.IntN(3)], 1
	requestfuzz.Filler{Scalar: f.scalar, Present: f.present, List: f.list}.Fill(request)
	switch r := request.(type) {
	case *kmsg.FetchRequest:
		r.MaxWaitMillis = min(r.MaxWaitMillis, 10)
	case *kmsg.CreateTopicsRequest:
		for i := range r.Topics {
			r.Topics[i].NumPartitions = min(r.Topics[i].NumPartitions, fuzzPartitionsMax)
		}
	case *kmsg.CreatePartitionsRequest:
		for i := range r.Topics {
			r.Topics[i].Count = min(r.Topics[i].Count, fuzzPartitionsMax)
		}
	case *kmsg.AlterConfigsRequest: // only topic configs: broker configs would affect other clients
		for i := range r.Resources {
			r.Resources[i].ResourceType = kmsg.ConfigResourceTypeTopic
		}
	case *kmsg.IncrementalAlterConfigsRequest:
		for i := range r.Resources {
			r.Resources[i].ResourceType = kmsg.ConfigResourceTypeGroupConfig
		}
	}
	request.SetVersion(api.ServedFrom + int16(f.random.IntN(int(api.Max-api.ServedFrom)+1)))
	return request
}

func (f *fuzzer) present(string) bool { return f.oneInFour() || !f.plausible() }

// null decides whether a list or a byte slice is null.
func (f *fuzzer) null() bool { return !f.plausible() && f.oneInFour() }

func (f *fuzzer) oneInFour() bool { return f.random.IntN(4) == 0 }

func (f *fuzzer) scalar(_ string, field reflect.Value) {
	switch field.Kind() {
	case reflect.Slice:
		if !f.null() {
			field.SetBytes(randomBytes(f.random, f.random.IntN(200)))
		}
	case reflect.String:
		field.SetString(f.text())
	case reflect.Bool:
		field.SetBool(f.random.IntN(2) == 0)
	case reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		field.SetInt(f.number(field))
	}
}

// list chooses null, a short list or a very long one. The list may contain duplicates.
func (f *fuzzer) list(string) requestfuzz.List {
	if f.null() {
		return requestfuzz.List{Length: requestfuzz.Absent}
	}
	count := f.random.IntN(2)
	if !f.plausible() {
		count = f.random.IntN(5)
	}
	if f.longLists > 0 && f.random.IntN(50) == 0 {
		f.longLists--
		count = 500
	}
	return requestfuzz.List{Length: count, RepeatPrevious: f.oneInFour}
}

func (f *fuzzer) text() string {
	if f.plausible() {
		return fmt.Sprint("odd", f.random.IntN(3))
	}
	texts := []string{
		"", ".", "..", "odd/../../x", "odd\x00", "\xff\xfe", "-1", "1", "01", "9223372036854775807",
		strings.Repeat("o", 249), strings.Repeat("o", 250), strings.Repeat("ö", 10_000),
		strings.Repeat("o", math.MaxInt16), strings.Repeat("o", math.MaxInt16-1),
		"consumer", "range", "uniform", "cleanup.policy", "compact,delete", "retention.ms",
		"segment.bytes", "consumer.session.timeout.ms",
	}
	return texts[f.random.IntN(len(texts))]
}

func (f *fuzzer) number(field reflect.Value) int64 {
	if f.plausible() {
		return []int64{0, 0, 1, 100}[f.random.IntN(4)]
	}
	smallest, largest := requestfuzz.Extremes(field)
	switch f.random.IntN(6) {
	case 0:
		return smallest
	case 1:
		return largest
	case 2:
		return -2
	case 3:
		return -1
	case 4:
		return int64(f.random.Uint64()) >> (64 - field.Type().Bits())
	}
	return 1000
}
