package deploy

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path"
	"testing"
)

func TestValuesAreCheckedAgainstInstalledObjects(t *testing.T) {
	needTools(t)
	const id = "b2RyYWRlay1jb21wb3NlMQ"
	const claim = `{"kind": "PersistentVolumeClaim", "metadata": {"annotations":
		{"odradek/voters": "1", "odradek/cluster-id": "` + id + `"}}}`
	running := serveObjects(t, map[string]string{"statefulsets/odradek": `{"kind": "StatefulSet",
		"spec": {"replicas": 2, "volumeClaimTemplates": [` + claim + `]}}`})
	uninstalled := serveObjects(t, map[string]string{
		"persistentvolumeclaims/data-odradek-0": claim, "persistentvolumeclaims/data-odradek-1": claim})
	for _, c := range []struct{ kubeconfig, values, want string }{
		{running, "voters=3", "set voters=1"},
		{running, "clusterId=", "set clusterId=" + id},
		{running, "replicas=3", `brokers: "3"`},
		{running, "replicas=1", "hook: pre-upgrade"},
		{running, "replicas=0", `brokers: "2"`},
		{uninstalled, "voters=3", "set voters=1"},
		{uninstalled, "clusterId=", "set clusterId=" + id},
		{uninstalled, "replicas=1", "leaves out the volume claim data-odradek-1"},
		{uninstalled, "replicas=1,scaleDownGuard=false", `brokers: "1"`},
		{uninstalled, "replicas=2", `brokers: "2"`},
	} {
		helm := exec.Command("helm", "template", "odradek", "./helm", "--dry-run=server", "--is-upgrade",
			"--disable-openapi-validation", "--set", "voters=1,clusterId="+id+","+c.values)
		helm.Env = []string{"KUBECONFIG=" + c.kubeconfig, "HOME=" + t.TempDir()}
		out, err := output(helm)
		expectText(t, fmt.Sprint(out, err), c.want)
	}
}

// A Job's pod template is immutable, and `helm template | kubectl apply` does not delete hooks.
func TestChangedJobsHaveNewNames(t *testing.T) {
	needTools(t)
	before, after := render(t), render(t, "--set", "image.tag=next")
	for _, job := range []string{"Job/odradek-scale-down", "Job/odradek-rollback"} {
		if name := after[job].Metadata.Name; name == before[job].Metadata.Name {
			t.Errorf("%s is still named %q", job, name)
		}
	}
}

// discovery describes the kinds of a default release, which Helm 4 resolves even for a dry run.
var discovery = map[string]string{
	"/version": `{"major": "1", "minor": "34", "gitVersion": "v1.34.0"}`,
	"/api":     `{"versions": ["v1"]}`,
	"/apis": `{"groups": [
		{"name": "apps", "versions": [{"groupVersion": "apps/v1", "version": "v1"}]},
		{"name": "policy", "versions": [{"groupVersion": "policy/v1", "version": "v1"}]}]}`,
	"api/v1": `{"groupVersion": "v1", "resources": [
		{"name": "services", "kind": "Service", "namespaced": true},
		{"name": "configmaps", "kind": "ConfigMap", "namespaced": true},
		{"name": "persistentvolumeclaims", "kind": "PersistentVolumeClaim", "namespaced": true}]}`,
	"apps/v1": `{"groupVersion": "apps/v1", "resources": [
		{"name": "statefulsets", "kind": "StatefulSet", "namespaced": true}]}`,
	"policy/v1": `{"groupVersion": "policy/v1", "resources": [
		{"name": "poddisruptionbudgets", "kind": "PodDisruptionBudget", "namespaced": true}]}`,
}

// serveObjects starts a mock API server for the chart's lookups, and returns the path of its
// kubeconfig. The objects are keyed by RESOURCE/NAME.
func serveObjects(t *testing.T, objects map[string]string) string {
	maps.Copy(objects, discovery)
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		dir, name := path.Split(r.URL.Path)
		object, ok := objects[path.Join(path.Base(dir), name)]
		if !ok {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, object)
	}))
	t.Cleanup(api.Close)
	return writeFile(t, t.TempDir(), "kubeconfig", fmt.Sprintf(`{"current-context": "mock",
		"contexts": [{"name": "mock", "context": {"cluster": "mock", "namespace": "data"}}],
		"clusters": [{"name": "mock", "cluster": {"server": %q}}]}`, api.URL))
}
