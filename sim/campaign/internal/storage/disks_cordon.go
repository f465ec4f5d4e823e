package storage

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
)

// cordon checks that a cordoned disk gets no new replica, even after a restart, and that a broker
// with only cordoned disks gets none until it is uncordoned.
func (s *scenario) cordon() {
	n := s.node
	s.setCordons("/no-such-disk", kafka.ErrInvalidRequest)
	s.setCordons(s.target.Path, kafka.None)
	if s.draw.OneIn(2) {
		s.restartWith(func() {})
		s.settle()
	}
	s.awaitCordons(s.target)
	s.expect("a move to a cordoned disk", kafka.ErrInvalidReplicaAssignment,
		func(t *task.Task) kafka.ErrorCode {
			code, _ := requestMove(t, s.owner.Actor, n, s.probe, s.target)
			return code
		})
	owner := clients.AddTopicOwner(s.run, "cordon-prober", "cordon-probe")
	defer owner.Close()
	owner.Partitions = 2 * logDirsMax
	owner.Do("the topic is created", func(t *task.Task) { owner.Create(t, false, 1, n) })
	s.awaitPlacement()
	s.await("a cordoned disk gets no new replica", func() harness.Blocker {
		for _, r := range replicasOf(n) {
			if r.topic == owner.Topic.Name && r.isOn(s.target) {
				return harness.Blockerf(ruleCordon, "%s has %s in %s", n.Name(), r.name(), s.target.Path)
			}
		}
		return harness.Blocker{}
	})
	s.setCordons("*", kafka.None)
	s.awaitCordons(n.LogDirs...)
	s.expect("a new topic on a cordoned broker", kafka.ErrInvalidReplicaAssignment, s.tryCreation)
	s.setCordons("", kafka.None)
	s.awaitCordons()
	s.expect("a new topic on an uncordoned broker", kafka.None, s.tryCreation)
}

// expect repeats a request until it has the wanted result.
func (s *scenario) expect(what string, want kafka.ErrorCode,
	send func(*task.Task) kafka.ErrorCode) {
	s.await(fmt.Sprintf("%s results in %v", what, want), func() harness.Blocker {
		got := kafka.ErrNetworkException
		if s.owner.Do(what, func(t *task.Task) { got = send(t) }); got != want {
			return harness.Blockerf(ruleCordon, "%s responds with %v", s.node.Name(), got)
		}
		return harness.Blocker{}
	})
}

func (s *scenario) setCordons(value string, want kafka.ErrorCode) {
	s.expect(config.CordonedLogDirs+"="+value, want, func(t *task.Task) kafka.ErrorCode {
		request := harness.AlterConfig(1, kmsg.ConfigResourceTypeBroker, fmt.Sprint(s.node.ID),
			config.CordonedLogDirs, &value)
		reply, ok := callNode(t, s.owner.Actor, s.node, request).(*kmsg.IncrementalAlterConfigsResponse)
		if !ok {
			return kafka.ErrNetworkException
		}
		return kafka.ErrorCode(reply.Resources[0].ErrorCode)
	})
}

// tryCreation validates the creation of a topic on the node.
func (s *scenario) tryCreation(t *task.Task) kafka.ErrorCode {
	reply := s.owner.CallController(t, &kmsg.CreateTopicsRequest{Version: 7, ValidateOnly: true,
		TimeoutMillis: harness.AdminTimeoutMillis,
		Topics: []kmsg.CreateTopicsRequestTopic{{Topic: "cordon-trial", NumPartitions: -1,
			ReplicationFactor: -1, ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{
				{Replicas: []int32{int32(s.node.ID)}}}}}})
	return kafka.ErrorCode(reply.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode)
}

// awaitCordons waits until DescribeLogDirs reports exactly these directories as cordoned.
func (s *scenario) awaitCordons(dirs ...sim.LogDir) {
	s.await("DescribeLogDirs reports the cordoned disks", func() harness.Blocker {
		var response kmsg.Response
		s.owner.Do("the directories are described", func(t *task.Task) {
			response = callNode(t, s.owner.Actor, s.node, &kmsg.DescribeLogDirsRequest{Version: 5})
		})
		reply, ok := response.(*kmsg.DescribeLogDirsResponse)
		wrong := func(d kmsg.DescribeLogDirsResponseDir) bool {
			return d.IsCordoned != (len(without(dirs, d.Dir)) < len(dirs))
		}
		if !ok || len(reply.Dirs) != len(s.node.LogDirs) || slices.ContainsFunc(reply.Dirs, wrong) {
			return harness.Blockerf(ruleCordon, "%s does not report [%s]", s.node.Name(), pathsOf(dirs))
		}
		return harness.Blocker{}
	})
}
