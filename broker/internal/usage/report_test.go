package usage

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/internal/protocol/wiretag"
)

func sample() *Report {
	return &Report{Dirs: []Dir{{Path: "/data", TotalBytes: 100, UsedBytes: 40}},
		Replicas: []Replica{{Partition: kafka.TopicPartition{Partition: 7}, Bytes: 30, FutureBytes: 5},
			{Partition: kafka.TopicPartition{Partition: 2}, Bytes: 10}},
		Manual: []kafka.TopicPartition{{Partition: 7}}}
}

func requestOf(r *Report) *kmsg.AssignReplicasToDirsRequest {
	q := kmsg.NewPtrAssignReplicasToDirsRequest()
	r.Write(q)
	return q
}

func TestReplicasAreFoundInAnyOrder(t *testing.T) {
	read := Read(requestOf(sample()))
	for _, want := range sample().Replicas {
		if got := read.Replica(want.Partition); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func TestInvalidReportsAreRejected(t *testing.T) {
	for name, change := range map[string]func(*Report){
		"unknown directory": func(r *Report) { r.Replicas[0].Dir = 1 },
		"negative size":     func(r *Report) { r.Replicas[0].Bytes = -1 },
		"huge disk":         func(r *Report) { r.Dirs[0].TotalBytes = BytesMax + 1 },
	} {
		r := sample()
		change(r)
		if Read(requestOf(r)) != nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

func FuzzRead(f *testing.F) {
	valid, _ := wiretag.Read(&requestOf(sample()).UnknownTags, wiretag.Usage)
	f.Add(valid)
	f.Add(valid[:len(valid)/2])
	f.Fuzz(func(t *testing.T, encoded []byte) {
		q := kmsg.NewPtrAssignReplicasToDirsRequest()
		q.UnknownTags.Set(wiretag.Usage, encoded)
		r := Read(q)
		if r == nil {
			return
		}
		if diff := cmp.Diff(r, Read(requestOf(r))); diff != "" {
			t.Error(diff)
		}
	})
}
