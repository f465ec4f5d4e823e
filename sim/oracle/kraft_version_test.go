package oracle

import (
	"strings"
	"testing"

	scripts "odradek/jepsen/oracle"
)

// Upgrading a static quorum to kraft.version 1 moves the voter set into the log, after which a
// voter can be removed.
func TestVotersMoveIntoTheLog(t *testing.T) {
	script, err := scripts.Parse("upgrade", `
define log = [{Topic: "__cluster_metadata", Partitions: [{Partition: 0}]}]
send UpdateFeatures v1 {
	TimeoutMillis: 5000,
	FeatureUpdates: [{Feature: "kraft.version", MaxVersionLevel: 1, UpgradeType: 1}]
}
send DescribeQuorum v2 {Topics: $log}
let voter = Topics[0].Partitions[0].CurrentVoters[1].ReplicaID
let directory = Topics[0].Partitions[0].CurrentVoters[1].ReplicaDirectoryID
until ErrorCode == NONE send RemoveRaftVoter v0 {VoterID: $voter, VoterDirectoryID: $directory}
send RemoveRaftVoter v0 {VoterID: $voter, VoterDirectoryID: $directory}
`)
	if err != nil {
		t.Fatal(err)
	}
	var transcript string
	err = withCluster(1, 2, func(on scripts.Transport) (err error) {
		transcript, err = scripts.Run(script, on)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	var codes []string
	for _, line := range strings.Split(transcript, "\n") {
		if code, is := strings.CutPrefix(line, "  ErrorCode "); is {
			codes = append(codes, strings.TrimSuffix(strings.Fields(code)[0], ","))
		}
	}
	if got := strings.Join(codes, " "); got != "NONE NONE NONE VOTER_NOT_FOUND" {
		t.Errorf("%s\n%s", got, transcript)
	}
}
