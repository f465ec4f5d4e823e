package jepsen

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/netio/wait"
)

const (
	// noteBytesMax is the length at which a note is truncated.
	noteBytesMax = 1024
	// followInterval is the resolution of the times of notes in a file.
	followInterval = 20 * time.Millisecond
)

// Note records the text as a fault. The text "heal" instead ends the latest fault that is open.
func (r *recorder) Note(text string) error {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if !strings.EqualFold(text, "heal") {
		r.heals = append(r.heals, r.recorder.Fault("operator", text))
		r.faults.Add(1)
		return nil
	}
	last := len(r.heals) - 1
	if last < 0 {
		return errors.New("there is no fault to heal")
	}
	r.heals[last]()
	r.heals = r.heals[:last]
	return nil
}

// noteLeader records a change of a partition's leader.
func (r *recorder) noteLeader(p kmsg.MetadataResponseTopicPartition) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	before, known := r.leaders[p.Partition]
	if known && p.LeaderEpoch <= before.LeaderEpoch {
		return
	}
	r.leaders[p.Partition] = p
	if known && p.Leader != before.Leader {
		r.recorder.Fault("cluster", fmt.Sprintf("partition %d moves from broker %d to %d (epoch %d)",
			p.Partition, before.Leader, p.Leader, p.LeaderEpoch))
		r.faults.Add(1)
	}
}

// faultNotes yields the trimmed lines of in, until it ends or fails.
func faultNotes(in io.Reader) iter.Seq[string] {
	return func(yield func(string) bool) {
		lines := bufio.NewReaderSize(in, noteBytesMax)
		for {
			line, more, err := lines.ReadLine()
			if err != nil {
				return
			}
			text := strings.TrimSpace(string(line))
			for more && err == nil {
				_, more, err = lines.ReadLine()
			}
			if !yield(text) || err != nil {
				return
			}
		}
	}
}

// followNotes returns a reader that waits for more data at the end of a file, until ctx is done.
func followNotes(ctx context.Context, file io.Reader) io.Reader { return follower{ctx, file} }

type follower struct {
	ctx  context.Context
	file io.Reader
}

// Read implements io.Reader.
func (f follower) Read(buffer []byte) (int, error) {
	for {
		n, err := f.file.Read(buffer)
		if n > 0 || !errors.Is(err, io.EOF) || !wait.Sleep(f.ctx, followInterval) {
			return n, err
		}
	}
}
