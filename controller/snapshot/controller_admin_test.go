package snapshot_test

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
	"odradek/controller"
	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/dev/testkit/swarm"
)

// The effect of each successful request is checked on the image from the snapshot.

const timeoutMs = 1000

func (w *world) adminActions() []swarm.Action {
	return []swarm.Action{
		{Weight: 4, Do: w.onPartition(w.elect), Optional: true},
		{Weight: 6, Do: w.onPartition(w.reassign), Optional: true},
		{Weight: 3, Do: w.changeTopics, Optional: true},
		{Weight: 3, Do: w.configure, Optional: true},
		{Weight: 2, Do: w.updateFeature, Optional: true},
		{Weight: 3, Do: w.changeACLs, Optional: true},
		{Weight: 2, Do: w.changeTokens, Optional: true},
		{Weight: 1, Do: w.changeUser, Optional: true},
		{Weight: 1, Do: w.changeQuota, Optional: true},
		{Weight: 1, Do: w.unregister, Optional: true},
	}
}

func (w *world) anyTopic() string { return oneOf(w, "t", "a.b", "a_b") }

func (w *world) createTopic(name string, replicas int16) {
	existed := w.live.image.Topic(name) != nil
	q := &kmsg.CreateTopicsRequest{TimeoutMillis: timeoutMs, Topics: []kmsg.CreateTopicsRequestTopic{
		{Topic: name, NumPartitions: 1, ReplicationFactor: replicas}}}
	if succeeded(w.send(q)) {
		img := w.fromSnapshot.image
		w.require(!existed && len(img.Topic(name).Partition(0).Replicas) == int(replicas),
			"a topic is created once, as requested")
		w.require(len(img.Config(image.TopicResource(name)).Entries()) == 0,
			"a topic inherits no settings from a deleted one")
		w.require(img.Topic("a.b") == nil || img.Topic("a_b") == nil, "topic names do not collide")
	}
}

func (w *world) changeTopics() {
	name := w.anyTopic()
	switch w.random.IntN(5) {
	case 0:
		if succeeded(w.send(&kmsg.DeleteTopicsRequest{TimeoutMillis: timeoutMs,
			Topics: []kmsg.DeleteTopicsRequestTopic{{Topic: &name}}})) {
			w.require(w.fromSnapshot.image.Topic(name) == nil, "a deletion is stored")
		}
	case 1:
		if succeeded(w.send(&kmsg.CreatePartitionsRequest{TimeoutMillis: timeoutMs,
			Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: name, Count: 2}}})) {
			w.require(w.fromSnapshot.image.Topic(name).PartitionCount() == 2, "a partition is stored")
		}
	default:
		w.createTopic(name, oneOf[int16](w, 1, 2, 3))
	}
}

func (w *world) elect(id kafka.TopicPartition, _ *image.Partition) {
	q := &kmsg.ElectLeadersRequest{TimeoutMillis: timeoutMs, ElectionType: oneOf[int8](w, 0, 1, 1),
		Topics: []kmsg.ElectLeadersRequestTopic{{Topic: w.live.image.TopicByID(id.Topic).Name,
			Partitions: []int32{int32(id.Partition)}}}}
	committed := w.partitions[id].committed
	if succeeded(w.send(q)) && q.ElectionType == 0 {
		p := w.fromSnapshot.image.Partition(id)
		w.require(p.Leader == p.Replicas[0], "the preferred leader is elected")
		w.require(w.partitions[id].committed == committed, "a preferred election loses nothing")
	}
}

// reassign starts a reassignment, or cancels one if the target is empty.
func (w *world) reassign(id kafka.TopicPartition, _ *image.Partition) {
	entry := kmsg.AlterPartitionAssignmentsRequestTopicPartition{Partition: int32(id.Partition)}
	var target []kafka.BrokerID
	for _, i := range w.random.Perm(brokerCount)[:oneOf(w, 0, 1, 2, 3, 3)] {
		target = append(target, kafka.BrokerID(i+1))
		entry.Replicas = append(entry.Replicas, int32(i+1))
	}
	w.t.Logf("reassign %v to %v", id, target)
	topic := kmsg.AlterPartitionAssignmentsRequestTopic{Topic: w.live.image.TopicByID(id.Topic).Name,
		Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{entry}}
	q := &kmsg.AlterPartitionAssignmentsRequest{TimeoutMillis: timeoutMs,
		AllowReplicationFactorChange: true, Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{topic}}
	if succeeded(w.send(q)) {
		w.partitions[id].target = target
	}
}

func (w *world) configure() {
	resource := image.TopicResource(w.anyTopic())
	name, value := config.MinInsyncReplicas, oneOf(w, "1", "2", "3")
	switch w.random.IntN(5) {
	case 0:
		resource = image.ClusterResource()
	case 1:
		resource = image.GroupResource("g")
		name, value = "consumer.session.timeout.ms", oneOf(w, "50000", "x")
	case 2:
		name, value = config.UncleanLeaderElection, oneOf(w, "true", "false")
	}
	kind := kmsg.ConfigResourceType(resource.Type)
	op := oneOf(w, kmsg.IncrementalAlterConfigOpSet, kmsg.IncrementalAlterConfigOpDelete)
	w.t.Logf("%v %s=%s of %v", op, name, value, resource)
	var q kmsg.Request = &kmsg.IncrementalAlterConfigsRequest{
		Resources: []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: kind,
			ResourceName: resource.Name, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
				{Name: name, Op: op, Value: new(value)}}}}}
	if op == kmsg.IncrementalAlterConfigOpDelete {
		value = ""
	} else if w.fault(2) {
		q = &kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{{ResourceType: kind,
			ResourceName: resource.Name,
			Configs:      []kmsg.AlterConfigsRequestResourceConfig{{Name: name, Value: &value}}}}}
	}
	if succeeded(w.send(q)) {
		got, _ := w.fromSnapshot.image.Config(resource).Get(name)
		w.require(got == value, "a setting is stored")
	}
}

