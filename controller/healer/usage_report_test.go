package healer

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/protocol/wiretag"
)

func sampleUsage() *UsageReport {
	return &UsageReport{Dirs: []DirUsage{{Path: "/data", TotalBytes: 100, UsedBytes: 40}},
		Replicas: []ReplicaUsage{
			{Partition: kafka.TopicPartition{Partition: 7}, Bytes: 30, FutureBytes: 5},
			{Partition: kafka.TopicPartition{Partition: 2}, Bytes: 10}},
		Manual: []kafka.TopicPartition{{Partition: 7}}}
}

func requestOf(r *UsageReport) *kmsg.AssignReplicasToDirsRequest {
	q := kmsg.NewPtrAssignReplicasToDirsRequest()
	r.Write(q)
	return q
}

func TestReportedReplicasAreFoundInAnyOrder(t *testing.T) {
	read := ReadUsage(requestOf(sampleUsage()))
	for _, want := range sampleUsage().Replicas {
		if got := read.Replica(want.Partition); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func TestInvalidReportsAreRejected(t *testing.T) {
	for name, change := range map[string]func(*UsageReport){
		"unknown directory": func(r *UsageReport) { r.Replicas[0].Dir = 1 },
		"negative size":     func(r *UsageReport) { r.Replicas[0].Bytes = -1 },
		"huge disk":         func(r *UsageReport) { r.Dirs[0].TotalBytes = UsageBytesMax + 1 },
	} {
		r := sampleUsage()
		change(r)
		if ReadUsage(requestOf(r)) != nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

func FuzzReadUsage(f *testing.F) {
	valid, _ := wiretag.Read(&requestOf(sampleUsage()).UnknownTags, wiretag.Usage)
	f.Add(valid)
	f.Add(valid[:len(valid)/2])
	f.Fuzz(func(t *testing.T, encoded []byte) {
		q := kmsg.NewPtrAssignReplicasToDirsRequest()
		q.UnknownTags.Set(wiretag.Usage, encoded)
		r := ReadUsage(q)
		if r == nil {
			return
		}
		if diff := cmp.Diff(r, ReadUsage(requestOf(r))); diff != "" {
			t.Error(diff)
		}
	})
}
