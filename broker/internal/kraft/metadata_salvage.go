package kraft

import (
	"errors"
	"strings"

	"odradek/controller/quorum"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// Files are searched in windows of salvageWindow bytes. The windows overlap by more than the size
// of any batch with a voter set, so each such batch lies wholly within one window.
const salvageWindow, salvageOverlap = 4 << 20, 64 << 10

// salvageVoters returns the last voter set in any intact batch of a corrupt metadata log or,
// failing that, of its snapshots. It returns nil if there is none.
func salvageVoters(t *task.Task, w *env.World, dir string) (voters []record.VoterNode, _ error) {
	entries, err := w.Disk.List(dir)
	if err != nil && !errors.Is(err, env.ErrNotExist) {
		return nil, err
	}
	for _, suffix := range []string{".checkpoint", ".log"} {
		for _, e := range entries {
			if !strings.HasSuffix(e.Name, suffix) {
				continue
			}
			if found, err := salvageFile(t, w, dir+"/"+e.Name); err != nil {
				return nil, err
			} else if found != nil {
				voters = found
			}
		}
	}
	return voters, nil
}

func salvageFile(t *task.Task, w *env.World, name string) (voters []record.VoterNode, _ error) {
	file, err := w.Disk.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	for at := int64(0); at < file.Size(); at += salvageWindow - salvageOverlap {
		window := make([]byte, min(file.Size()-at, salvageWindow))
		n, err := file.ReadAt(t, window, kafka.Position(at))
		if err != nil {
			return nil, err
		}
		w.OnWorker(t, func() { voters = lastVoters(window[:n], voters) })
	}
	return voters, nil
}

// lastVoters returns the last voter set among the intact batches in data, or fallback if there is
// none.
func lastVoters(data []byte, fallback []record.VoterNode) []record.VoterNode {
	for len(data) >= batch.HeaderSize {
		size := batch.Batch(data).SizeInHeader()
		if size < batch.HeaderSize || size > int64(len(data)) ||
			batch.Batch(data).Magic() != batch.MagicV2 || batch.Batch(data[:size]).Check() != nil {
			data = data[1:]
			continue
		}
		if voters, _ := quorum.VotersIn(batch.Batch(data[:size])); voters != nil { // nil on error
			fallback = voters
		}
		data = data[size:]
	}
	return fallback
}
