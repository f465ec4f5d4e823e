package deploy

import (
	"fmt"
	"os/exec"
	"regexp"
	"testing"

	"odradek/dev/testkit/suite"
)

// Packages up to 0.3 ran a standalone node on each machine before it could be configured.
//
// Remedy: cmd/internal/serve/standalone.go: init
func TestRemedyForStandaloneDirectoriesWorks(t *testing.T) {
	needTools(t)
	c, _, _ := composeCluster(t)
	const dir = "/var/lib/kafka/data"
	for i, n := range c.nodes {
		dirs := "ODRADEK_LOG_DIRS=" + dir
		if i == 1 {
			dirs += "," + t.TempDir() + "/second disk"
		}
		member := append(n.env, dirs)
		n.env = []string{dirs, "ODRADEK_SHARDS=1",
			"ODRADEK_LISTENERS=PLAINTEXT://:9092", "ODRADEK_METRICS_LISTENER=:9308"}
		n.start()
		n.awaitProbe(n.ready, "200")
		n.stop()

		n.env = append(member, "ODRADEK_AUTO_INIT_LOG_DIRS_ENABLE=false") // as in the systemd unit
		_, err := output(n.exec(n.command...))
		steps := regexp.MustCompile("standalone run.*`(.*)`.*`(.*)`").FindStringSubmatch(fmt.Sprint(err))
		if steps == nil {
			t.Fatalf("%s has no remedy: %v", n.host, err)
		}
		suite.NoError(t, exec.Command("sh", "-c", steps[1]+" && "+steps[2]).Run())
		expectText(t, readFile(t, n.localize(dir+".standalone/meta.properties")), "node.id=1")
	}
	c.startAll()

	n := c.nodes[2]
	n.stop()
	_, err := output(n.exec(append(n.command, "--node.id=2")...))
	if !regexp.MustCompile(`belongs to node.id 3.*\n$`).MatchString(fmt.Sprint(err)) {
		t.Errorf("a member's directory must be rejected without that remedy: %v", err)
	}
}
