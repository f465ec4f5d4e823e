package deploy

import (
	"fmt"
	"net/http"
	"os/exec"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/process"
	"odradek/netio/loopback"
)

func TestConnectorAlerts(t *testing.T) {
	needTools(t)
	sourceAddress, target := loopback.MustFreeAddress(t), loopback.MustFreeAddress(t)
	serve := func(address, dir string) *process.Process {
		command := exec.Command("odradek", "serve")
		command.Env = []string{"ODRADEK_LOG_DIRS=" + dir, "ODRADEK_SHARDS=1",
			"ODRADEK_LISTENERS=PLAINTEXT://" + address}
		node := start(t, command)
		eventually(t, func() error {
			_, err := output(exec.Command("odradek", "topics", "list", "-b", address))
			return err
		})
		return node
	}
	sourceDir := t.TempDir()
	source := serve(sourceAddress, sourceDir)
	serve(target, t.TempDir())
	onSource := func(script string) {
		run(t, "sh", "-ec", "export ODRADEK_BOOTSTRAP="+sourceAddress+"; "+script)
	}
	onSource("odradek topics create orders; odradek topics create users; " +
		"seq 3 | odradek produce orders; seq 2 | odradek produce users")

	mirror, api := loopback.MustFreeAddress(t), loopback.MustFreeAddress(t)
	file := writeFile(t, t.TempDir(), "mirror.properties", "name=mirror\n"+
		"connector.class=MirrorSource\nsource.cluster.alias=a\ntarget.cluster.alias=b\n"+
		"refresh.topics.interval.seconds=1\nsource.cluster.bootstrap.servers="+sourceAddress)
	start(t, exec.Command("odradek", "connect", "run", file, "-b", target, "--metrics-listen", mirror))
	start(t, exec.Command("odradek", "connect", "worker", "-b", target, "--listen", api))
	rules := readFile(t, "helm/monitoring/alerts.yaml")
	p := startPrometheus(t,
		fmt.Sprintf(scrapeConfig, "connect", fmt.Sprintf("%q, %q", mirror, api)), rules)
	p.await("odradek_connect_records_total == 5")
	p.checkRules(rules, "odradek-connect")

	request := suite.Must(http.NewRequest("GET", "http://"+mirror+"/metrics", nil))
	request.Host = "rebound.example"
	response := suite.Must(http.DefaultClient.Do(request))
	response.Body.Close()
	if response.StatusCode != http.StatusMisdirectedRequest {
		t.Errorf("another host name got %s", response.Status)
	}

	source.Kill()
	p.await("odradek_connect_delay_seconds >= 15")
	serve(sourceAddress, sourceDir)
	p.await("odradek_connect_delay_seconds == 0")

	onSource("odradek topics delete users --yes; odradek topics create users")
	p.await(`ALERTS{alertname="OdradekConnectorHalted",alertstate="firing",connector="mirror"}`)
	onSource("seq 4 | odradek produce orders")
	p.await("odradek_connect_records_total == 9")
}
