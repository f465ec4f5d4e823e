package replication

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/dev/testkit/enumerate"
	"odradek/dev/testkit/suite"
)

const (
	modelTopic = "orders"
	modelLag   = time.Minute
)

var modelPartition = kafka.TopicPartition{Topic: kafka.TopicID{1}}

var controllerSettings = sync.OnceValue(func() *config.Static {
	static, _, err := config.Load(config.Sources{Flags: []config.Entry{
		{Name: config.QuorumVoters, Value: "1@a:1,2@b:1,3@c:1"},
		{Name: config.Listeners, Value: "PLAINTEXT://a:2,CONTROLLER://a:1"},
		{Name: config.ListenerProtocolMap, Value: "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT"},
		{Name: config.ControllerListenerNames, Value: "CONTROLLER"}}})
	return suite.Must(static, err)
})

func brokerFeatures() []record.Feature {
	return append(controller.ClusterFeatures(),
		record.Feature{Name: controller.DurableFeature, Max: 1})
}

func directoryID(id kafka.BrokerID, wipes byte) record.UUID { return record.UUID{byte(id), wipes} }

// firstImage has three active brokers, and a partition that broker 1 leads.
func firstImage(minISR string) *image.Image {
	ids := []kafka.BrokerID{1, 2, 3}
	p := &record.PartitionRecord{TopicID: modelPartition.Topic, Replicas: ids, ISR: ids, Leader: 1}
	var records []record.Record
	for _, f := range controller.ClusterFeatures() {
		if f.Name == controller.MetadataVersionFeature || f.Name == controller.EligibleFeature {
			records = append(records, &record.FeatureLevelRecord{Name: f.Name, Level: f.Max})
		}
	}
	for _, id := range ids {
		p.Directories = append(p.Directories, directoryID(id, 0))
		records = append(records, &record.RegisterBrokerRecord{BrokerID: id, BrokerEpoch: 1,
			LogDirs: []record.UUID{directoryID(id, 0)}, Features: brokerFeatures()})
	}
	records = append(records, &record.TopicRecord{Name: modelTopic, TopicID: p.TopicID}, p,
		&record.ConfigRecord{ResourceType: record.TopicResource, ResourceName: modelTopic,
			Name: config.MinInsyncReplicas, Value: &minISR})
	return imageAfter(image.Empty(), records)
}

func imageAfter(img *image.Image, records []record.Record) *image.Image {
	delta := img.Begin()
	for _, r := range records {
		if err := delta.Apply(r); err != nil {
			panic(err)
		}
	}
	last := img.Provenance().LastOffset + kafka.Offset(len(records))
	next, _, err := delta.Finish(image.Provenance{LastOffset: last})
	return suite.Must(next, err)
}

func (w *model) latest() *image.Image        { return w.images[len(w.images)-1] }
func (w *model) partition() *image.Partition { return w.latest().Partition(modelPartition) }

func (w *model) describePartition() string {
	p := w.partition()
	return fmt.Sprintf("leader %d in epoch %d, replicas %v, ISR %v, ELR %v, partition epoch %d",
		p.Leader, p.LeaderEpoch, p.Replicas, p.ISR, p.ELR, p.PartitionEpoch)
}

func (w *model) view() controller.View {
	return controller.View{NodeID: 1, Static: controllerSettings(), Image: w.latest(),
		Next: w.latest().Provenance().LastOffset + 1}
}

// decide commits the records of a decision.
func (w *model) decide(records []record.Record) {
	if len(records) == 0 {
		return
	}
	w.images = append(w.images, imageAfter(w.latest(), records))
	w.history = hasher.Sum(w.history, records)
	if w.c.Tracing() {
		w.c.Log(w.describePartition())
	}
}

func (w *model) unfence(id kafka.BrokerID) {
	v := w.view()
	records, _ := v.Heartbeat(controller.NewSessions(w.now, time.Hour, v.Image), w.now,
		&kmsg.BrokerHeartbeatRequest{BrokerID: int32(id), BrokerEpoch: int64(v.Image.Broker(id).Epoch),
			CurrentMetadataOffset: int64(v.Next)})
	w.decide(records)
}

