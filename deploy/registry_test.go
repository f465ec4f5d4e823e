package deploy

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
)

const (
	registryAddress = "odradek-registry.data.svc.cluster.local:8081"
	// registryValues turn on the registry of a cluster with SASL.
	registryValues = "registry.enabled=true,registry.saslSecretName=registry-user," +
		"registry.httpsSecretName=registry"
	orderSchema = `{"schema": "{\"type\": \"fixed\", \"name\": \"OrderNumber\", \"size\": 8}"}`
)

func TestOpenRegistryGainsReplicasWithTheCluster(t *testing.T) {
	needTools(t)
	r := render(t, "--set", "replicas=2,voters=1,console.enabled=true,"+
		"registry.enabled=true,registry.allowUnauthenticated=true")
	c := r.cluster(t)
	registry, console := r.startRegistryAndConsole(c)
	registry.awaitProbe(registry.live, "200")
	c.nodes[0].start()
	registry.awaitProbe(registry.ready, "200")
	c.nodes[1].start()
	c.nodes[0].shell("odradek cluster wait --healthy --nodes 0,1")
	expectText(t, c.nodes[0].shell("odradek leaders describe --topic _schemas | cut -f5 | tr 0-9 n"),
		"n,n")
	for _, host := range []string{registryAddress, "odradek-registry:8081", "odradek-registry.data"} {
		registry.register(http.DefaultClient, "http://:8081", host, "orders-value", "200 OK")
	}
	console.awaitPage(http.DefaultClient, "http://:8080/schemas/orders-value", "OrderNumber")
}

func TestSecureRegistryAppliesEachUsersACLs(t *testing.T) {
	needTools(t)
	r := render(t, "-f", "testdata/secure.yaml", "--set", registryValues,
		"--set", "replicas=1,voters=1,console.enabled=true")
	r.addCertificates(t)
	r["Secret/registry-user"] = manifest{
		Data: map[string]string{"username": "registry", "password": "battery-staple\n"}}
	c := r.cluster(t)
	c.startAll()
	registry, console := r.startRegistryAndConsole(c) // before its user exists
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(r["Secret/registry"].Data["ca.crt"]))
	jar, err := cookiejar.New(nil)
	suite.NoError(t, err)
	client := &http.Client{Jar: jar,
		Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	registry.awaitPage(client, registry.live, "200 OK")
	registry.awaitPage(client, registry.ready, "503")

	// The manual's commands must be sufficient.
	_, manual, _ := strings.Cut(readFile(t, "../docs/operate/kubernetes.md"), "## Schema registry")
	for line := range strings.Lines(manual) {
		if _, command, ok := strings.Cut(line, "odradek-0 -- "); ok {
			c.nodes[0].shell("echo battery-staple | " + strings.TrimSuffix(command, " <password\n"))
		}
	}
	c.nodes[0].shell("echo correct-horse | odradek users add alice --password-stdin")
	c.nodes[0].shell("odradek acls allow alice write orders")
	registry.awaitPage(client, registry.ready, "200 OK")

	const alice = "https://alice:correct-horse@:8081"
	registry.register(client, alice, registryAddress, "orders-value", "200 OK")
	registry.register(client, alice, registryAddress, "salaries-value", "403")
	registry.register(client, "https://:8081", registryAddress, "orders-value", "401")
	console.awaitPage(client, "http://:8080/schemas", "401 Unauthorized")
	expectText(t, page(client.PostForm(console.localize("http://:8080/sign-in"), url.Values{
		"user": {"alice"}, "password": {"correct-horse"}, "mechanism": {"SCRAM-SHA-256"}})), "200 OK")
	console.awaitPage(client, "http://:8080/schemas/orders-value", "OrderNumber")
	if files := console.shell("ls /mnt/registry-ca"); files != "ca.crt\n" {
		t.Errorf("the console has these files of the registry: %s", files)
	}
}

func TestRegistryManifests(t *testing.T) {
	needTools(t)
	const policy, open = "NetworkPolicy/odradek-registry", "registry.allowUnauthenticated=true"
	const scraper = "networkPolicy.scrapers[0].podSelector.matchLabels.app=prometheus"
	for _, c := range []struct {
		values, object, text string
		want                 bool
	}{
		{scraper, policy, "app:prometheus", true},
		{scraper + "," + open, policy, "app:prometheus", false},
		{open, policy, "name:odradek-console", true},
		{open, "NetworkPolicy/odradek", "name:odradek-registry", true},
		{open, "PodMonitor/odradek-registry", "scheme:https", true},
		{"registry.replicas=2", "PodDisruptionBudget/odradek-registry", "maxUnavailable:1", true},
		{"registry.replicas=1", "PodDisruptionBudget/odradek-registry", "maxUnavailable", false},
		{"replicas=0", "Deployment/odradek-registry", "replicas:0", true},
		{"console.extraArgs={--registry-url=https://a.test}", "Deployment/odradek-console",
			"registry-ca", false},
	} {
		r := render(t, "-f", "testdata/secure.yaml", "--set", features, "--set", c.values)
		if got := fmt.Sprint(r[c.object].All); strings.Contains(got, c.text) != c.want {
			t.Errorf("with %s, %s should contain %q: %t; got %s", c.values, c.object, c.text, c.want, got)
		}
	}
}

// startRegistryAndConsole starts one pod of each Deployment.
func (r release) startRegistryAndConsole(c *cluster) (registry, console *container) {
	pod := r["Deployment/odradek-registry"].Spec.Template.Spec
	registry = r.container(c, "0.0.0.0", pod, pod.Containers[0])
	port := r["Service/odradek-registry"].Spec.Ports[0]
	c.addresses[fmt.Sprint("odradek-registry.data.svc.cluster.local:", port.Port)] =
		c.addresses["0.0.0.0:"+port.TargetPort]
	pod = r["Deployment/odradek-console"].Spec.Template.Spec
	console = r.container(c, "127.0.0.1", pod, pod.Containers[0])
	registry.start()
	console.start()
	return registry, console
}

// register sends orderSchema under a host name, until the response begins with want.
func (n *container) register(client *http.Client, url, host, subject, want string) {
	n.t.Helper()
	eventually(n.t, func() error {
		suite.NoError(n.t, n.process.Err())
		request, err := http.NewRequest(http.MethodPost,
			n.localize(url)+"/subjects/"+subject+"/versions", strings.NewReader(orderSchema))
		suite.NoError(n.t, err)
		request.Host = host
		request.Header.Set("Content-Type", "application/json")
		if got := page(client.Do(request)); !strings.HasPrefix(got, want) {
			return fmt.Errorf("register %s at %s: got %s, want %s", subject, host, got, want)
		}
		return nil
	})
}
