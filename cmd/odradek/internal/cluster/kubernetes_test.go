package cluster

import (
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
)

func serveObjects(w http.ResponseWriter, r *http.Request) {
	const services, ports = "namespaces/data/services/", `"ports":[{"port":9095,"nodePort":31000}]}`
	const balancer = `{"spec":{"type":"LoadBalancer",` + ports + `,"status":{"loadBalancer":`
	object, ok := map[string]string{
		"nodes/public": `{"metadata":{"labels":{"zone":"a","empty":""}},"status":{"addresses":[
			{"type":"InternalIP","address":"10.0.0.1"},{"type":"ExternalIP","address":"192.0.2.1"}]}}`,
		"nodes/private":      `{"status":{"addresses":[{"type":"InternalIP","address":"fd00::1"}]}}`,
		"nodes/new":          `{}`,
		services + "port":    `{"spec":{"type":"NodePort",` + ports + `}`,
		services + "inside":  `{"spec":{"type":"ClusterIP",` + ports + `}`,
		services + "pending": balancer + `{}}}`,
		services + "ip":      balancer + `{"ingress":[{"ip":"192.0.2.2"}]}}}`,
		services + "named":   balancer + `{"ingress":[{"ip":"192.0.2.2","hostname":"lb.test"}]}}}`,
	}[strings.TrimPrefix(r.URL.Path, "/api/v1/")]
	if !ok || r.Header.Get("Authorization") != "Bearer secret" {
		w.WriteHeader(http.StatusForbidden)
	}
	fmt.Fprint(w, object)
}

func TestLookups(t *testing.T) {
	server, dir := httptest.NewTLSServer(http.HandlerFunc(serveObjects)), t.TempDir()
	defer server.Close()
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	files := map[string]string{"token": "secret", "namespace": "data", "ca.crt": string(ca)}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	host, port, _ := net.SplitHostPort(server.Listener.Addr().String())
	env := map[string]string{"KUBERNETES_SERVICE_HOST": host, "KUBERNETES_SERVICE_PORT": port}
	for line, want := range map[string]struct{ out, err string }{
		"label zone --node public":                {out: "a\n"},
		"label empty --node public":               {err: "has no label empty"},
		"label zone --node private":               {err: "kubectl label"},
		"label zone --node other":                 {err: "serviceAccount.createRoles"},
		"label zone":                              {err: "required"},
		"address port --node public":              {out: "192.0.2.1:31000\n"},
		"address port --node private":             {out: "[fd00::1]:31000\n"},
		"address port --node other --host a.test": {out: "a.test:31000\n"},
		"address port --node new":                 {err: "no IP address"},
		"address ip --node other":                 {out: "192.0.2.2:9095\n"},
		"address named --node other":              {out: "lb.test:9095\n"},
		"address pending --node public":           {err: "no address yet"},
		"address inside --node public":            {err: "not a NodePort"},
	} {
		var out strings.Builder
		getenv := func(k string) string { return env[k] }
		command := KubernetesCommand(&cli.Console{Out: &out, Getenv: getenv})
		command.SilenceErrors, command.SilenceUsage = true, true
		command.SetArgs(append(strings.Fields(line), "--credentials", dir))
		failure := ""
		if err := command.ExecuteContext(t.Context()); err != nil {
			failure = clierr.Format(err)
		}
		if out.String() != want.out || !strings.Contains(failure, want.err) {
			t.Errorf("%s: printed %q and failed with %q, want %q", line, &out, failure, want)
		}
	}
}
