package deploy

import (
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
)

func TestExternalAddressesAndRacks(t *testing.T) {
	needTools(t)
	for kind, authentication := range map[string]string{
		"LoadBalancer": "sasl.enabled=true", "NodePort": "tls.clientAuth=required",
	} {
		r := render(t, "--set", "replicas=4,rack.enabled=true,tls.secretName=certificates,"+
			"external.enabled=true,external.type="+kind+","+authentication)
		r.addCertificates(t)
		c := r.cluster(t)
		suite.NoError(t, r.initialize(c, "a", "a", "a", "b"))
		c.startAll()
		n := c.nodes[0]
		n.shell("echo correct-horse | odradek users add alice --password-stdin")
		const outside = "unset ODRADEK_COMMAND_CONFIG; export ODRADEK_BOOTSTRAP=:9095; "
		const ca = " --tls-ca /etc/kafka/secrets/ca.crt"
		client := func(line string) string {
			if kind == "NodePort" {
				return n.shell(line + " -b :9095") // with the pod's certificate
			}
			return n.shell(outside + "export ODRADEK_PASSWORD=correct-horse; " + line + " --user alice" + ca)
		}
		client("odradek topics create orders -p 8 -r 2 --if-not-exists")
		client("echo outside | odradek produce orders")
		expectText(t, client("odradek consume orders --until-end"), "outside")
		brokers := client("odradek cluster describe")
		for id, rack := range "aaab" {
			address := strings.Replace(c.nodes[id].localize(":9095"), ":", "\t", 1)
			expectText(t, brokers, fmt.Sprintf("%d\t%s\t%c", id, address, rack))
		}
		if replicas := n.shell("odradek leaders describe | cut -f5"); strings.Count(replicas, "3") != 8 {
			t.Errorf("a partition has no replica in zone b:\n%s", replicas)
		}
		if n.exec("sh", "-c", outside+"odradek topics list --timeout 1s"+ca).Run() == nil {
			t.Errorf("with %s, the external port serves a client without credentials", authentication)
		}
		c.killAll()
	}
}

func TestPodDoesNotStartWithoutItsRack(t *testing.T) {
	needTools(t)
	r := render(t, "--set", "rack.enabled=true,serviceAccount.name=mine")
	expectText(t, fmt.Sprint(r["StatefulSet/odradek"].Spec.Template.Spec.TopologySpreadConstraints),
		"topology.kubernetes.io/zone DoNotSchedule")
	expectText(t, fmt.Sprint(r.initialize(r.cluster(t), "a", "", "c")), "odradek-1 has no label")
	if _, ok := r["ServiceAccount/mine"]; ok {
		t.Error("the chart creates an existing account")
	}
}

func TestFixedExternalAddressesNeedNoAPI(t *testing.T) {
	needTools(t)
	for values, port := range map[string]int{
		"external.port=443": 443, "external.type=NodePort,external.firstNodePort=31000": 31002,
	} {
		r := render(t, "-f", "testdata/secure.yaml", "--set",
			"external.enabled=true,external.host=k{id}.test,"+values)
		n := r.cluster(t).nodes[2]
		setup, _, _ := strings.Cut(n.command[2], "exec odradek")
		expectText(t, n.shell(setup+"printenv"), fmt.Sprintf(",EXTERNAL://k2.test:%d\n", port))
		if p := r["Service/odradek-2"].Spec.Ports[0]; max(p.Port, p.NodePort) != port {
			t.Errorf("with %s, the Service has %+v", values, p)
		}
		if r["StatefulSet/odradek"].Spec.Template.Spec.InitContainers != nil {
			t.Errorf("with %s, the pod has an init container", values)
		}
	}
}

func TestExternalListenerFollowsPolicyAndClientSettings(t *testing.T) {
	needTools(t)
	r := render(t, "-f", "testdata/secure.yaml", "--set", features,
		"--set", `config.listener\.name\.client\.sasl\.enabled\.mechanisms=SCRAM-SHA-512`,
		"--set", "external.sourceRanges={192.0.2.0/24}")
	expectText(t, r["ConfigMap/odradek"].Data["server.properties"],
		"listener.name.external.sasl.enabled.mechanisms=SCRAM-SHA-512")
	expectText(t, fmt.Sprint(r["Service/odradek-3"].All), "loadBalancerSourceRanges:[192.0.2.0/24]")
	expectText(t, fmt.Sprint(r["NetworkPolicy/odradek"].Spec.Ingress),
		"192.0.2.0/24]]] ports:[map[port:external]]", "odradek-console]]]] ports:[map[port:client]]",
		"odradek-guard]]]] ports:[map[port:internal]]")
}

// initialize runs each pod's init container against a mock API server. Pod i is in zones[i].
func (r release) initialize(c *cluster, zones ...string) error {
	objects, pod := r.objects(c, zones), r["StatefulSet/odradek"].Spec.Template.Spec
	api := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		account := strings.TrimPrefix(q.Header.Get("Authorization"), "Bearer ")
		if !r.permits(account, path.Base(path.Dir(q.URL.Path))) {
			w.WriteHeader(http.StatusForbidden)
		}
		fmt.Fprint(w, objects[q.URL.Path])
	}))
	defer api.Close()
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: api.Certificate().Raw})
	r["Projected"] = manifest{Data: map[string]string{
		"token": pod.ServiceAccountName, "namespace": "data", "ca.crt": string(ca)}}
	host, port, _ := net.SplitHostPort(api.Listener.Addr().String())
	for _, broker := range c.nodes {
		n := r.container(c, broker.host, pod, pod.InitContainers[0])
		n.env = append(n.env, "KUBERNETES_SERVICE_HOST="+host, "KUBERNETES_SERVICE_PORT="+port)
		if _, err := output(n.exec(n.command...)); err != nil {
			return err
		}
	}
	return nil
}

// objects returns the Nodes and Services by API path. A Service has the address of its target port.
func (r release) objects(c *cluster, zones []string) map[string]string {
	objects := map[string]string{}
	for i, zone := range zones {
		name := fmt.Sprint("odradek-", i)
		objects["/api/v1/nodes/machine-of-"+name] = fmt.Sprintf(
			`{"metadata": {"labels": {"topology.kubernetes.io/zone": %q}},
			"status": {"addresses": [{"type": "ExternalIP", "address": "127.0.0.1"}]}}`, zone)
		if s := r["Service/"+name].Spec; s.Selector["statefulset.kubernetes.io/pod-name"] == name {
			_, port, _ := net.SplitHostPort(c.addresses[c.nodes[i].host+":"+s.Ports[0].TargetPort])
			objects["/api/v1/namespaces/data/services/"+name] = fmt.Sprintf(map[string]string{
				"NodePort": `{"spec": {"type": "NodePort", "ports": [{"nodePort": %s}]}}`,
				"LoadBalancer": `{"spec": {"type": "LoadBalancer", "ports": [{"port": %s}]},
					"status": {"loadBalancer": {"ingress": [{"ip": "127.0.0.1"}]}}}`,
			}[s.Type], port)
		}
	}
	return objects
}

func (r release) permits(account, resource string) bool {
	for _, role := range r {
		if role.Rules != nil && role.Rules[0].Resources[0] == resource {
			return r[role.Kind+"Binding/"+role.Metadata.Name].Subjects[0].Name == account
		}
	}
	return false
}
