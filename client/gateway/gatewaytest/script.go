package gatewaytest

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"odradek/client/gateway"
)

const (
	// waitMax is the timeout for a condition that should hold almost at once.
	waitMax      = 20 * time.Second
	pollInterval = 5 * time.Millisecond
)

// script runs the steps of a case. A failed check ends the case, like testing.T.Fatal: it panics
// with a violation, which the function run returns as an error.
type script struct {
	gateway.Gateway
	env      Env
	name     string // used as the case's topic name, group ID and transactional ID
	cleanups []func()
}

type violation struct{ error }

func run(env Env, name string, body func(*script)) error {
	s := &script{Gateway: env.Gateway, env: env, name: name}
	err := s.catch(body)
	for _, cleanup := range slices.Backward(s.cleanups) {
		cleanup()
	}
	return err
}

func (s *script) catch(body func(*script)) (err error) {
	defer func() {
		switch r := recover().(type) {
		case nil:
		case violation:
			err = r.error
		default:
			panic(r)
		}
	}()
	body(s)
	return nil
}

// parallel runs the bodies concurrently, each with its own gateway, as if in separate processes.
func (s *script) parallel(bodies ...func(*script)) {
	errs := make([]error, len(bodies))
	var processes []func(gateway.Gateway)
	for i, body := range bodies {
		processes = append(processes,
			func(g gateway.Gateway) { errs[i] = run(Env{Gateway: g}, s.name, body) })
	}
	s.env.Parallel(processes...)
	check(errors.Join(errs...))
}

func check(err error) {
	if err != nil {
		panic(violation{err})
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func equal[T any](what string, got, want T) {
	if !reflect.DeepEqual(got, want) {
		check(fmt.Errorf("%s: got %+v, want %+v", what, got, want))
	}
}

func permanent(what string, err error, want gateway.PermanentError) {
	if !errors.Is(err, want) || gateway.Retriable(err) {
		check(fmt.Errorf("%s: got the error %v, want %q", what, err, want))
	}
}

func outcome(result gateway.CommitResult, want gateway.Outcome) {
	equal(fmt.Sprintf("outcome (error: %v)", result.Err), result.Outcome, want)
	equal("the result has an error", result.Err != nil, want != gateway.Committed)
}

func (s *script) until(what string, holds func() bool) {
	for start := s.Now(); !holds(); check(s.Sleep(pollInterval)) {
		if s.Now().Sub(start) > waitMax {
			check(fmt.Errorf("timed out waiting until %s", what))
		}
	}
}

// retry repeats a call while it fails with a retriable error.
func retry[T any](s *script, call func() (T, error)) (T, error) {
	for start := s.Now(); ; check(s.Sleep(pollInterval)) {
		if value, err := call(); !gateway.Retriable(err) || s.Now().Sub(start) > waitMax {
			return value, err
		}
	}
}

// topic creates the case's topic and returns its partitions.
func (s *script) topic(count int32, configs ...gateway.TopicConfig) (all []gateway.TopicPartition) {
	check(s.CreateTopics([]gateway.TopicSpec{{Name: s.name, Partitions: count, Configs: configs}}))
	for i := range count {
		all = append(all, gateway.TopicPartition{Topic: s.name, Partition: i})
		s.offset(gateway.HighWatermark, all[i])
	}
	return all
}

func (s *script) offset(boundary gateway.Boundary, p gateway.TopicPartition) int64 {
	return must(retry(s, func() ([]int64, error) {
		return s.ListOffsets(boundary, []gateway.TopicPartition{p})
	}))[0]
}

func (s *script) awaitOffset(boundary gateway.Boundary, p gateway.TopicPartition, want int64) {
	s.until(fmt.Sprintf("boundary %d of %s is %d", boundary, p, want),
		func() bool { return s.offset(boundary, p) == want })
}

func (s *script) committed(partitions ...gateway.TopicPartition) []gateway.Offset {
	return must(retry(s,
		func() ([]gateway.Offset, error) { return s.FetchOffsets(s.name, partitions) }))
}

// producer returns a producer that is closed after the case. Closing twice must be harmless.
func (s *script) producer(transactionalID string) gateway.Producer {
	config := gateway.ProducerConfig{TransactionalID: transactionalID, Timeout: 2 * waitMax}
	p := must(retry(s, func() (gateway.Producer, error) { return s.NewProducer(config) }))
	s.cleanups = append(s.cleanups, p.Close)
	return p
}

func (s *script) send(producer gateway.Producer, p gateway.TopicPartition, values ...string) {
	for _, value := range values {
		producer.Send(p, gateway.Record{Value: []byte(value), Timestamp: s.Now().UnixMilli()})
	}
}

func (s *script) write(producer gateway.Producer, p gateway.TopicPartition, values ...string) {
	s.send(producer, p, values...)
	outcome(producer.Commit(gateway.Generation{}, nil), gateway.Committed)
}

// reader returns a reader of the partitions from offset 0.
func (s *script) reader(partitions ...gateway.TopicPartition) gateway.Reader {
	r := must(s.NewReader(gateway.ReaderConfig{}))
	s.cleanups = append(s.cleanups, r.Close)
	for _, p := range partitions {
		r.Assign(p, 0)
	}
	return r
}

// read polls until p's position is end. No other partition may have a batch.
func (s *script) read(r gateway.Reader, p gateway.TopicPartition, end int64) []gateway.Record {
	var records []gateway.Record
	s.until(fmt.Sprintf("the position in %s is %d", p, end), func() (reached bool) {
		for _, batch := range must(r.Poll(0)) {
			check(batch.Err)
			equal("polled partition", batch.TopicPartition, p)
			records, reached = append(records, batch.Records...), batch.Next == end
		}
		return reached
	})
	return records
}

// values concatenates the values of records.
func values(records []gateway.Record) (all string) {
	for _, r := range records {
		all += string(r.Value)
	}
	return all
}
