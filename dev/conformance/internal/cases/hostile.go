package cases

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/dev/conformance/internal/suite"
)

const (
	badFrameConnections = 600
	// apiKeyCount covers all of Kafka's API keys and some unassigned ones.
	apiKeyCount     = 100
	idleConnections = 10_000
	// Each non-reading connection requests a lot of data and reads no response.
	nonReadingConnections = 50
	nonReadingRequests    = 500
	// Each partial connection sends the length prefix of a large frame, but only the first bytes of
	// the frame.
	partialConnections = 200
	partialFrameBytes  = 100 << 20
	partialSentBytes   = 64 << 10
)

// hostileCases send malformed requests and hold connections open. Meanwhile, a well-behaved client
// must be served without retries, and the broker's memory must stay bounded.
func hostileCases() []suite.Case {
	withBystander := func(run func(context.Context, *suite.Suite, *bystander) error) suite.Func {
		return func(ctx context.Context, s *suite.Suite) error {
			b, err := newBystander(ctx, s)
			if err != nil {
				return err
			}
			defer b.client.Close()
			if err := run(ctx, s, b); err != nil {
				return err
			}
			if err := b.check(ctx); err != nil {
				return err
			}
			fmt.Fprintf(s.Out, "      the broker's memory: %d MiB, then at most %d MiB\n",
				b.initialBytes>>20, b.peakBytes>>20)
			return nil
		}
	}
	return []suite.Case{
		{Name: "hostile/nonsense", Run: withBystander(garbage)},
		{Name: "hostile/frames", Run: withBystander(badFrames)},
		{Name: "hostile/keys-and-versions", Run: withBystander(unknownKeys)},
		{Name: "hostile/odd-requests", Run: withBystander(fuzzRequests)},
		{Name: "hostile/hollow-frames", Run: withBystander(partialFrames)},
		{Name: "hostile/never-reads", Run: withBystander(nonReadingClients)},
		{Name: "hostile/idle-connections", Run: withBystander(idleClients)},
	}
}

// sendRaw writes bytes on a new connection and waits briefly for a response. The broker may respond
// or close the connection.
func sendRaw(ctx context.Context, s *suite.Suite, bytes []byte, wait time.Duration) error {
	connection, err := s.Dial(ctx)
	if err != nil {
		return err
	}
	defer connection.Close()
	// fails if the broker has closed the connection
	_ = connection.SetDeadline(time.Now().Add(time.Second))
	_, _ = connection.Write(bytes)
	_ = connection.SetReadDeadline(time.Now().Add(wait))
	_, _ = connection.Read(make([]byte, 4096))
	return nil
}

// garbage sends the first bytes of other protocols, and invalid frame lengths.
func garbage(ctx context.Context, s *suite.Suite, b *bystander) error {
	for _, text := range []string{
		"GET / HTTP/1.1\r\nHost: x\r\n\r\n",
		"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
		"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03",
		"SSH-2.0-OpenSSH_9.2\r\n",
		"\x7f\xff\xff\xff", "\x80\x00\x00\x00", "\xff\xff\xff\xff", "\x00\x00\x00\x00",
		"\x00\x00\x00\x01\x00", "\x00\x00\x00\x04\x7f\x00\x00\x00", "\x00\x00\x00\x08\x00\x12\x00\x00",
		"\x7f\xff\xff\xff\x00\x12\x00\x00\x00\x00\x00\x01\xff\xff",
	} {
		if err := sendRaw(ctx, s, []byte(text), 200*time.Millisecond); err != nil {
			return fmt.Errorf("after %q: %w", text, err)
		}
		if err := b.check(ctx); err != nil {
			return fmt.Errorf("after %q: %w", text, err)
		}
	}
	return nil
}

// badFrames sends truncated, padded and corrupt requests, and frames of random bytes.
func badFrames(ctx context.Context, s *suite.Suite, b *bystander) error {
	random := rand.New(rand.NewPCG(3, 4)) // fixed seed
	for i := range badFrameConnections {
		var all []byte
		for range 1 + random.IntN(4) {
			all = append(all, badFrame(random)...)
		}
		if err := sendRaw(ctx, s, all, time.Millisecond); err != nil {
			return fmt.Errorf("connection %d: %w", i, err)
		}
		if i%50 != 0 {
			continue
		}
		if err := b.check(ctx); err != nil {
			return fmt.Errorf("after connection %d: %w", i, err)
		}
	}
	return nil
}

// badFrame returns a malformed request frame.
func badFrame(random *rand.Rand) []byte {
	request := kmsg.RequestForKey(int16(random.IntN(apiKeyCount)))
	if request == nil {
		return framed(randomBytes(random, random.IntN(300)))
	}
	request.SetVersion(int16(random.IntN(int(request.MaxVersion()) + 1)))
	bytes := kmsg.NewRequestFormatter().AppendRequest(nil, request, random.Int32())[4:]
	switch random.IntN(4) {
	case 0: // truncated
		bytes = bytes[:random.IntN(len(bytes)+1)]
	case 1: // padded
		bytes = append(bytes, randomBytes(random, random.IntN(100))...)
	case 2: // corrupt bytes, which may hit lengths and counts
		for range 1 + random.IntN(4) {
			if len(bytes) > 8 {
				bytes[8+random.IntN(len(bytes)-8)] = byte(random.UintN(256))
			}
		}
	case 3: // valid header, random body
		bytes = append(bytes[:min(len(bytes), 10)], randomBytes(random, random.IntN(300))...)
	}
	whole := framed(bytes)
	if random.IntN(8) == 0 {
		whole = whole[:random.IntN(len(whole))]
	}
	return whole
}

