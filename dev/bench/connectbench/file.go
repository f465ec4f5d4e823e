package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/twmb/franz-go/pkg/kgo"
)

// fileSource is the workload that follows a log file with lines of 100 bytes.
type fileSource struct{ file *os.File }

func (f *fileSource) open(ctx context.Context, w *worker) (err error) {
	if f.file, err = os.Create(filepath.Join(w.dir, "app.log")); err != nil {
		return err
	}
	if err := w.createOutput(ctx, "lines", 1); err != nil {
		return err
	}
	return w.runUntil(ctx, func(ctx context.Context) (bool, error) {
		return true, w.createConnector(ctx, fileSourceName, map[string]string{
			"connector.class": fileSourceName, "file": f.file.Name(), "topic": w.side + ".lines"}, nil)
	})
}

func (f *fileSource) prepare(_ context.Context, records int64, want *digest) error {
	out := bufio.NewWriter(f.file)
	for i := range records {
		line := fmt.Appendf(nil, "%099d", i)
		want.add("lines", &kgo.Record{Value: line})
		fmt.Fprintf(out, "%s\n", line)
	}
	return out.Flush()
}

func (f *fileSource) close() { f.file.Close() }
