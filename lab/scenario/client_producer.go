package scenario

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	// recordBytesMax is above the brokers' default limit, so that a scenario can exceed that.
	recordBytesMax = 2 << 20
	// producedBytesMax bounds the keys and the padding of a scenario's records.
	producedBytesMax = 32 << 20
	// idempotentInFlightMax is the number of batches that a broker remembers for a producer.
	idempotentInFlightMax = 5
)

func producerStatements() []*Form {
	target := []Field{producerArg, {Name: "topic", Type: topicOrPartition}}
	args := append(slices.Clone(target), Field{Name: "record", Type: Text, Optional: true,
		Repeated: true, commas: true, Summary: "VALUE, KEY:VALUE, or KEY:null for a tombstone; " +
			"a quoted word is always a value"})
	shape := []Field{
		{Name: "key", Type: Text, Summary: "the key of all records, whose hash selects the partition"},
		{Name: "keys", Type: Integer(1, RecordsMax), Summary: "use the keys k1 to kN in turn"},
		{Name: "partition", Type: Integer(0, PartitionsMax-1),
			Summary: "by default, records without a key go to each partition in turn"},
		{Name: "size", Type: Integer(1, recordBytesMax), Overridable: true,
			Summary: "pad each record to this many bytes"},
	}
	options := append(slices.Clone(shape), Field{Name: "count", Type: Integer(1, RecordsMax),
		Summary: "generate this many records, whose values count from 1 throughout the scenario"})
	pace := []Field{
		{Name: "rate", Type: recordRate, Required: true, Overridable: true,
			Summary: "records per second"},
		{Name: "for", Type: Duration(time.Millisecond, TimeMax), Required: true,
			Summary: "how long the load lasts"},
	}
	return []*Form{
		producerForm(),
		{Name: "produce", Args: args, Options: options, Check: checkRecords,
			Example: "produce alice orders a b c",
			Summary: "Sends records to a topic or a partition, and waits for their outcomes. With " +
				"acks=0, it also waits up to 1s for their arrival."},
		{Name: "send", Args: args, Options: options, Check: checkRecords,
			Example: "send alice orders k:a k:null",
			Summary: "Like produce, but takes no time: the records leave while later lines wait."},
		{Name: "load", Args: target, Options: slices.Concat(pace, shape), Check: checkRecords,
			Example: "load alice orders rate=10 for=30s",
			Summary: "Sends generated records at a steady rate in the background, whether or not the " +
				"earlier ones have been acknowledged. The run lasts at least as long as the load."},
	}
}

var recordRate = Type{"N", func(text string, scope *Scope) (string, error) {
	return Integer(1, RecordsMax).Parse(strings.TrimSuffix(text, "/s"), scope)
}}

func producerForm() *Form {
	return &Form{
		Name: "producer", Example: "producer carol acks=1", Check: checkProducer,
		Summary: "Starts a producer on a machine of its own. The defaults are the Java client's.",
		Args:    []Field{{Name: "name", Type: Identifier}},
		Options: withConnectionOptions(
			Field{Name: "acks", Default: "all", Summary: "wait for the ISR, the leader or nothing",
				Type: withSynonyms(OneOf("all", "1", "0"), map[string]string{"-1": "all"})},
			Field{Name: "idempotent", Alias: "enable.idempotence", Type: Boolean,
				Summary: "by default true, if acks is all and retries is not 0"},
			Field{Name: "retries", Type: Integer(0, math.MaxInt32), Default: "2147483647",
				Summary: "how often a batch may be sent again"},
			Field{Name: "timeout", Alias: "delivery.timeout.ms", Type: clientTimeout, Default: "2m",
				Summary: "when to give up on a batch; it also caps the default request-timeout"},
			Field{Name: "max-in-flight", Alias: "max.in.flight.requests.per.connection",
				Type: Integer(1, 100), Default: "5",
				Summary: "requests without a response, per broker; without idempotence, more than 1 can " +
					"reorder records"},
			Field{Name: "linger", Alias: "linger.ms", Type: Duration(0, TimeMax), Default: "5ms",
				Summary: "how long a batch waits for more records"},
			Field{Name: "batch-size", Alias: "batch.size", Type: Integer(0, 1_000_000), Default: "16384",
				Summary: "bytes; 0 gives each record a batch of its own"},
			Field{Name: "outage-threshold", Type: Duration(time.Millisecond, TimeMax), Default: "1s",
				Summary: "the shortest stall, after linger, that counts as unavailability"},
			Field{Name: "transactional-id", Alias: "transactional.id", Type: Identifier,
				Summary: "enables transactions, and fences the earlier producers with this ID"},
			Field{Name: "transaction-timeout", Alias: "transaction.timeout.ms", Type: clientTimeout,
				Default: "1m", Summary: "when the coordinator aborts an open transaction"}),
	}
}

