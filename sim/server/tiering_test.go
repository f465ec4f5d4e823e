package server_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/sim"
	"odradek/sim/server"
	"odradek/sim/simobjects"
)

func TestANodeWithoutAStoreCannotServeTieredTopics(t *testing.T) {
	for name, test := range map[string]struct {
		nodes  kafka.BrokerID
		voters []kafka.BrokerID
	}{
		"standalone": {1, nil},
		"broker":     {2, nodeIDs(1)},
		"controller": {3, nodeIDs(1, 2, 3)},
	} {
		t.Run(name, func(t *testing.T) {
			s := newRig(t, sim.Config{Seed: 1})
			s.allowHaltWith(config.RemoteStorageURL)
			bucket, lacking := simobjects.New(), kafka.NoBroker
			for id := kafka.BrokerID(1); id <= test.nodes; id++ {
				n := s.addNode(server.Config{ID: id, Cluster: test.voters,
					Joins: name == "broker", OnlyController: id == 3,
					Settings: config.Sources{File: config.RemoteStorageURL + "=s3://bucket"},
					Boots: func(w *env.World) {
						if id == lacking {
							w.Objects = nil
						}
					}})
				n.Bucket = bucket
			}
			s.world.RunFor(5 * time.Second)
			r := s.call(s.nodes[0], &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 30_000,
				Topics: []kmsg.CreateTopicsRequestTopic{{Topic: "t", NumPartitions: 1, ReplicationFactor: 1,
					Configs: []kmsg.CreateTopicsRequestTopicConfig{
						{Name: config.RemoteStorageEnable, Value: new("true")}}}}})
			if message := r.(*kmsg.CreateTopicsResponse).Topics[0].ErrorMessage; message != nil {
				t.Fatal(*message)
			}
			last := s.all[test.nodes-1]
			s.kill(last, 5*time.Second)
			lacking = last.ID
			last.Start()
			s.world.RunFor(10 * time.Second)
			if last.Up() || !strings.Contains(fmt.Sprint(last.LastWord()), config.RemoteStorageURL) {
				t.Fatalf("up: %v, halted by %v", last.Up(), last.LastWord())
			}
			lacking = kafka.NoBroker
			last.Start()
			if s.world.RunFor(10 * time.Second); !last.Serves() {
				t.Errorf("with a store, the node is halted by %v", last.LastWord())
			}
		})
	}
}
