package cases

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/dev/conformance/internal/clients"
	"odradek/dev/conformance/internal/suite"
	"odradek/diskio"
)

const (
	// parallelTransfers is the number of clients that run at a time.
	parallelTransfers = 2
	// spaceFactor is the required free space, in multiples of the input size. It covers the input
	// file, the topic of each running transfer, and an equal number of deleted topics whose files
	// still exist.
	spaceFactor = 2 + 2*parallelTransfers
	// transferKillCount is the number of evenly spaced broker kills during one write.
	transferKillCount = 3
	// A client counts as hung if it transfers the input more slowly than transferRateMin, in bytes per
	// second, but it is always given at least transferTimeoutMin. The rate is far below that of the
	// slowest client on a busy machine.
	transferTimeoutMin = 2 * time.Minute
	transferRateMin    = 1 << 20
)

// transfer is one write of the input, followed by a read with every other client.
type transfer struct {
	writer clients.Client
	codec  string
	// kills is the number of broker kills during the write.
	kills   int
	readers []clients.Client

	// Results.
	writeTime   time.Duration
	storedBytes int64
	reads       []transferRead
	err         error
}

// transferRead is the result of one read.
type transferRead struct {
	reader string
	took   time.Duration
	err    error
}

func (t *transfer) name() string {
	name := RealInput + "/" + t.writer.Name() + "/" + t.codec
	if t.kills > 0 {
		name += "/kill-9"
	}
	return name
}

// failure returns the transfer's first error, or nil.
func (t *transfer) failure() error {
	if t.err != nil {
		return t.err
	}
	for _, read := range t.reads {
		if read.err != nil {
			return fmt.Errorf("read with %s: %w", read.reader, read.err)
		}
	}
	return nil
}

// transferClients returns all clients except kafka-python, which is too slow and is covered by
// other cases.
func transferClients(s *suite.Suite) []clients.Client {
	var all []clients.Client
	for _, c := range s.Clients {
		if _, slow := c.(*clients.Python); !slow {
			all = append(all, c)
		}
	}
	if s.Java != nil {
		all = append(all, s.JavaClient())
	}
	return all
}

// selectTransfers returns the transfers that -run selects, in two lists. The list plain combines
// every writer with every codec. The list killed holds the transfers during which the broker is
// killed, one for each writer that retries idempotently across a restart.
func selectTransfers(s *suite.Suite) (plain, killed []*transfer) {
	all := transferClients(s)
	add := func(to *[]*transfer, writer clients.Client, codec string, kills int) {
		t := &transfer{writer: writer, codec: codec, kills: kills}
		for _, reader := range all {
			if reader != writer {
				t.readers = append(t.readers, reader)
			}
		}
		if s.Only.MatchString(t.name()) {
			*to = append(*to, t)
		}
	}
	for _, codec := range clients.AllCodecs {
		for _, writer := range all {
			add(&plain, writer, codec, 0)
		}
	}
	if s.Broker == nil {
		return plain, nil
	}
	for _, writer := range all {
		switch writer.(type) {
		case *clients.CLI, *clients.Franz:
			add(&killed, writer, "none", transferKillCount)
		}
	}
	return plain, killed
}

// transferRunner runs transfers.
type transferRunner struct {
	suite  *suite.Suite
	file   *inputFile
	report *transferReporter
	// topicLock serializes CreateTopic, which is not safe for concurrent use.
	topicLock sync.Mutex
}

// runRealInput runs the long check real-input.
//
// It builds a file of the given size by repeating text lines of at least 60 bytes from Go's source
// tree, /usr/share and /usr/lib. kcat, franz-go, the Java tools and the CLI each write it with
// every codec to a new topic, and the others must read back the same SHA-256. Finally, franz-go and
// the CLI each write the file while the broker is killed three times. No line may be lost or
// duplicated.
//
// Two clients and at most two topics are active at a time. 1 GiB takes about 20 minutes on two
// cores, and the check needs free space of about six times the file size.
func runRealInput(ctx context.Context, s *suite.Suite, size ByteCount, asJSON bool) error {
	plain, killed := selectTransfers(s)
	if len(plain)+len(killed) == 0 {
		return fmt.Errorf("nothing to run: %q matches no transfer", s.Only)
	}
	usage, _ := diskio.VolumeUsageAt(s.Dir)
	if want := spaceFactor * int64(size); usage.Total > 0 && usage.Free < want {
		return fmt.Errorf("%s has %d MiB free, but %d MiB are needed: lower -bytes or change $TMPDIR",
			s.Dir, usage.Free>>20, want>>20)
	}
	report := newTransferReporter(s.Out, os.Stderr, asJSON, len(plain)+len(killed))
	sources, err := textSources(ctx)
	if err != nil {
		return err
	}
	report.logf("generating %s of input from the text files in %v", size.String(), sources)
	file, err := createInput(ctx, filepath.Join(s.Dir, "real"), sources, int64(size))
	if err != nil {
		return err
	}
	report.logf("%d lines of %d files, %d bytes each on average, taken %d times; sha256 %x",
		file.lines, file.files, file.bytes/file.lines, file.repeats, file.sum)
	for _, reason := range s.Missing {
		report.logf("skipped: %s", reason)
	}
	if s.Broker == nil {
		report.logf("skipped: kill -9, because the broker is external")
	}
	r := &transferRunner{suite: s, file: file, report: report}
	r.runAll(ctx, plain, parallelTransfers)
	r.runAll(ctx, killed, 1)
	failed := report.summarize(file, append(plain, killed...))
	if ctx.Err() != nil {
		return errors.New("interrupted")
	}
	if failed > 0 {
		return fmt.Errorf("%d of %d transfers failed", failed, len(plain)+len(killed))
	}
	return nil
}

