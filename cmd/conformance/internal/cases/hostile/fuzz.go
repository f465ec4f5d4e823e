package hostile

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

	"odradek/cmd/conformance/internal/suite"
	"odradek/core/wire"
)

const (
	fuzzRequestCount = 6000
	// fuzzTimeout is how long an answer may take; requests that are to wait for others,
	// such as a JoinGroup, are given up then.
	fuzzTimeout = 200 * time.Millisecond
	// fuzzPartitionsMax keeps the broker from having thousands of partitions to make.
	fuzzPartitionsMax = 20
)

// fuzzRequests sends requests that are well formed, and whose fields are whatever a
// program gone wrong may put there: extremes, nulls, names that there are not or that
// cannot be, the same thing twice. The broker answers or hangs up, and serves others.
func fuzzRequests(ctx context.Context, s *suite.Suite, b *bystander) error {
	o := &fuzzer{random: rand.New(rand.NewPCG(5, 6))} // the same in each run
	format := kmsg.NewRequestFormatter()
	var connection net.Conn
	defer func() {
		if connection != nil {
			connection.Close()
		}
	}()
	for i := range fuzzRequestCount {
		request := o.request()
		if connection == nil {
			var err error
			if connection, err = s.Dial(ctx); err != nil {
				return fmt.Errorf("before request %d: %w", i, err)
			}
		}
		_ = connection.SetDeadline(time.Now().Add(fuzzTimeout)) // it may be closed already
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

// hasNoResponse reports whether a request has no answer.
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

// fuzzer makes requests up. One field in plain is odd, and the others are likely to be right:
// what is odd everywhere is refused at its first field.
type fuzzer struct {
	random *rand.Rand
	oneIn  int
	// longLists is how many more the request may have: lists in lists would make it endless.
	longLists int
}

func (o *fuzzer) plausible() bool { return o.random.IntN(o.oneIn) > 0 }

// request is one of those that Odradek serves, in a version that it does.
func (o *fuzzer) request() kmsg.Request {
	apis := wire.Table()
	api := apis[o.random.IntN(len(apis))]
	request := kmsg.RequestForKey(api.Key)
	o.oneIn, o.longLists = []int{1, 4, 16}[o.random.IntN(3)], 1
	o.fill(reflect.ValueOf(request).Elem())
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
	case *kmsg.AlterConfigsRequest: // the broker's own settings are others' concern, too
		for i := range r.Resources {
			r.Resources[i].ResourceType = kmsg.ConfigResourceTypeTopic
		}
	case *kmsg.IncrementalAlterConfigsRequest:
		for i := range r.Resources {
			r.Resources[i].ResourceType = kmsg.ConfigResourceTypeGroupConfig
		}
	}
	request.SetVersion(api.ServedFrom + int16(o.random.IntN(int(api.Max-api.ServedFrom)+1)))
	return request
}

// fill gives a field, and all below it, some value.
func (o *fuzzer) fill(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		if o.random.IntN(4) == 0 || !o.plausible() {
			v.Set(reflect.New(v.Type().Elem()))
			o.fill(v.Elem())
		} else {
			v.SetZero()
		}
	case reflect.Struct:
		for i := range v.NumField() {
			field := v.Type().Field(i)
			if field.IsExported() && field.Name != "Version" && field.Name != "UnknownTags" {
				o.fill(v.Field(i))
			}
		}
	case reflect.Slice:
		o.fillSlice(v)
	case reflect.String:
		v.SetString(o.text())
	case reflect.Bool:
		v.SetBool(o.random.IntN(2) == 0)
	case reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		v.SetInt(o.number(v.Type().Bits()))
	}
}

// fillSlice makes null, a few items of which some are the same, or very many.
func (o *fuzzer) fillSlice(v reflect.Value) {
	if !o.plausible() && o.random.IntN(4) == 0 {
		v.SetZero()
		return
	}
	if v.Type().Elem().Kind() == reflect.Uint8 {
		v.SetBytes(randomBytes(o.random, o.random.IntN(200)))
		return
	}
	count := o.random.IntN(2)
	if !o.plausible() {
		count = o.random.IntN(5)
	}
	if o.longLists > 0 && o.random.IntN(50) == 0 {
		o.longLists--
		count = 500
	}
	v.Set(reflect.MakeSlice(v.Type(), count, count))
	for i := range count {
		if o.fill(v.Index(i)); i > 0 && o.random.IntN(4) == 0 {
			v.Index(i).Set(v.Index(i - 1))
		}
	}
}

func (o *fuzzer) text() string {
	if o.plausible() {
		return fmt.Sprint("odd", o.random.IntN(3))
	}
	texts := []string{
		"", ".", "..", "odd/../../x", "odd\x00", "\xff\xfe", "-1", "1", "01", "9223372036854775807",
		strings.Repeat("o", 249), strings.Repeat("o", 250), strings.Repeat("ö", 10_000),
		strings.Repeat("o", math.MaxInt16), strings.Repeat("o", math.MaxInt16+1),
		"consumer", "range", "uniform", "cleanup.policy", "compact,delete", "retention.ms",
		"segment.bytes", "consumer.session.timeout.ms",
	}
	return texts[o.random.IntN(len(texts))]
}

func (o *fuzzer) number(bits int) int64 {
	if o.plausible() {
		return []int64{0, 0, 1, 100}[o.random.IntN(4)]
	}
	switch o.random.IntN(6) {
	case 0:
		return math.MinInt64 >> (64 - bits)
	case 1:
		return math.MaxInt64 >> (64 - bits)
	case 2:
		return -2
	case 3:
		return -1
	case 4:
		return int64(o.random.Uint64()) >> (64 - bits)
	}
	return 1000
}
