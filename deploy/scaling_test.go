package deploy

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// releasedChart returns a copy of chart 0.1.0.
func releasedChart(t *testing.T) string {
	dir := t.TempDir()
	run(t, "git", "-C", "..", "archive", "-o", dir+"/chart.tar", "9c6af99", "deploy/helm")
	run(t, "tar", "-xf", dir+"/chart.tar", "-C", dir)
	return dir + "/deploy/helm"
}

func TestReleasedValuesKeepTheirMeaning(t *testing.T) {
	needTools(t)
	// --reuse-values renders the new templates with the old defaults.
	released, reused := releasedChart(t), t.TempDir()+"/helm"
	run(t, "cp", "-R", "helm", reused)
	run(t, "cp", released+"/values.yaml", reused)
	const set, secure = "StatefulSet/odradek", "--values=testdata/secure.yaml"
	// Only these defaults have changed, which costs one rolling restart.
	const pinned = `--set=clusterId=b2RyYWRlay1jb21wb3NlMQ,` +
		`config.default\.replication\.factor=3,config.min\.insync\.replicas=2,` +
		`config.controller\.quorum\.auto\.join\.enable=true`
	for _, values := range []string{"--set=replicas=3", "--set=replicas=1,voters=1", secure} {
		before := renderChart(t, released, values, pinned)[set]
		for _, chart := range []string{"./helm", reused} {
			if diff := cmp.Diff(before, renderChart(t, chart, values, pinned)[set]); diff != "" {
				t.Errorf("with %s, an upgrade restarts the pods: %s", values, diff)
			}
		}
	}
	all := render(t, secure, "--set", features)
	defaulted := renderChart(t, reused, secure, "--set", features)
	hash := regexp.MustCompile(`-[0-9a-f]{8}$`) // of the values, in the name of a Job
	unhashed := cmp.Transformer("", func(s string) string { return hash.ReplaceAllString(s, "") })
	if diff := cmp.Diff(all, defaulted, unhashed); diff != "" {
		t.Errorf("_defaults.tpl differs from values.yaml: %s", diff)
	}
	immutable := func(r release) any {
		spec := r[set].All.(map[string]any)["spec"].(map[string]any)
		delete(spec, "template")
		return spec
	}
	if diff := cmp.Diff(immutable(renderChart(t, released, secure)), immutable(all)); diff != "" {
		t.Errorf("the new values change immutable fields: %s", diff)
	}
}

func TestTrialInstallationGrowsAndShrinks(t *testing.T) {
	needTools(t)
	const values = `--set=voters=1,config.offsets\.topic\.num\.partitions=2,replicas=`
	c := renderChart(t, releasedChart(t), values+"1").cluster(t)
	c.startAll()
	c.nodes[0].shell("odradek topics create old --if-not-exists; echo before | odradek produce old")
	c.nodes[0].stop()

	three := render(t, values+"3")
	three.apply(c)
	c.startAll()
	first := c.nodes[0]
	first.shell("echo after | odradek produce old; odradek consume old --group g --max 1")
	first.shell("odradek topics create new --if-not-exists")
	first.shell("odradek cluster wait --healthy")
	factors := func(topic string) string {
		return first.shell("odradek leaders describe --topic " + topic + " | cut -f5 | tr 0-9 n")
	}
	expectText(t, factors("new"), "n,n,n")
	expectText(t, factors("__consumer_offsets"), "n,n,n")
	expectText(t, first.shell("odradek configs describe topic new --all"), "min.insync.replicas\t2")
	expectText(t, factors("old"), "n,n,n")

	two := render(t, values+"2")
	rejection := three.guard(c, two["Job/odradek-scale-down"], "rejected", "broker 2 still hosts")
	steps := regexp.MustCompile(`-- (odradek .*)`).FindAllStringSubmatch(rejection, -1)
	first.shell(steps[0][1])
	three.guard(c, two["Job/odradek-scale-down"], "passed", "are drained")
	c.killAll()
	two.apply(c)
	c.startAll()
	first.shell(steps[1][1])
	c.nodes[1].stop()
	first.shell("echo alone | odradek produce old")
	expectText(t, first.shell("odradek consume old --until-end"), "before", "after", "alone")
}

func TestScaleDownGuard(t *testing.T) {
	needTools(t)
	revision := func(values string) release {
		return render(t, "-f", "testdata/secure.yaml", "--set", values)
	}
	const upgrade, rollback = "Job/odradek-scale-down", "Job/odradek-rollback"
	r, smaller := revision("replicas=4"), revision("replicas=3")
	r.addCertificates(t)
	c := r.cluster(t)
	r.guard(c, r[upgrade], "passed", "No broker")
	r.guard(c, smaller[upgrade], "rejected", "Upgrade with replicas=4 first")

	c.startAll()
	first := c.nodes[0]
	r.guard(c, smaller[upgrade], "passed", "are drained")
	r.guard(c, revision("replicas=1,voters=1")[upgrade], "rejected", "node 1 is a voter")
	first.shell("odradek topics create single -p 4 -r 1 --if-not-exists")
	r.guard(c, r[rollback], "passed", "No broker")
	r["ConfigMap/odradek"].Data["brokers"] = "3" // as if kubectl scale had added the fourth
	expectText(t, r.guard(c, smaller[rollback], "rejected", "cluster drain 3 --execute\n"),
		"kubectl -n data delete secret -l owner=helm,name=odradek,status=pending-rollback")

	c.nodes[3].stop() // its partition now has no leader
	r.guard(c, smaller[upgrade], "passed", "No broker")
	r["ConfigMap/odradek"].Data["brokers"] = "4"
	r.guard(c, smaller[upgrade], "rejected", "broker 3 still hosts")

	for _, values := range []string{"replicas=0", "scaleDownGuard=false"} {
		if _, ok := revision(values)[upgrade]; ok {
			t.Errorf("the guard runs with %s", values)
		}
	}
}

// guard runs another revision's hook while r is installed, until it has passed or rejected for the
// given reason. It returns the output.
func (r release) guard(c *cluster, job manifest, outcome, reason string) (out string) {
	c.t.Helper()
	pod := job.Spec.Template.Spec
	n := r.container(c, "guard", pod, pod.Containers[0])
	n.env[slices.Index(n.env, "POD_HOSTS=*.odradek.data.svc.cluster.local")] = "POD_HOSTS=*.0.0.1"
	eventually(c.t, func() (err error) {
		out, err = output(n.exec(n.command...))
		if (err == nil) != (outcome == "passed") || !strings.Contains(out, reason) {
			return fmt.Errorf("the guard has not %s with %q: %s%v", outcome, reason, out, err)
		}
		return nil
	})
	return out
}
