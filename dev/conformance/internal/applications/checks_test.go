package applications

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"odradek/dev/conformance/internal/tools"
	"odradek/dev/testkit/suite"
)

// TestPytest runs the database consumer and the aggregation as examples/ci does.
func TestPytest(t *testing.T) {
	needBinary(t)
	suite.LongOnly(t)
	packages, err := tools.InstallPythonRequirements(t.Context(), examplesDir+"/ci/requirements.txt")
	suite.NoError(t, err)
	t.Parallel()
	for name, problem := range map[string]string{
		"database":    `record r\d+ has no row`,
		"aggregation": `record r\d+ was counted twice`,
	} {
		t.Run(name+"/wrong", func(t *testing.T) {
			t.Parallel()
			output, report := pytest(t, packages, name, "EXAMPLE_VERSION=wrong", "SEEDS=1-10")
			expectText(t, output, "1 failed", problem, "fetches it", "odradek sim serve --seed ")
			expectText(t, report, `<failure type="check"`, problem, "fetches it")
		})
		t.Run(name+"/right", func(t *testing.T) {
			t.Parallel()
			output, report := pytest(t, packages, name, "EXAMPLE_VERSION=right", "SEEDS=1-3")
			expectText(t, output, "1 passed")
			expectText(t, report, `tests="3" failures="0" errors="0" skipped="0"`)
		})
	}
}

// pytest runs a test of test_faults.py, and returns pytest's output and the JUnit report.
func pytest(t *testing.T, packages, name string, variables ...string) (output, report string) {
	dir := t.TempDir()
	suite.NoError(t, os.Symlink(os.Getenv(binaryVariable), filepath.Join(dir, "odradek")))
	file := suite.Must(filepath.Abs(examplesDir + "/ci/test_faults.py"))
	command := exec.Command(tools.Python, "-S", "-B", "-m", "pytest", "-p", "no:cacheprovider",
		file+"::test_"+name)
	command.Dir = dir
	command.Env = append(os.Environ(), "PYTHONPATH="+packages, "PATH="+dir+":"+os.Getenv("PATH"))
	command.Env = append(command.Env, variables...)
	printed, err := command.CombinedOutput()
	t.Logf("pytest: %v\n%s", err, printed)
	reports := filepath.Join(dir, "odradek-reports", name)
	_, err = os.Stat(reports + ".html")
	suite.NoError(t, err)
	xml, err := os.ReadFile(reports + ".xml")
	suite.NoError(t, err)
	return string(printed), string(xml)
}

// TestRouting has correct applications that do not write each input record to one topic.
func TestRouting(t *testing.T) {
	needBinary(t)
	suite.LongOnly(t)
	filter := pythonCommand(t, "testdata/route.py")
	deadLetters := pythonCommand(t, "testdata/route.py rejected")
	t.Parallel()
	const flags = topics + "--time 8s --settle 2s "
	t.Run("filter", func(t *testing.T) {
		t.Parallel()
		expectText(t, serve(t, 3, flags, filter).last().Error, "--check")
		serve(t, 0, flags, filter, "--check", tools.Python+" testdata/check_filter.py").expectPasses(t, 1)
	})
	t.Run("dead-letter topic", func(t *testing.T) {
		t.Parallel()
		serve(t, 0, flags+"--output rejected", deadLetters).expectPasses(t, 1)
	})
}

// TestKafkaStreams has an aggregation whose cache holds its output until a commit, every 30 s.
func TestKafkaStreams(t *testing.T) {
	needBinary(t)
	suite.LongOnly(t)
	const guarantee = "at_least_once"
	application := append(buildJava(t, "Batches"), guarantee)
	t.Parallel()
	check := tools.Python + " testdata/check_batches.py " + guarantee
	serve(t, 0, "--input orders --output batches", application, "--check", check).expectPasses(t, 1)
}