func randomBytes(random *rand.Rand, length int) []byte {
	bytes := make([]byte, length)
	for i := range bytes {
		bytes[i] = byte(random.UintN(256))
	}
	return bytes
}

// framed adds a length prefix.
func framed(bytes []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(bytes))), bytes...)
}

// unknownKeys sends a request for every API key, with valid and invalid versions.
func unknownKeys(ctx context.Context, s *suite.Suite, b *bystander) error {
	for key := range int16(apiKeyCount) {
		for _, version := range []int16{-1, 0, 3, 25, 32767} {
			head := binary.BigEndian.AppendUint16(nil, uint16(key))
			head = binary.BigEndian.AppendUint16(head, uint16(version))
			head = append(head, 0, 0, 0, 9, 0xff, 0xff, 0, 0, 0, 0)
			if err := sendRaw(ctx, s, framed(head), 2*time.Millisecond); err != nil {
				return fmt.Errorf("key %d version %d: %w", key, version, err)
			}
		}
	}
	return b.check(ctx)
}

// withConnections opens count connections and calls use on each. While they are open, it
// periodically checks that the well-behaved client b is still served.
func withConnections(ctx context.Context, s *suite.Suite, b *bystander, count int,
	use func(net.Conn) error) error {
	var open []net.Conn
	defer func() {
		for _, c := range open {
			c.Close()
		}
	}()
	for i := range count {
		c, err := s.Dial(ctx)
		if err != nil {
			return fmt.Errorf("connection %d: %w", i, err)
		}
		open = append(open, c)
		if err := use(c); err != nil {
			return fmt.Errorf("connection %d: %w", i, err)
		}
		if i%(count/5) == 0 {
			if err := b.check(ctx); err != nil {
				return fmt.Errorf("with %d connections: %w", i, err)
			}
		}
	}
	return b.check(ctx)
}

// partialFrames announces large frames and sends only their first bytes.
func partialFrames(ctx context.Context, s *suite.Suite, b *bystander) error {
	prefix := binary.BigEndian.AppendUint32(nil, partialFrameBytes)
	prefix = append(prefix, 0, 0, 0, 9, 0, 0, 0, 1, 0xff, 0xff) // Produce v9
	prefix = append(prefix, make([]byte, partialSentBytes)...)
	return withConnections(ctx, s, b, partialConnections, func(c net.Conn) error {
		_ = c.SetWriteDeadline(time.Now().Add(100 * time.Millisecond))
		_, _ = c.Write(prefix) // the broker may close c or stop reading
		return nil
	})
}

// nonReadingClients requests more data than any buffer holds, and never reads a response.
func nonReadingClients(ctx context.Context, s *suite.Suite, b *bystander) error {
	topic, err := s.CreateTopic(ctx, 1)
	if err != nil {
		return err
	}
	var records []*kgo.Record
	for range 64 {
		records = append(records, &kgo.Record{Topic: topic, Value: make([]byte, 100_000)})
	}
	if err := s.Franz().Send(ctx, records); err != nil {
		return err
	}
	fetch := kmsg.NewFetchRequest()
	fetch.Version, fetch.MaxBytes, fetch.MaxWaitMillis = 11, 50<<20, 100
	fetchTopic := kmsg.NewFetchRequestTopic()
	fetchTopic.Topic = topic
	partition := kmsg.NewFetchRequestTopicPartition()
	partition.PartitionMaxBytes, partition.CurrentLeaderEpoch = 50<<20, -1
	fetchTopic.Partitions = append(fetchTopic.Partitions, partition)
	fetch.Topics = append(fetch.Topics, fetchTopic)
	metadata := kmsg.NewMetadataRequest()
	metadata.Version = 9
	format := kmsg.NewRequestFormatter()
	var requests []byte
	for i := range int32(nonReadingRequests) {
		requests = format.AppendRequest(requests, &fetch, 2*i)
		requests = format.AppendRequest(requests, &metadata, 2*i+1)
	}
	return withConnections(ctx, s, b, nonReadingConnections, func(c net.Conn) error {
		_ = c.SetWriteDeadline(time.Now().Add(100 * time.Millisecond))
		_, _ = c.Write(requests) // the broker eventually stops reading
		return nil
	})
}

// idleClients opens many connections and sends nothing.
func idleClients(ctx context.Context, s *suite.Suite, b *bystander) error {
	if limit := openFilesMax(); limit < idleConnections+200 {
		return fmt.Errorf("%w: at most %d files may be open here (ulimit -n)", suite.ErrSkip, limit)
	}
	return withConnections(ctx, s, b, idleConnections, func(net.Conn) error { return nil })
}