// Idempotent reports whether a producer statement enables idempotence.
func (s *Statement) Idempotent() bool {
	if s.Has("idempotent") {
		return s.Bool("idempotent")
	}
	return s.allowsIdempotence()
}

func (s *Statement) allowsIdempotence() bool {
	return s.Get("acks") == "all" && s.Int("retries") > 0
}

func checkProducer(s *Statement, scope *Scope) error {
	timeout := s.Duration("timeout")
	switch {
	case s.Idempotent() && !s.allowsIdempotence():
		return errors.New("idempotent=true needs acks=all and retries above 0")
	case s.Has("transactional-id") && !s.Idempotent():
		return errors.New("transactions need idempotence, with acks=all and retries above 0")
	case s.Idempotent() && s.Int("max-in-flight") > idempotentInFlightMax:
		return fmt.Errorf("max-in-flight above %d needs idempotent=false", idempotentInFlightMax)
	case s.Duration("linger") >= timeout:
		return fmt.Errorf("linger must be less than timeout, which is %v", timeout)
	case s.Has("request-timeout") && s.Duration("request-timeout") > timeout:
		return fmt.Errorf("request-timeout must not exceed timeout, which is %v", timeout)
	case s.Has("transaction-timeout") && !s.Has("transactional-id"):
		return errors.New("transaction-timeout has no effect without transactional-id")
	}
	return scope.AddClient(s.Get("name"), s)
}

// RecordCount returns the number of records of a produce, send or load statement.
func (s *Statement) RecordCount() int {
	if s.Name == "load" {
		return int((s.Duration("for")*time.Duration(s.Int("rate")) + time.Second - 1) / time.Second)
	}
	return s.Int("count") + len(s.List("record"))
}

// Record returns record i of a produce, send or load statement. nil means null. The value of a
// generated record is nil too, because the player numbers them.
func (s *Statement) Record(i int) (key, value []byte) {
	if s.Has("record") {
		key, value = s.listedRecord(i)
	}
	if s.Has("key") {
		key = []byte(s.Get("key"))
	}
	if s.Has("keys") {
		key = fmt.Append(nil, "k", i%s.Int("keys")+1)
	}
	return key, value
}

// listedRecord parses an argument. A quoted one is always a plain value.
func (s *Statement) listedRecord(i int) (key, value []byte) {
	text := s.List("record")[i]
	if s.Quoted("record", i) {
		return nil, []byte(text)
	}
	if before, after, hasKey := strings.Cut(text, ":"); hasKey {
		key, text = []byte(before), after
	}
	if text == "null" {
		return key, nil
	}
	return key, []byte(text)
}

func checkRecords(s *Statement, scope *Scope) error {
	topic := s.Get("topic")
	partitions := scope.Topics[topic]
	switch {
	case s.Name != "load" && s.Has("count") == s.Has("record"):
		return errors.New("expected either records, such as a b c, or count=N")
	case s.Has("key") && s.Has("keys"):
		return errors.New("give either key or keys")
	case s.Has("partition") && partitions == 0:
		return fmt.Errorf("%s already names a partition", topic)
	case s.Has("partition") && s.Int("partition") >= partitions:
		return fmt.Errorf("the last partition of %s is %d", topic, partitions-1)
	}
	for i, text := range s.values["record"] {
		if key, _ := s.listedRecord(i); key != nil && (s.Has("key") || s.Has("keys")) {
			return fmt.Errorf("%.40q has a key of its own; put it in quotes if it is a value", text)
		}
	}
	if err := scope.AddRecords(s.RecordCount()); err != nil {
		return err
	}
	const note = "produced bytes"
	bytes, _ := strconv.Atoi(scope.Notes[note]) // absent at first
	bytes += s.RecordCount() * max(s.Int("size"), len(s.Get("key")))
	if bytes > producedBytesMax {
		return fmt.Errorf("a scenario produces at most %d MiB", producedBytesMax>>20)
	}
	scope.Notes[note] = strconv.Itoa(bytes)
	return nil
}
