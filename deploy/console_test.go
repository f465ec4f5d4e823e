package deploy

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
)

func TestOnlyBrokersMatchTheirSelector(t *testing.T) {
	needTools(t)
	r := render(t, "-f", "testdata/secure.yaml", "--set", features)
	for name, want := range map[string]bool{"StatefulSet/odradek": true,
		"Deployment/odradek-console": false, "Deployment/odradek-registry": false,
		"Job/odradek-scale-down": false} {
		labels, matches := r[name].Spec.Template.Metadata.Labels, true
		for key, value := range r["Service/odradek"].Spec.Selector {
			matches = matches && labels[key] == value
		}
		if matches != want || labels["team"] != "data" {
			t.Errorf("the pods of %s have the labels %v", name, labels)
		}
	}
}

func TestConsoleIsPrivateAndReadOnlyByDefault(t *testing.T) {
	needTools(t)
	r, console := startConsole(t, "127.0.0.1",
		"tls.clientAuth=required,console.clientSecretName=console")
	if _, ok := r["Service/odradek-console"]; ok {
		t.Error("the console has a Service")
	}
	console.awaitPage(http.DefaultClient, "http://:8080/topics", "orders")
	expectText(t, page(http.PostForm(console.localize("http://:8080/new/topic"), nil)), "403 Forbidden")
	if files := console.shell("ls /mnt/ca"); files != "ca.crt\n" {
		t.Errorf("the console has these files of the nodes: %s", files)
	}
}

func TestSharedConsoleRequiresSignIn(t *testing.T) {
	needTools(t)
	r, console := startConsole(t, "0.0.0.0", "sasl.enabled=true,console.service=true,"+
		"console.httpsSecretName=console,console.publicUrl=https://ops.test/kafka,"+
		"console.trustedProxies={10.0.0.0/8}")
	console.nodes[0].shell("echo correct-horse | odradek users add alice --password-stdin")
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(r["Secret/console"].Data["ca.crt"]))
	jar, err := cookiejar.New(nil)
	suite.NoError(t, err)
	browser := &http.Client{Jar: jar,
		Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	console.awaitPage(browser, "https://:8080/kafka/topics", "401 Unauthorized")
	expectText(t, page(browser.PostForm(console.localize("https://:8080/kafka/sign-in"), url.Values{
		"user": {"alice"}, "password": {"correct-horse"}, "mechanism": {"SCRAM-SHA-256"}})), "200 OK")
	console.awaitPage(browser, "https://:8080/kafka/topics", "orders")
}

// startConsole starts a broker with TLS and the topic orders, and a console that must bind host.
func startConsole(t *testing.T, host, values string) (release, *container) {
	r := render(t, "--set", "replicas=1,voters=1,tls.secretName=certificates,console.enabled=true",
		"--set", values)
	r.addCertificates(t)
	c, pod := r.cluster(t), r["Deployment/odradek-console"].Spec.Template.Spec
	console := r.container(c, host, pod, pod.Containers[0])
	console.start()
	c.startAll()
	c.nodes[0].shell("odradek topics create orders --if-not-exists")
	return r, console
}

// awaitPage waits for a page that contains want.
func (n *container) awaitPage(browser *http.Client, url, want string) {
	n.t.Helper()
	eventually(n.t, func() error {
		suite.NoError(n.t, n.process.Err())
		if got := page(browser.Get(n.localize(url))); !strings.Contains(got, want) {
			return fmt.Errorf("%q is missing from %s: %s", want, url, got)
		}
		return nil
	})
}

// page returns the status and body of a response, or the error.
func page(response *http.Response, err error) string {
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return fmt.Sprintln(response.Status, string(body), err)
}
