package deploy

import (
	"fmt"
	"os/exec"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v3"

	"odradek/dev/testkit/suite"
)

// features turns on the parts of the chart that testdata/secure.yaml does not.
const features = "external.enabled=true,rack.enabled=true,console.enabled=true," +
	"podLabels.team=data," + registryValues

func TestChartLintsAndRejectsInvalidValues(t *testing.T) {
	needTools(t)
	run(t, "helm", "lint", "--strict", "./helm")
	run(t, "helm", "lint", "--strict", "./helm", "-f", "testdata/secure.yaml", "--set", features)
	run(t, "helm", "template", "./helm", "--set", "tieredStorage.url=file:///shared/a,"+
		"extraVolumeMounts[0].name=shared,extraVolumeMounts[0].mountPath=/shared")
	const open = "external.enabled=true,external.allowUnauthenticated=true,external."
	const console = "console.enabled=true,tls.secretName=a,"
	const registry = "registry.enabled=true,tls.secretName=a,"
	const withUser = registry + "sasl.enabled=true,registry.saslSecretName=b,"
	for value, want := range map[string]string{
		"voters=2":                "schema",
		"replicaCount=3":          "schema",
		"config.num.partitions=3": "schema",
		"replicas=2":              "at least voters",
		"sasl.enabled=true":       "require tls.secretName",
		"image.repository=a/b:1":  "repository",
		"tls.clientAuth=required": "require tls.secretName",
		"monitoring.rules=true":   "requires monitoring.podMonitor",
		`config.log\.dirs=/a`:     "the chart sets log.dirs",

		`config.authorizer\.class\.name=StandardAuthorizer`: "super.users",
		`rack.enabled=true,config.broker\.rack=a`:           "the chart sets broker.rack",
		`podLabels.app\.kubernetes\.io/name=a`:              "remove it from podLabels",
		"serviceAccount.annotations.a=b":                    "requires serviceAccount.create",

		"recovery.lostVoters={1}":     "loss of a majority",
		"recovery.lostVoters={1,3}":   "not a voter",
		"recovery.lostVoters={0,1,2}": "no voter to recover from",

		"tieredStorage.url=bucket":                        "schema",
		"tieredStorage.secretName=a":                      "require tieredStorage.url",
		"tieredStorage.url=file:///var/lib/kafka/data/r":  "all pods share",
		"replicas=1,voters=1,tieredStorage.url=file:///r": "all pods share",

		`tieredStorage.url=s3://a,config.remote\.storage\.url=s3://b`: "the chart sets remote.storage",

		"external.enabled=true,tls.secretName=a": "without authentication",
		open + "host=kafka.test":                 "put {id}",
		open + "host=kafka.test:9095":            "schema",
		open + "firstNodePort=31000":             "requires external.type",

		open + "type=NodePort,external.sourceRanges={10.0.0.0/8}": "only with networkPolicy",

		console + "console.service=true":                   "without sign-in",
		console + "console.service=true,sasl.enabled=true": "without HTTPS",
		console + "tls.clientAuth=required":                "needs a certificate",
		console + "console.httpsSecretName=a":              "the nodes' key",

		registry + "registry.allowPlainHttp=true": "registry.allowUnauthenticated",
		registry + "sasl.enabled=true":            "set registry.saslSecretName",
		withUser + "registry.replicas=1":          "without HTTPS",
		withUser + "registry.httpsSecretName=a":   "the registry must not have",

		withUser + "registry.allowPlainHttp=true,console.enabled=true":  "only over HTTPS",
		withUser + "registry.httpsSecretName=c,tls.clientAuth=required": "registry.clientSecretName",
	} {
		_, err := output(exec.Command("helm", "template", "./helm", "--set", value))
		expectText(t, fmt.Sprint(err), want)
	}
}

func TestSettingsRestartPodsButScalingDoesNot(t *testing.T) {
	needTools(t)
	pod := func(value string) any {
		return render(t, "-f", "testdata/secure.yaml", "--set", features,
			"--set", value)["StatefulSet/odradek"].Spec.Template
	}
	base := pod("replicas=3")
	if diff := cmp.Diff(base, pod("replicas=5")); diff != "" {
		t.Errorf("scaling changes the pods: %s", diff)
	}
	if cmp.Equal(base, pod(`config.num\.partitions=2`)) {
		t.Error("a new setting does not change the pods")
	}
}

