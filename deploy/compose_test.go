package deploy

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
)

func TestComposeClusterSurvivesACrashAndAlerts(t *testing.T) {
	needTools(t)
	c, registry, console := composeCluster(t)
	registry.start()
	console.start()
	console.awaitProbe(console.ready, "200")
	first, last := c.nodes[0], c.nodes[2]
	first.start()
	c.nodes[1].start()
	registry.awaitProbe(registry.ready, "503") // a new cluster needs all its voters
	last.start()
	p := startPrometheus(t, first.localize(readFile(t, "compose/prometheus.yaml")),
		readFile(t, "helm/monitoring/alerts.yaml"))
	c.awaitReady()
	first.shell("odradek topics create orders -p 3 --if-not-exists -b 127.0.0.1:19092 " +
		"-c remote.storage.enable=true")
	first.shell("echo before | odradek produce orders -b odradek-2:9092")
	p.await("odradek_registry_ready == 1")
	registry.awaitProbe(registry.ready, "200")
	const outage = `ALERTS{alertstate="firing",
		alertname=~"Odradek(NodeDown|BrokerFenced|UnderReplicated)"}`
	p.await("sum(odradek_ready) == 3 and on () absent(" + outage + ")")

	last.process.Kill()
	p.await("count(count by (alertname) (" + outage + ")) == 3")
	first.shell("echo during | odradek produce orders -b 127.0.0.1:29092")
	console.awaitPage(http.DefaultClient, "http://127.0.0.1:8080/topics", "orders")
	registry.register(http.DefaultClient, "http://127.0.0.1:8081", "registry:8081", "a-value", "200")
	console.awaitPage(http.DefaultClient, "http://127.0.0.1:8080/schemas/a-value", "OrderNumber")

	last.start()
	c.awaitReady()
	p.await("absent(" + outage + ")")
	expectText(t, first.shell("odradek consume orders --until-end -b 127.0.0.1:39092"),
		"before", "during")
	last.shell("test -s /var/lib/kafka/data-remote/cluster")
}

func composeCluster(t *testing.T) (c *cluster, registry, console *container) {
	var project struct {
		Services map[string]struct {
			Command     []string
			Environment map[string]string
			Healthcheck struct{ Test []string }
			Volumes     []struct{ Type, Source, Target string }
			Ports       []struct {
				HostIP    string `json:"host_ip"`
				Published string
				Target    int
			}
		}
	}
	suite.NoError(t, json.Unmarshal([]byte(run(t, "docker-compose", "-f", "compose/compose.yaml",
		"--profile", "monitoring", "config", "--format", "json")), &project))
	for _, service := range project.Services {
		for _, v := range service.Volumes {
			if _, err := os.Stat(v.Source); v.Type == "bind" {
				suite.NoError(t, err)
			}
		}
	}
	c, named := newCluster(t), map[string]string{}
	for _, host := range []string{"odradek-1", "odradek-2", "odradek-3"} {
		service, n := project.Services[host], c.add(host, "9092", "9093", "9094", "9308")
		n.command = []string{"odradek", "serve", "--container"} // what the image runs
		probe := service.Healthcheck.Test
		n.ready = strings.Replace(probe[len(probe)-1], "127.0.0.1", host, 1)
		for name, value := range service.Environment {
			n.env = append(n.env, name+"="+value)
		}
		for _, v := range service.Volumes {
			c.volumes[host+"/"+v.Source] = named[v.Source] // containers share a volume of one name
			named[v.Source] = n.mount(v.Source, v.Target)
		}
		for _, p := range service.Ports {
			c.addresses[p.HostIP+":"+p.Published] = n.localize(fmt.Sprint(":", p.Target))
		}
	}
	server := func(name string) *container {
		service := project.Services[name]
		n := &container{cluster: c, host: "0.0.0.0", command: service.Command,
			ready: service.Healthcheck.Test[len(service.Healthcheck.Test)-1]}
		port := service.Ports[0]
		n.expose(fmt.Sprint(port.Target))
		local := n.localize(fmt.Sprint(":", port.Target))
		c.addresses[port.HostIP+":"+port.Published] = local
		c.addresses[fmt.Sprint(name, ":", port.Target)] = local
		return n
	}
	return c, server("registry"), server("console")
}
