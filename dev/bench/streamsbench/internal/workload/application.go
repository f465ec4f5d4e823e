package workload

import (
	"context"
	"errors"
	"io"
	"log"
	"os"
	"path/filepath"
	"runtime/pprof"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/streams"
	"odradek/streams/state"
)

// Main runs the query that the command line names, until standard input closes.
func Main(backend state.Backend) {
	if err := run(os.Args[1:], backend); err != nil {
		log.Fatal(err)
	}
}

func run(args []string, backend state.Backend) error {
	i := slices.IndexFunc(Queries, func(q Query) bool { return len(args) == 5 && q.Name == args[1] })
	if i < 0 {
		return errors.New("arguments: PROFILE-DIR QUERY STORE BROKER STATE-DIR")
	}
	profileDir, q, store := args[0], Queries[i], args[2]
	config := streams.Config{
		Bootstrap: []string{args[3]}, StateDir: args[4], CommitInterval: 100 * time.Millisecond,
		SessionTimeout: 45 * time.Second, // Java's default, longer than the pauses between rounds
		ClientOptions:  []kgo.Opt{kgo.ProducerBatchCompression(kgo.NoCompression())},
		Backend:        backend,
	}
	topology := streams.NewTopology(ApplicationID)
	q.build(topology)
	done := make(chan error, 2)
	go func() { done <- streams.Run(context.Background(), topology, config) }()
	go func() {
		_, err := io.Copy(io.Discard, os.Stdin)
		done <- err
	}()
	if profileDir == "" {
		return <-done
	}
	return profileUntil(done, filepath.Join(profileDir, q.Name+"-"+store))
}

func profileUntil(done <-chan error, prefix string) error {
	cpu, err := os.Create(prefix + ".cpu")
	if err != nil {
		return err
	}
	defer cpu.Close()
	heap, err := os.Create(prefix + ".heap")
	if err != nil {
		return err
	}
	defer heap.Close()
	if err := pprof.StartCPUProfile(cpu); err != nil {
		return err
	}
	defer pprof.StopCPUProfile()
	return errors.Join(<-done, pprof.WriteHeapProfile(heap))
}
