package console

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

func TestOnlyARunThatReportsIsRunning(t *testing.T) {
	suite.LongOnly(t)
	cluster := nodetest.Start(t, nodetest.Topic("g-configs", 1), nodetest.Topic("g-status", 1),
		nodetest.Topic("g-offsets-a", 1))
	client := suite.Must(kgo.NewClient(kgo.SeedBrokers(cluster.Addrs()...)))
	defer client.Close()
	write := func(topic, key, value string, age time.Duration) {
		suite.NoError(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Key: []byte(key),
			Value: []byte(value), Timestamp: time.Now().Add(-age)}).FirstErr())
	}
	register := func(name, fields string) {
		write("g-configs", "v1/connector/"+name,
			fmt.Sprintf(`{"name":%q,"tasks":1,"config":{"run":%[1]q}%s}`, name, fields), 0)
	}
	report := func(name, run string, age time.Duration) {
		write("g-status", fmt.Sprintf(`v1/status/{"connector":%q,"task":0,"epoch":1}`, name),
			fmt.Sprintf(`{"member":%q,"task":{"state":"RUNNING"}}`, run), age)
	}
	register("killed", "")
	register("replaced", "")
	register("skewed", "")
	register("halted", `,"halts":[{"task":0,"cause":"gap"}]`)
	register("moved", `,"tasks":0,"config":{"successor":"{}"}`)
	report("killed", "killed", time.Hour)
	report("replaced", "earlier", 0)
	report("skewed", "skewed", 40*time.Second)
	read := make(chan admin.ConnectorRuns)
	go func() { read <- suite.Must(admin.ReadConnectorRuns(t.Context(), client)) }()
	got := map[string]string{}
	for len(got) == 0 {
		select {
		case <-time.After(50 * time.Millisecond):
			report("skewed", "skewed", 40*time.Second)
		case runs := <-read:
			got["count"] = fmt.Sprint(len(runs.Connectors))
			for name, c := range runs.Connectors {
				got[name] = c.Status.Connector.State
				for _, task := range c.Status.Tasks {
					got[name] += "/" + task.State.State
				}
			}
		}
	}
	const want = "map[count:4 halted:STOPPED/FAILED killed:UNASSIGNED/UNASSIGNED replaced:STOPPED " +
		"skewed:RUNNING/RUNNING]"
	if fmt.Sprint(got) != want {
		t.Errorf("got %v", got)
	}
}

// Runs must not conceal that the workers are down, whatever their group is called.
func TestWorkersOfAnyGroupAreNoticed(t *testing.T) {
	cluster := nodetest.Start(t, nodetest.Topic("device-configs", 1))
	client := suite.Must(kgo.NewClient(kgo.SeedBrokers(cluster.Addrs()...)))
	defer client.Close()
	hasWorkers := func() bool {
		return suite.Must(admin.ReadConnectorRuns(t.Context(), client)).HasWorkers
	}
	if hasWorkers() {
		t.Error("a user's topic counts as that of workers")
	}
	cluster.CreateTopic("shop-configs", 1, "state.kind=connector-configs")
	suite.Await(t, time.Minute, "the workers to be noticed", hasWorkers)
}
