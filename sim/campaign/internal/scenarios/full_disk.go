package scenarios

import (
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// On a full disk each metadata change must either fail atomically or take effect. Random faults
// rarely fill the disk during such a change, so this scenario fills it and requests every kind.
const (
	fullDiskRequests = 60
	fullPrefix       = "full_"
	// changeBytes bounds the size of a setting's value. It is close to the size limit of the smallest
	// journal that a run can have.
	changeBytes = 6000
)

// topicAdmin is the scenario's client; topics is the expected state.
type topicAdmin struct {
	*harness.Actor
	topics map[string]*fullTopic
}

type fullTopic struct {
	partitions int
	value      string
}

// FillDisk checks metadata changes on a full disk.
func FillDisk(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "full disk")
	f := &topicAdmin{Actor: r.AddScripted("filler"), topics: map[string]*fullTopic{}}
	f.Do("topics are made", func(t *task.Task) {
		for i := range 4 {
			f.create(t, fmt.Sprint(fullPrefix, i))
		}
	})
	disk := r.Cluster.Brokers[0].Disk()
	disk.TakeAll()
	f.Do("changes are asked for on a full disk", func(t *task.Task) {
		for range fullDiskRequests {
			f.change(t, &draw)
		}
	})
	disk.Unsqueeze()
	f.check(r.NewestImage())
	f.Do("the topics are deleted", func(t *task.Task) {
		for i := range 2 * fullDiskRequests {
			for name := fmt.Sprint(fullPrefix, i); f.topics[name] != nil && r.World.Failure() == nil; {
				f.delete(t, name)
			}
		}
		f.Client.Close()
	})
}

// change requests a random change.
func (a *topicAdmin) change(t *task.Task, draw *chance.Stream) {
	name := fmt.Sprint(fullPrefix, draw.Below(4))
	kind := draw.Below(8)
	switch {
	case a.topics[name] == nil:
		a.create(t, name)
	case kind == 0:
		a.delete(t, name)
	case kind == 1:
		a.grow(t, name)
	case kind == 2:
		a.collide(t, name)
	default:
		a.configure(t, name, strings.Repeat(" ", int(draw.Below(changeBytes)))+"604800000", kind < 5)
	}
}

// rejected reports whether a change was rejected. It fails the run unless a full disk explains the
// error.
func (a *topicAdmin) rejected(what, name string, code int16) bool {
	if code := kafka.ErrorCode(code); code != kafka.None && code != kafka.ErrKafkaStorageError {
		a.Fail("%s for %s returned %v, which a full disk does not explain", what, name, code)
	}
	return code != int16(kafka.None)
}

// mustCall sends a request and returns its response, which a healthy broker must send.
func mustCall[R kmsg.Response](f *topicAdmin, t *task.Task, request kmsg.Request) (reply R) {
	_, response := f.Call(t, request)
	reply, ok := response.(R)
	if !ok {
		f.Fail("%s got no response while the disk was full", kmsg.NameForKey(request.Key()))
		return request.ResponseKind().(R)
	}
	return reply
}

func (a *topicAdmin) create(t *task.Task, name string) {
	q := harness.CreateTopic(name, 1, 1)
	for _, one := range mustCall[*kmsg.CreateTopicsResponse](a, t, q).Topics {
		if !a.rejected("CreateTopics", name, one.ErrorCode) {
			a.topics[name] = &fullTopic{partitions: 1}
		}
	}
}

// collide tries to create a topic whose name differs from an existing one only in "." versus "_".
// The broker must reject it, because the two names would collide in metric names.
func (a *topicAdmin) collide(t *task.Task, name string) {
	q := harness.CreateTopic(strings.ReplaceAll(name, "_", "."), 1, 1)
	for _, one := range mustCall[*kmsg.CreateTopicsResponse](a, t, q).Topics {
		if code := kafka.ErrorCode(one.ErrorCode); code != kafka.ErrInvalidTopicException {
			a.Fail("%s exists, but CreateTopics for the colliding %s returned %v", name, one.Topic, code)
		}
	}
}

func (a *topicAdmin) delete(t *task.Task, name string) {
	q := kmsg.NewPtrDeleteTopicsRequest()
	q.SetVersion(5)
	q.TimeoutMillis, q.TopicNames = harness.AdminTimeoutMillis, []string{name}
	for _, one := range mustCall[*kmsg.DeleteTopicsResponse](a, t, q).Topics {
		if !a.rejected("DeleteTopics", name, one.ErrorCode) {
			delete(a.topics, name)
		}
	}
}

func (a *topicAdmin) grow(t *task.Task, name string) {
	q := kmsg.NewPtrCreatePartitionsRequest()
	q.SetVersion(3)
	q.TimeoutMillis = harness.AdminTimeoutMillis
	q.Topics = []kmsg.CreatePartitionsRequestTopic{{Topic: name,
		Count: int32(a.topics[name].partitions) + 1}}
	for _, one := range mustCall[*kmsg.CreatePartitionsResponse](a, t, q).Topics {
		if !a.rejected("CreatePartitions", name, one.ErrorCode) {
			a.topics[name].partitions++
		}
	}
}

// configure sets the topic's only setting, with AlterConfigs if replace is set and otherwise with
// IncrementalAlterConfigs.
func (a *topicAdmin) configure(t *task.Task, name, value string, replace bool) {
	const setting, ofTopic = "retention.ms", kmsg.ConfigResourceTypeTopic
	code := int16(kafka.ErrUnknownServerError)
	if replace {
		q := kmsg.NewPtrAlterConfigsRequest()
		q.Resources = []kmsg.AlterConfigsRequestResource{{ResourceType: ofTopic, ResourceName: name,
			Configs: []kmsg.AlterConfigsRequestResourceConfig{{Name: setting, Value: &value}}}}
		for _, one := range mustCall[*kmsg.AlterConfigsResponse](a, t, q).Resources {
			code = one.ErrorCode
		}
	} else {
		q := harness.AlterConfig(0, ofTopic, name, setting, &value)
		for _, one := range mustCall[*kmsg.IncrementalAlterConfigsResponse](a, t, q).Resources {
			code = one.ErrorCode
		}
	}
	if !a.rejected("a change", name, code) {
		a.topics[name].value = value
	}
}

// check verifies that the metadata contains exactly the changes that the broker acknowledged.
func (a *topicAdmin) check(now *image.Image) {
	for i := range 4 {
		name := fmt.Sprint(fullPrefix, i)
		want, got := a.topics[name], now.Topic(name)
		if a.Run.World.Failure() != nil || want == nil && got == nil {
			continue
		}
		value, _ := now.Config(image.TopicResource(name)).Get("retention.ms")
		if want == nil || got == nil || want.partitions != got.PartitionCount() || want.value != value {
			a.Fail("after a full disk, topic %s does not match the responses: %+v", name, want)
		}
	}
}