func (w *model) register(b *modelBroker) {
	v := w.view()
	q := &kmsg.BrokerRegistrationRequest{Version: 4, BrokerID: int32(b.id),
		IncarnationID:       [16]byte{1, byte(len(w.images))},
		PreviousBrokerEpoch: int64(v.Image.Broker(b.id).Epoch),
		LogDirs:             [][16]byte{directoryID(b.id, b.wipes)}}
	for _, f := range brokerFeatures() {
		q.Features = append(q.Features, kmsg.BrokerRegistrationRequestFeature{Name: f.Name,
			MinSupportedVersion: f.Min, MaxSupportedVersion: f.Max})
	}
	records, response := v.RegisterRequest(q, false)
	if response.ErrorCode != 0 {
		w.fail("register broker %d: %v", b.id, kafka.ErrorCode(response.ErrorCode))
	}
	w.decide(records)
}

// assignWithout reassigns the partition to all brokers except one, which may be NoBroker.
func (w *model) assignWithout(id kafka.BrokerID) {
	ids := slices.DeleteFunc([]int32{1, 2, 3}, func(other int32) bool { return other == int32(id) })
	q := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	q.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: modelTopic,
		Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: ids}}}}
	records, response := controller.AlterPartitionReassignments(w.view(), nil, q)
	if code := response.Topics[0].Partitions[0].ErrorCode; code != 0 {
		w.fail("reassign to %v: %v", ids, kafka.ErrorCode(code))
	}
	w.decide(records)
}

// controllerLink is the Controller of a model broker.
type controllerLink struct {
	Controller
	broker *modelBroker
}

// alterCall is the body of an AlterPartition message.
type alterCall struct {
	request  *kmsg.AlterPartitionRequest
	response task.Future[kmsg.Response]
}

func (c *alterCall) String() string {
	p := &c.request.Topics[0].Partitions[0]
	text := fmt.Sprintf("at partition epoch %d, ISR", p.PartitionEpoch)
	for _, member := range p.NewEpochISR {
		text += fmt.Sprintf(" %d@%d", member.BrokerID, member.BrokerEpoch)
	}
	return text
}

func (l controllerLink) AlterPartition(t *task.Task, q *kmsg.AlterPartitionRequest,
	_ time.Duration) kmsg.Response {
	w := l.broker.model
	call := &alterCall{request: q}
	m := &message{kind: "AlterPartition", requester: l.broker.id, body: call}
	m.fail = func() { call.response.Resolve(nil, nil) }
	m.deliver = func() {
		records, response := controller.AlterPartition(w.view(), nil, q)
		w.decide(records)
		w.respondToAlter(m, call, response)
	}
	w.inFlight = append(w.inFlight, m)
	response, _ := call.response.Await(t, kafka.Never, "the controller") // timeouts are faults
	return response
}

func (w *model) respondToAlter(m *message, call *alterCall, r *kmsg.AlterPartitionResponse) {
	code := r.ErrorCode
	if code == 0 {
		code = r.Topics[0].Partitions[0].ErrorCode
	}
	w.remove(m)
	w.respond(m, kafka.ErrorCode(code), func() { call.response.Resolve(r, nil) })
}

// addControllerFaults adds the other controllers that a request can reach: a deposed one, which has
// older metadata and cannot commit, and Apache Kafka, which requires the leader in the ISR.
func (w *model) addControllerFaults(faults *enumerate.Actions, m *message, call *alterCall) {
	for behind := 1; behind < min(len(w.images), 4); behind++ {
		faults.Add("deliver AlterPartition to a controller that lacks decisions:", behind, func() {
			v := w.view()
			v.Image = w.images[len(w.images)-1-behind]
			records, response := controller.AlterPartition(v, nil, call.request)
			if len(records) > 0 {
				response.ErrorCode = int16(kafka.ErrNotController)
			}
			w.respondToAlter(m, call, response)
		})
	}
	for _, member := range call.request.Topics[0].Partitions[0].NewEpochISR {
		if member.BrokerID == call.request.BrokerID {
			return
		}
	}
	faults.Add("deliver to Apache Kafka", m, func() {
		_, response := controller.AlterPartition(w.view(), nil, call.request)
		for _, topic := range response.Topics {
			topic.Partitions[0].ErrorCode = int16(kafka.ErrInvalidRequest)
		}
		w.respondToAlter(m, call, response)
	})
}