// runAll runs the transfers on workerCount goroutines.
func (r *transferRunner) runAll(ctx context.Context, transfers []*transfer, workerCount int) {
	queue := make(chan *transfer)
	var workers sync.WaitGroup
	for range workerCount {
		workers.Go(func() {
			for t := range queue {
				if t.err = r.runTransfer(ctx, t); ctx.Err() != nil {
					t.err = errors.New("interrupted")
				}
				r.report.done(r.file, t)
			}
		})
	}
	for _, t := range transfers {
		queue <- t
	}
	close(queue)
	workers.Wait()
}

// timeout returns how long a client may take to write or read the input.
func (r *transferRunner) timeout() time.Duration {
	return max(transferTimeoutMin, time.Duration(r.file.bytes/transferRateMin)*time.Second)
}

// runTransfer creates a topic, writes the input, reads it with each reader and deletes the topic.
func (r *transferRunner) runTransfer(ctx context.Context, t *transfer) error {
	r.topicLock.Lock()
	topic, err := r.suite.CreateTopic(ctx, 1, "file.delete.delay.ms=1000") // reclaim space early
	r.topicLock.Unlock()
	if err != nil {
		return err
	}
	if t.writeTime, err = r.write(ctx, t, topic); err != nil {
		return fmt.Errorf("write: %w", err)
	}
	if t.storedBytes, err = r.storedBytes(ctx, topic); err != nil {
		return err
	}
	for _, reader := range t.readers {
		r.report.logf("%s: %s reads", t.name(), reader.Name())
		t.reads = append(t.reads, r.read(ctx, reader, topic))
	}
	_, err = r.suite.Odradek(ctx, nil, "topics", "delete", topic)
	return err
}

// write produces the input, and meanwhile kills the broker t.kills times.
func (r *transferRunner) write(
	ctx context.Context, t *transfer, topic string,
) (time.Duration, error) {
	r.report.logf("%s: %s writes", t.name(), t.writer.Name())
	ctx, cancel := context.WithTimeout(ctx, r.timeout())
	defer cancel()
	begin := time.Now()
	done := make(chan error, 1)
	go func() { done <- t.writer.Produce(ctx, topic, t.codec, r.file.path) }()
	end := int64(0)
	for i := range t.kills {
		// Space the kills evenly over the input. The log must also have grown since the previous kill,
		// which proves that the writer has resumed.
		at := max(end, r.file.lines*int64(i+1)/int64(t.kills+1))
		var err error
		if end, err = restartAfter(ctx, r.suite, topic, at, done); err != nil {
			return 0, fmt.Errorf("kill %d of %d (a small file may finish too early): %w",
				i+1, t.kills, err)
		}
		r.report.logf("%s: killed the broker at offset %d and started it again", t.name(), end)
	}
	err := <-done
	return time.Since(begin), err
}

// read consumes a topic with one client and compares the output with the input.
func (r *transferRunner) read(
	ctx context.Context, reader clients.Client, topic string,
) transferRead {
	ctx, cancel := context.WithTimeout(ctx, r.timeout())
	defer cancel()
	got := &digest{hash: sha256.New()}
	begin := time.Now()
	err := reader.Consume(ctx, topic, got)
	if err == nil {
		err = got.compare(r.file)
	}
	return transferRead{reader.Name(), time.Since(begin), err}
}

// digest hashes and counts a reader's output.
type digest struct {
	hash  hash.Hash
	bytes int64
	lines int64
}

// Write implements io.Writer.
func (d *digest) Write(p []byte) (int, error) {
	d.bytes += int64(len(p))
	d.lines += int64(bytes.Count(p, []byte("\n")))
	return d.hash.Write(p)
}

var _ io.Writer = (*digest)(nil)

// compare returns an error if the output differs from the file.
func (d *digest) compare(file *inputFile) error {
	if d.bytes != file.bytes || d.lines != file.lines {
		return fmt.Errorf("%d lines of %d bytes in all, want %d of %d",
			d.lines, d.bytes, file.lines, file.bytes)
	}
	if sum := d.hash.Sum(nil); string(sum) != string(file.sum[:]) {
		return fmt.Errorf("same size but different content: sha256 %x, want %x", sum, file.sum)
	}
	return nil
}

// storedBytes returns the size of a topic on disk.
func (r *transferRunner) storedBytes(ctx context.Context, topic string) (int64, error) {
	client, err := r.suite.Franz().Open()
	if err != nil {
		return 0, err
	}
	defer client.Close()
	set := kadm.TopicsSet{}
	set.Add(topic, 0)
	dirs, err := kadm.NewClient(client).DescribeAllLogDirs(ctx, set)
	size := int64(0)
	dirs.Each(func(d kadm.DescribedLogDir) { size += d.Size() })
	return size, err
}
