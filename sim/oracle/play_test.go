package oracle_test

import (
	"fmt"
	"slices"
	"testing"

	"odradek/dev/testkit/suite"
	scripts "odradek/jepsen/oracle"
	"odradek/sim/oracle"
)

// The broker's responses match Kafka's except for the differences listed in differences.txt, and
// every listed difference must occur. The test runs with one shard and with several. With several
// it skips the script "sessions": that script uses one fetch session from two connections, but a
// session exists only on the shard of the connection that opened it.
func TestResponsesMatchKafka(t *testing.T) {
	for _, shards := range suite.Sample([]int{1, 3}, 1) {
		t.Run(fmt.Sprintf("shards=%d", shards), func(t *testing.T) {
			comparison, err := scripts.NewComparison()
			if err != nil {
				t.Fatal(err)
			}
			names := slices.DeleteFunc(scripts.Names(), func(name string) bool {
				return name == "sessions" && shards > 1
			})
			err = oracle.Play(uint64(shards), shards, names,
				func(name, transcript string) error {
					differences, err := comparison.Add(name, transcript)
					for _, d := range differences {
						t.Errorf("Kafka (-) and this broker (+): %s", d)
					}
					return err
				})
			if err != nil {
				t.Fatal(err)
			}
			for _, entry := range comparison.Stale() {
				t.Errorf("listed, but not seen: %s", entry)
			}
		})
	}
}

// This is like TestResponsesMatchKafka for a three-node cluster. The result must not depend on
// which node leads the quorum; with seed 3 the leader is not the first node.
func TestClusterResponsesMatchKafka(t *testing.T) { compare(t, oracle.PlayCluster, 1, 2, 3) }

// This is like TestResponsesMatchKafka with SASL and an authorizer.
func TestSecureResponsesMatchKafka(t *testing.T) { compare(t, oracle.PlaySecure, 1, 2) }

// This is like TestResponsesMatchKafka with tiered storage.
func TestTieredResponsesMatchKafka(t *testing.T) { compare(t, oracle.PlayTiered, 1, 2) }

func compare(t *testing.T, play func(uint64, int, func(name, transcript string) error) error,
	seeds ...uint64) {
	for i, seed := range seeds {
		shards := 1 + i%2
		t.Run(fmt.Sprintf("seed=%d,shards=%d", seed, shards), func(t *testing.T) {
			comparison, err := scripts.NewComparison()
			if err != nil {
				t.Fatal(err)
			}
			err = play(seed, shards, func(name, transcript string) error {
				differences, err := comparison.Add(name, transcript)
				for _, d := range differences {
					t.Errorf("Kafka (-) and this broker (+): %s", d)
				}
				return err
			})
			if err != nil {
				t.Fatal(err)
			}
			for _, entry := range comparison.Stale() {
				t.Errorf("listed, but not seen: %s", entry)
			}
		})
	}
}
