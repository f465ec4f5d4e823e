package applications

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"odradek/dev/conformance/internal/tools"
	"odradek/dev/testkit/suite"
)

var (
	appCrash    = regexp.MustCompile(`app-\d: kill `)
	brokerFault = regexp.MustCompile(`broker-\d: (kill|power-loss|stop|isolate) `)
)

// client is an application whose last argument is a group protocol.
type client struct {
	name, flags        string
	command, protocols []string
	// faults must all occur. Timing affects what a seed draws, so that can take several seeds.
	faults []*regexp.Regexp
}

func TestClients(t *testing.T) {
	needBinary(t)
	suite.LongOnly(t)
	const strict = topics + "--expect exactly-once --ordered "
	protocols := []string{"classic", "consumer"}
	faults := []*regexp.Regexp{appCrash, brokerFault}
	for _, c := range []client{
		// The JVM restarts slowly, so it needs longer to meet as many faults.
		{"java", strict + "--match value --time 30s", buildJava(t, "Copy"), protocols, faults},
		{"python", strict + "--match json:id=json:order",
			example(t, "bugs.py transaction right --group-protocol"), protocols, faults},
		{"kcat", "--topic lines --faults broker,network --time 15s --timeout 5m",
			[]string{"bash", "testdata/kcat.sh"}, kcatProtocols(t), []*regexp.Regexp{brokerFault}},
	} {
		for _, protocol := range c.protocols {
			t.Run(c.name+"/"+protocol, func(t *testing.T) {
				t.Parallel()
				c.check(t, protocol)
			})
		}
	}
}

func (c client) check(t *testing.T, protocol string) {
	application := slices.Concat(c.command, []string{protocol})
	missing := slices.Clone(c.faults)
	for seed := 1; seed <= 10; seed++ {
		o := serve(t, 0, fmt.Sprintf("--seed %d %s", seed, c.flags), application)
		o.expectPasses(t, 1)
		events := format(o.events[seed])
		missing = slices.DeleteFunc(missing, func(r *regexp.Regexp) bool { return r.MatchString(events) })
		if len(missing) == 0 {
			return
		}
	}
	t.Errorf("no seed had the faults %v", missing)
}

// kcatProtocols installs kcat, and returns the group protocols that its librdkafka supports.
func kcatProtocols(t *testing.T) []string {
	suite.NoError(t, tools.InstallKcat(t.Context()))
	version := regexp.MustCompile(`librdkafka (\d+)\.(\d+)`).FindStringSubmatch(run(t, "kcat", "-V"))
	if version == nil {
		t.Fatal("kcat -V does not print the version of librdkafka")
	}
	major := suite.Must(strconv.Atoi(version[1]))
	minor := suite.Must(strconv.Atoi(version[2]))
	if slices.Compare([]int{major, minor}, []int{2, 12}) < 0 {
		t.Logf("kcat has %s, and the consumer protocol needs 2.12", version[0])
		return []string{"classic"}
	}
	return []string{"classic", "consumer"}
}

// buildJava compiles a class in testdata, and returns the command that runs it.
func buildJava(t *testing.T, class string) []string {
	suite.NoError(t, tools.InstallJDK(t.Context()))
	dir := t.TempDir()
	jars := os.Getenv(tools.ClassPathVariable)
	if jars == "" {
		suite.NoError(t, tools.InstallMaven(t.Context()))
		root := filepath.Dir(run(t, "go", "env", "GOMOD"))
		jars = strings.TrimSpace(run(t, filepath.Join(root, ".ci", "kafka")))
	}
	run(t, "javac", "-proc:none", "-cp", jars, "-d", dir, "testdata/"+class+".java")
	// The options shorten the JVM's startup, which each crash repeats. A crash also leaves a copy of
	// RocksDB's library in the temporary directory.
	return []string{"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData",
		"-Djava.io.tmpdir=" + dir, "-cp", dir + ":" + jars, class}
}

func run(t *testing.T, program string, args ...string) string {
	t.Helper()
	stdout, err := tools.Output(t.Context(), nil, program, args...)
	if err != nil {
		t.Fatalf("%v\n%s", err, stdout)
	}
	return string(stdout)
}
