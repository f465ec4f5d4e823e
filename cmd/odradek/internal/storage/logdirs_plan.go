package storage

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
)

// moveRequest selects replicas of one broker and their target directory. An empty field imposes no
// restriction.
type moveRequest struct {
	topics   []admin.TopicPartitions
	from, to string
	cancel   bool
}

// move is a current replica and its target directory. Targeting the replica's current directory
// cancels a running move.
type move struct {
	kadm.DescribedLogDirPartition
	to string
}

// plan returns the moves, largest first. A running move keeps its target unless one is specified.
func (r *moveRequest) plan(dirs kadm.DescribedLogDirs) (moves []move, err error) {
	if err := r.check(dirs); err != nil {
		return nil, err
	}
	free := map[string]int64{}
	for _, d := range dirs {
		if d.Err == nil && !d.IsCordoned && d.Dir != r.from {
			free[d.Dir] = d.UsableBytes
		}
	}
	for _, p := range slices.Backward(dirs.SortedPartitionsBySize()) {
		if !r.selects(p) {
			continue
		}
		future := futureOf(dirs, p)
		to := cmp.Or(r.to, future.Dir, emptiest(free))
		if r.cancel {
			to = p.Dir
		}
		switch {
		case to == "":
			return nil, &cli.Error{Message: "the broker has no other online log directory",
				Hint: "add one to log.dirs or uncordon one, or move replicas to other brokers with " +
					"`odradek cluster drain`"}
		case to == p.Dir && !future.IsFuture:
			continue
		case dirs[to].IsCordoned:
			return nil, &cli.Error{Message: "the log directory " + to + " is cordoned",
				Hint: "remove it from the broker's cordoned.log.dirs"}
		case to == future.Dir:
			free[to] -= p.Size - future.Size
		case to != p.Dir:
			if free[to] -= p.Size; free[to] < 0 && dirs[to].UsableBytes >= 0 {
				return nil, &cli.Error{Hint: "select fewer replicas, or free disk space",
					Message: fmt.Sprintf("the replicas do not fit: %s has %s free", to,
						units.ByteSize(dirs[to].UsableBytes))}
			}
		}
		moves = append(moves, move{p, to})
	}
	return moves, nil
}

// check rejects unknown replicas and directories. It replaces r.from and r.to with the paths
// exactly as the broker reports them, which may differ by a trailing slash, for example.
func (r *moveRequest) check(dirs kadm.DescribedLogDirs) error {
	known := slices.Sorted(maps.Keys(dirs))
	for _, name := range []*string{&r.from, &r.to} {
		if *name == "" {
			continue
		}
		at := slices.IndexFunc(known, func(d string) bool { return path.Clean(d) == path.Clean(*name) })
		if at < 0 {
			return &cli.Error{Message: "the broker has no log directory " + *name,
				Hint: "use one of " + strings.Join(known, ", ")}
		}
		if *name = known[at]; dirs[*name].Err != nil {
			return &cli.Error{Message: "the log directory " + *name + " is offline",
				Hint: "repair or replace the disk, and restart the broker"}
		}
	}
	for _, topic := range r.topics {
		missing := fmt.Sprintf("topic %q", topic.Topic)
		for _, d := range dirs {
			if len(d.Topics[topic.Topic]) > 0 {
				missing = ""
			}
		}
		for _, p := range topic.Partitions {
			if _, found := dirs.LookupPartition(topic.Topic, p); !found {
				missing = fmt.Sprint(topic.Topic, "-", p)
			}
		}
		if missing != "" {
			return &cli.Error{Message: "the broker has no online replica of " + missing,
				Hint: "specify TOPIC or TOPIC:PARTITION; `odradek log-dirs --partitions` lists the replicas"}
		}
	}
	return nil
}

func (r *moveRequest) selects(p kadm.DescribedLogDirPartition) bool {
	if p.IsFuture || r.from != "" && p.Dir != r.from {
		return false
	}
	return len(r.topics) == 0 || slices.ContainsFunc(r.topics, func(t admin.TopicPartitions) bool {
		return t.Topic == p.Topic && (t.Partitions == nil || slices.Contains(t.Partitions, p.Partition))
	})
}

// futureOf returns the future replica of a partition, or the zero value.
func futureOf(dirs kadm.DescribedLogDirs,
	p kadm.DescribedLogDirPartition) kadm.DescribedLogDirPartition {
	for _, d := range dirs {
		if future := d.Topics[p.Topic][p.Partition]; future.IsFuture {
			return future
		}
	}
	return kadm.DescribedLogDirPartition{}
}

// emptiest returns the directory with the most free space, or "".
func emptiest(free map[string]int64) (best string) {
	for _, dir := range slices.Sorted(maps.Keys(free)) {
		if best == "" || free[dir] > free[best] {
			best = dir
		}
	}
	return best
}

// moveProgress is the state of the requested moves.
type moveProgress struct {
	running   int
	bytesLeft int64
	failed    []move
}

func progressOf(moves []move, dirs kadm.DescribedLogDirs) (p moveProgress) {
	for _, m := range moves {
		if target, found := dirs.Lookup(m.to, m.Topic, m.Partition); !found {
			p.failed = append(p.failed, m)
		} else if target.IsFuture {
			source, _ := dirs.Lookup(m.Dir, m.Topic, m.Partition)
			p.running++
			p.bytesLeft += max(source.Size-target.Size, 0)
		}
	}
	return p
}
