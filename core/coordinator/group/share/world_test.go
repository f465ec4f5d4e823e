package share_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/group/consumer"
	"odradek/core/coordinator/group/share"
	"odradek/core/coordinator/shadowlog"
	"odradek/core/kafka"
)

// world runs a group coordinator with one group, "g", in place of the broker.
type world struct {
	t rapid.TB
	*group.Coordinator
	settings share.Settings
	topics   topics
	moment   coordinator.Moment
	log      shadowlog.Log
	// epochs has the last epoch that each member received.
	epochs map[string]int32
	// state has the start offsets at the share coordinator.
	state map[kafka.TopicPartition]kafka.Offset
	// failWrites makes the log reject all records.
	failWrites bool
	out        strings.Builder
}

func newWorld(t rapid.TB) *world {
	w := &world{t: t, settings: share.DefaultSettings(), epochs: map[string]int32{},
		moment: coordinator.Moment{Wall: 1}, state: map[kafka.TopicPartition]kafka.Offset{}}
	w.Coordinator = w.load(w.log)
	return w
}

func (w *world) load(log shadowlog.Log) *group.Coordinator {
	c := group.New(group.Options{Settings: group.DefaultSettings,
		Topics:        func() group.Topics { return &w.topics },
		ShareSettings: func(string) share.Settings { return w.settings }})
	log.Replay(c)
	c.Loaded(w.moment)
	return c
}

func (w *world) write(d coordinator.Decision) {
	if w.failWrites {
		d.Records = nil
	}
	w.log.Write(d)
	var types []string
	for _, r := range d.Records {
		w.Apply(r)
		kind := fmt.Sprint(r.AppendKey(nil)[1])
		if r.AppendValue(nil) == nil {
			kind = "-" + kind
		}
		types = append(types, kind)
	}
	if len(types) > 0 {
		w.print("records", types)
	}
	w.Verify()
	w.log.Verify(w.Coordinator, w.moment)
}

func (w *world) print(values ...any) { fmt.Fprintln(&w.out, values...) }

func (w *world) send(q kmsg.Request) kmsg.Response {
	d, _ := w.Handle(w.moment, []coordinator.Request{{Body: q}})
	w.write(d)
	return d.Responses[0].Response
}

func (w *world) update(operation func(*share.Group, *share.Call) *share.Rejection) bool {
	d, rejected := w.UpdateShareGroup(w.moment, "g", operation)
	if w.write(d); rejected != nil {
		w.print(rejected.Code, *rejected.Message)
	}
	return rejected == nil && !w.failWrites
}

func (w *world) advance(ms int) {
	w.moment.Now = w.moment.Now.Plus(time.Duration(ms) * time.Millisecond)
	w.moment.Wall += kafka.Timestamp(ms)
	for w.NextDeadline() <= w.moment.Now {
		w.write(w.Expire(w.moment))
	}
}

// topics is a metadata image. A topic's ID is its index plus one, and a deleted topic has no name.
type topics struct {
	consumer.Topics // nil; stands in for the methods that share groups never call
	names           []string
	counts          []int32
	version         int64
}

// set creates or grows a topic, or deletes it if partitions is 0.
func (t *topics) set(name string, partitions int32) {
	t.version++
	switch i := slices.Index(t.names, name); {
	case i >= 0 && partitions == 0:
		t.names[i], t.counts[i] = "", 0
	case i >= 0:
		t.counts[i] = max(t.counts[i], partitions)
	case partitions > 0:
		t.names, t.counts = append(t.names, name), append(t.counts, partitions)
	}
}

func (t *topics) IsDeleting(string) bool { return false }

func (t *topics) TopicID(name string) (kafka.TopicID, bool) {
	i := slices.Index(t.names, name)
	return kafka.TopicID{byte(i + 1)}, i >= 0
}

func (t *topics) TopicName(id kafka.TopicID) (string, bool) { return t.name(id), t.name(id) != "" }

func (t *topics) name(id kafka.TopicID) string { return t.names[id[0]-1] }

func (t *topics) PartitionCount(id kafka.TopicID) int32 { return t.counts[id[0]-1] }

func (t *topics) Racks(kafka.TopicID, kafka.Partition) []string { return nil }

func (t *topics) Version() int64 { return t.version }
