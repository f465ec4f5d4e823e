package live

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/dev/testkit/suite"
)

// upgradeRecords is the number of records in the topic of the test.
const upgradeRecords = 1000

// The release runs on a metadata log with every kind of ledger entry, and preserves the ledger.
func TestHealingLedgerSurvivesDowngrade(t *testing.T) {
	released, current := releasedBinary(t), buildBroker(t)
	c := startWithRecords(t, current, 4)
	c.hastenHealer()
	c.lose(c.node(4))
	replicas := c.awaitReplicated().Topics["orders"].Partitions[0].Replicas
	slices.Reverse(replicas)
	var pin kadm.AlterPartitionAssignmentsReq
	pin.Assign("orders", 0, replicas)
	pinned, err := kadm.NewClient(c.admin).AlterPartitionAssignments(t.Context(), pin)
	suite.NoError(t, err, pinned.Error())

	c.switchTo(released, c.processes...)
	c.checkRecords()
	c.configure("log.retention.ms", new("86400000"))

	c.switchTo(current, c.processes...)
	c.awaitStatus("the default mode and the pin apply", 1, func(s *healing.Status) bool {
		return s.Mode == healingconfig.Repair && s.PinnedCount == 1
	})
}

func releasedBinary(t *testing.T) string {
	binary := os.Getenv("RELEASED_BIN")
	if binary == "" {
		t.Skip("it needs RELEASED_BIN: see make healing")
	}
	return binary
}

// startWithRecords starts nodes, of which the first three vote, and fills the topic orders.
func startWithRecords(t *testing.T, binary string, nodes int) *healingCluster {
	c := newHealingCluster(t, suite.Must(newCluster(3, binary, t.ArtifactDir(), busyHostSettings())))
	suite.NoError(t, c.start(t.Context()))
	for id := 4; id <= nodes; id++ {
		c.join(id, binary, busyHostSettings())
	}
	c.awaitReplicated()
	_, err := createTopic(t.Context(), kadm.NewClient(c.admin), 10, "orders")
	suite.NoError(t, err)
	var lines strings.Builder
	for key := range upgradeRecords {
		fmt.Fprintf(&lines, "%d:order\n", key)
	}
	c.command(lines.String(), "produce", "orders", "-k", ":")
	return c
}

func (c *healingCluster) checkRecords() {
	c.t.Helper()
	read := c.command("", "consume", "orders", "--until-end")
	if got := strings.Count(read, "order\n"); got != upgradeRecords {
		c.t.Errorf("read %d of %d records", got, upgradeRecords)
	}
}

// command runs the first node's binary as a client, and returns its output.
func (c *healingCluster) command(input string, arguments ...string) string {
	c.t.Helper()
	p := c.processes[0]
	command := exec.CommandContext(c.t.Context(), p.Binary, append(arguments, "-b", p.Self.Clients)...)
	command.Stdin = strings.NewReader(input)
	output, err := command.CombinedOutput()
	if err != nil {
		c.t.Fatalf("%v: %v: %s", command, err, output)
	}
	return string(output)
}

// switchTo is a rolling restart with another binary.
func (c *healingCluster) switchTo(binary string, nodes ...*Process) {
	c.t.Helper()
	for _, p := range nodes {
		suite.NoError(c.t, p.Stop(c.t.Context()))
		p.Binary = binary
		suite.NoError(c.t, c.start(c.t.Context()))
		suite.NoError(c.t, c.awaitFullISR(c.t.Context(), c.admin))
	}
}

// hastenHealer applies healerSettings and the shortest delay.
func (c *healingCluster) hastenHealer() {
	c.t.Helper()
	for pair := range slices.Chunk(healerSettings(), 2) {
		c.configure(strings.TrimPrefix(pair[0], "--"), &pair[1])
	}
	c.configure(healingconfig.Delay, new("1000"))
}

// configure sets a cluster-wide setting, or deletes it if value is nil.
func (c *healingCluster) configure(name string, value *string) {
	c.t.Helper()
	change := kadm.AlterConfig{Name: name, Value: value}
	if value == nil {
		change.Op = kadm.DeleteConfig
	}
	c.eventually(name+" is changed", func(ctx context.Context) error {
		results, err := kadm.NewClient(c.admin).AlterBrokerConfigs(ctx, []kadm.AlterConfig{change})
		if err == nil && results[0].Err != nil {
			return fmt.Errorf("%w: %s", results[0].Err, results[0].ErrMessage)
		}
		return err
	})
}
