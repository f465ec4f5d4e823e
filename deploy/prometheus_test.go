package deploy

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/process"
	"odradek/netio/loopback"
)

func TestAlertRules(t *testing.T) {
	needTools(t)
	const rules, tests = "helm/monitoring/alerts.yaml", "testdata/alerts_test.yaml"
	run(t, "promtool", "check", "rules", rules)
	run(t, "promtool", "test", "rules", tests)
	for _, r := range parseRules(t, readFile(t, rules)) {
		if !strings.Contains(readFile(t, tests), "alertname: "+r.Alert+"\n") {
			t.Errorf("%s has no test in %s", r.Alert, tests)
		}
	}
}

type rule struct{ Group, Alert, Expr string }

func parseRules(t *testing.T, text string) (rules []rule) {
	var file struct {
		Groups []struct {
			Name  string
			Rules []rule
		}
	}
	suite.NoError(t, yaml.Unmarshal([]byte(text), &file))
	for _, group := range file.Groups {
		for _, r := range group.Rules {
			r.Group = group.Name
			rules = append(rules, r)
		}
	}
	return rules
}

// scrapeConfig is a format string for a Prometheus config. Its arguments are a job name and a list
// of targets.
const scrapeConfig = `
global: {scrape_interval: 15s, evaluation_interval: 15s}
rule_files: [alerts.yaml]
scrape_configs: [{job_name: %q, static_configs: [{targets: [%s]}]}]`

type prometheus struct {
	t       *testing.T
	address string
	process *process.Process
}

// startPrometheus starts Prometheus, with all intervals and alert delays shortened to one second.
func startPrometheus(t *testing.T, config, rules string) *prometheus {
	durations := regexp.MustCompile(`(_interval|for): \d+[sm]`)
	dir, address := t.TempDir(), loopback.MustFreeAddress(t)
	writeFile(t, dir, "alerts.yaml", durations.ReplaceAllString(rules, "$1: 1s"))
	path := writeFile(t, dir, "prometheus.yaml", durations.ReplaceAllString(config, "$1: 1s"))
	return &prometheus{t, address, start(t, exec.Command("prometheus", "--config.file", path,
		"--storage.tsdb.path", t.TempDir(), "--web.listen-address", address))}
}

// await waits until a query returns at least one series.
func (p *prometheus) await(query string) {
	p.t.Helper()
	eventually(p.t, func() error {
		suite.NoError(p.t, p.process.Err())
		status, body, err := get("http://" + p.address + "/api/v1/query?query=" + url.QueryEscape(query))
		if status == http.StatusBadRequest {
			p.t.Fatalf("%s: %s", query, body)
		}
		var response struct{ Data struct{ Result []any } }
		if json.Unmarshal(body, &response) != nil || len(response.Data.Result) == 0 {
			return fmt.Errorf("%s returns no series: %s (%v)", query, body, err)
		}
		return nil
	})
}

var (
	selector  = regexp.MustCompile(`\w+\{[^}]*\}|odradek_connect_\w+`)
	threshold = regexp.MustCompile(`(==|<|>) (\d)`)
)

// checkRules finds rules that can never fire, because a metric is missing or labels do not match.
// With its thresholds disabled, every rule of the group must return a series.
func (p *prometheus) checkRules(text, group string) {
	for _, r := range parseRules(p.t, text) {
		if r.Group != group {
			continue
		}
		for _, series := range selector.FindAllString(r.Expr, -1) {
			p.await(series)
		}
		if strings.HasPrefix(r.Expr, "absent(") {
			p.await("absent(" + r.Expr + ")")
		} else {
			p.await(threshold.ReplaceAllString(r.Expr, "$1 bool $2"))
		}
	}
}

// checkDashboard checks that the query of every dashboard variable and panel returns data.
func (p *prometheus) checkDashboard(text, job string) {
	var dashboard struct {
		Templating struct {
			List []struct{ Type, Query string }
		}
		Panels []struct{ Targets []struct{ Expr string } }
	}
	text = strings.NewReplacer("$job", job, "$instance", ".*", "$__rate_interval", "1m").Replace(text)
	suite.NoError(p.t, json.Unmarshal([]byte(text), &dashboard))
	labelValues := regexp.MustCompile(`label_values\((.*), (\w+)\)`)
	for _, variable := range dashboard.Templating.List {
		if variable.Type == "query" {
			p.await(labelValues.ReplaceAllString(variable.Query, "count by ($2) ($1)"))
		}
	}
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			p.await(target.Expr)
		}
	}
}