func (w *world) updateFeature() {
	f := oneOf(w, controller.ClusterFeatures()...)
	level := f.Max - oneOf[int16](w, 0, 1)
	w.t.Logf("set %s=%d", f.Name, level)
	if succeeded(w.send(&kmsg.UpdateFeaturesRequest{TimeoutMillis: timeoutMs,
		FeatureUpdates: []kmsg.UpdateFeaturesRequestFeatureUpdate{
			{Feature: f.Name, MaxVersionLevel: level, UpgradeType: 2}}})) {
		got, _ := w.fromSnapshot.image.Feature(f.Name)
		w.require(got == level, "a feature level is stored")
	}
}

func (w *world) changeACLs() {
	c := kmsg.CreateACLsRequestCreation{ResourceType: kmsg.ACLResourceTypeTopic,
		ResourceName: w.anyTopic(), ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
		Principal: oneOf(w, "User:a", "User:b"), Host: oneOf(w, "*", "10.0.0.0/8"),
		Operation: kmsg.ACLOperationRead, PermissionType: kmsg.ACLPermissionTypeDeny}
	var q kmsg.Request = &kmsg.CreateACLsRequest{Creations: []kmsg.CreateACLsRequestCreation{c, c}}
	deletes := w.fault(3)
	if deletes {
		q = &kmsg.DeleteACLsRequest{Filters: []kmsg.DeleteACLsRequestFilter{{Host: &c.Host,
			ResourceType: c.ResourceType, ResourcePatternType: c.ResourcePatternType,
			Operation: c.Operation, PermissionType: c.PermissionType}}}
	}
	if !succeeded(w.send(q)) {
		return
	}
	for _, i := range w.instances() {
		found := slices.ContainsFunc(slices.Collect(i.image.ACLs().OfPrincipal(c.Principal)),
			func(e *acl.Entry) bool { return e.Name == c.ResourceName && e.Host == c.Host })
		w.require(found != deletes, "a change of ACLs is stored")
	}
}

func (w *world) changeTokens() {
	if len(w.tokens) == 0 || w.fault(3) {
		if r := w.send(&kmsg.CreateDelegationTokenRequest{MaxLifetimeMillis: 90_000}); succeeded(r) {
			w.tokens = append(w.tokens, r.(*kmsg.CreateDelegationTokenResponse).HMAC)
		}
		return
	}
	mac := oneOf(w, w.tokens...)
	revoked := w.fault(2) &&
		succeeded(w.send(&kmsg.ExpireDelegationTokenRequest{HMAC: mac, ExpiryPeriodMillis: -1}))
	renewed := succeeded(w.send(&kmsg.RenewDelegationTokenRequest{HMAC: mac, RenewTimeMillis: 5000}))
	w.require(!revoked || !renewed, "a revoked token cannot be renewed")
}

func (w *world) changeUser() {
	name := oneOf(w, "a", "b")
	q := new(kmsg.AlterUserSCRAMCredentialsRequest)
	if w.fault(3) {
		q.Deletions = []kmsg.AlterUserSCRAMCredentialsRequestDeletion{{Name: name, Mechanism: 1}}
	} else {
		q.Upsertions = []kmsg.AlterUserSCRAMCredentialsRequestUpsertion{{Name: name, Mechanism: 1,
			Iterations: 4096, Salt: []byte{byte(w.next)}, SaltedPassword: make([]byte, 32)}}
	}
	if succeeded(w.send(q)) {
		exists := w.fromSnapshot.image.Credential(name, 1) != nil
		w.require(exists == (q.Deletions == nil), "a change of credentials is stored")
	}
}

func (w *world) changeQuota() {
	op := kmsg.AlterClientQuotasRequestEntryOp{Value: 1024, Remove: w.fault(3),
		Key: oneOf(w, "producer_byte_rate", "consumer_byte_rate")}
	if succeeded(w.send(&kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{{
		Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user"}},
		Ops:    []kmsg.AlterClientQuotasRequestEntryOp{op}}}})) {
		exists := slices.ContainsFunc(slices.Collect(w.fromSnapshot.image.Quotas()),
			func(r *record.ClientQuotaRecord) bool { return r.Name == op.Key })
		w.require(exists != op.Remove, "a change of quotas is stored")
	}
}

func (w *world) unregister() {
	id := w.anyBroker()
	w.t.Logf("unregister broker %d", id)
	if succeeded(w.send(&kmsg.UnregisterBrokerRequest{BrokerID: int32(id)})) {
		w.require(w.fromSnapshot.image.Broker(id) == nil, "an unregistration is stored")
	}
}