func TestRollingRestartAndColdStart(t *testing.T) {
	needTools(t)
	r := render(t)
	if r["StatefulSet/odradek"].Spec.PodManagementPolicy != "Parallel" ||
		!r["Service/odradek"].Spec.PublishNotReadyAddresses {
		t.Fatal("pods must start and resolve before they are ready")
	}
	if r["PodDisruptionBudget/odradek"].Spec.MaxUnavailable != 1 {
		t.Fatal("evictions must take one pod at a time")
	}
	c := r.cluster(t)
	first := c.nodes[0]
	coldStart := func() {
		first.start()
		first.awaitProbe(first.ready, "503 starting")
		first.awaitProbe(first.live, "200")
		c.nodes[1].start()
		c.nodes[2].start()
		c.awaitReady()
	}
	coldStart()
	first.shell("odradek topics create orders --if-not-exists")
	for i, n := range c.nodes {
		n.stop()
		c.nodes[(i+1)%3].shell(fmt.Sprintf("echo without-%d | odradek produce orders", i))
		n.start()
		n.awaitProbe(n.ready, "200")
	}
	c.killAll()
	coldStart()
	expectText(t, first.shell("odradek consume orders --until-end"),
		"without-0", "without-1", "without-2")
}

func TestPodIsNotReadyUntilItHasCaughtUp(t *testing.T) {
	needTools(t)
	c := render(t).cluster(t)
	c.startAll()
	first, last := c.nodes[0], c.nodes[2]
	first.shell("odradek topics create orders --if-not-exists " +
		"-c 'follower.replication.throttled.replicas=*'")
	first.shell("odradek configs alter broker 2 follower.replication.throttled.rate=1000")
	last.stop()
	first.shell(`yes "$(printf %01000d 0)" | head -n 30000 | odradek produce orders`)
	last.start()
	last.awaitProbe(last.ready, "503 replicas outside the ISR: 1")
	last.awaitProbe("http://:9308/readyz", "200")
	first.shell("odradek configs alter broker 2 follower.replication.throttled.rate=1000000000")
	c.awaitReady()
}

func TestSecureClusterServesEveryQuery(t *testing.T) {
	needTools(t)
	r := render(t, "-f", "testdata/secure.yaml")
	r.addCertificates(t)
	c, targets, store := r.cluster(t), "", t.TempDir()
	for _, n := range c.nodes {
		n.env = append(n.env, "ODRADEK_REMOTE_STORAGE_URL=file://"+store)
		n.start()
		targets += n.localize(`":9308",`)
	}
	job := r["PodMonitor/odradek"].Spec.PodMetricsEndpoints[0].Relabelings[0].Replacement
	rules, err := yaml.Marshal(map[string]any{"groups": r["PrometheusRule/odradek"].Spec.Groups})
	suite.NoError(t, err)
	p := startPrometheus(t, fmt.Sprintf(scrapeConfig, job, targets), string(rules))
	c.awaitReady()

	n := c.nodes[3]
	n.shell("echo correct-horse | odradek users add admin --password-stdin")
	const client = "unset ODRADEK_COMMAND_CONFIG; export ODRADEK_PASSWORD=correct-horse; "
	const tls = " --tls-ca /etc/kafka/secrets/ca.crt"
	n.shell(client + "odradek topics create orders --if-not-exists -b :9092 --user admin" + tls)
	for _, port := range []string{":9092", ":9094"} {
		if n.exec("sh", "-c", client+"odradek topics list --timeout 1s -b "+port+tls).Run() == nil {
			t.Errorf("%s serves a client without credentials", port)
		}
	}
	n.shell("echo one | odradek produce orders; odradek consume orders --group mail --max 1")
	n.shell("! odradek topics create orders") // fails on purpose, so that the error metric has data
	n.shell("odradek topics create events --if-not-exists -c remote.storage.enable=true")

	p.checkRules(string(rules), "odradek")
	p.checkDashboard(r["ConfigMap/odradek-dashboard"].Data["odradek.json"], job)
	p.await(`ALERTS{alertname="OdradekCertificateExpiring",alertstate="firing"}`)
}
