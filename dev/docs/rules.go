package main

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
)

// ruleSubject is a section of simulation-rules.md.
type ruleSubject struct {
	title, intro string
	// A rule belongs to the first subject for which its file starts with dir and its name matches
	// the regular expression names. An empty value matches everything.
	dir, names string
}

var ruleSubjects = []ruleSubject{
	{title: "Every run", names: "^(assertion-holds|no-panic|nothing-left-open|world-heals|" +
		"no-crash-loop|quota-enforced|stray-log-kept|committed-before-sent|" +
		"sound-answer|crash-image-recovers|descriptors-bounded|faults-declared|settings-in-force)$"},
	{title: "Records", dir: "jepsen/check/", names: "^[a-z]",
		intro: "These rules use only the history of the clients' requests and responses."},
	{title: "Compaction", dir: "jepsen/check/", names: "^C-"},
	{title: "Timeliness", dir: "sim/", names: "^T-",
		intro: "These rules apply in steady periods, which have no active fault and no recent\n" +
			"restart, leader change or ISR change."},
	{title: "Transactions", names: "^(TL?|P)-"},
	{title: "Consumer groups", names: "^GL?-"},
	{title: "Share groups", names: "^QL?-"},
	{title: "Streams groups", names: "^SG-"},
	{title: "The controller quorum", names: "^RL?-"},
	{title: "Partition replication", names: "^IL?-|^every-partition-served$"},
	{title: "Causes", names: "-has-cause$",
		intro: "Clients retry, so they may not notice a needless restart, election or delay. These\n" +
			"rules require a cause for each, during the faults too. A needless one passes if it\n" +
			"coincides with an accepted cause."},
	{title: "Derived state", names: "^V-",
		intro: "These rules compare a broker's state with a recomputation from its source."},
	{title: "Cleanup", names: "^CL-",
		intro: "These rules require each timer to fire when the run's settings say so, during\n" +
			"the faults too. Time counts only while the nodes that the action needs are healthy."},
	{title: "Several disks", names: "^D-", intro: "The workload `disks` checks these rules."},
	{title: "Wrong clocks", names: "^CK-"},
	{title: "Healing", names: "^H-", intro: "The workload `healing` checks these rules."},
	{title: "Tiered storage", names: "^OL?-"},
	{title: "Security", dir: "sim/campaign/internal/requests/security_"},
	{title: "Client libraries", dir: "sim/testbed/",
		intro: "These rules apply to stream processing, connectors and the schema registry."},
	{title: "Stream processing", dir: "streams/",
		intro: "`streamstest.Simulate` checks these rules. It replays the committed steps of a run on\n" +
			"tasks that never crash or move, and compares the results."},
	{title: "Connectors", dir: "connect/",
		intro: "`connect/internal/simulation` checks these rules on the production workers, with a\n" +
			"fake source and a fake sink."},
	{title: "Schema registry", dir: "schema/registry/"},
}

// subjectOf returns the index of a rule's subject, or -1.
func subjectOf(r *simRule) int {
	return slices.IndexFunc(ruleSubjects, func(s ruleSubject) bool {
		return strings.HasPrefix(r.file, s.dir) && regexp.MustCompile(s.names).MatchString(r.name)
	})
}

// rulesPage returns simulation-rules.md for the repository at root.
func rulesPage(root string) (string, error) {
	rules, err := findRules(root)
	if err != nil {
		return "", err
	}
	bySubject := make([][]*simRule, len(ruleSubjects))
	for _, r := range rules {
		i := subjectOf(r)
		if i < 0 {
			return "", fmt.Errorf("%s: rule %s has no subject; add it to ruleSubjects in "+
				"dev/docs/rules.go", r.file, r.name)
		}
		bySubject[i] = append(bySubject[i], r)
	}
	var out strings.Builder
	out.WriteString(generatedNote + "# Simulation rules\n\n" +
		"A failed [simulation](../internals/simulation.md) names the rule that it violated. This\n" +
		"page lists the rules by subject, and each name links to its source. A prefix such as RL or\n" +
		"IL marks a liveness rule, which must hold within a deadline on healthy nodes. An\n" +
		"exemption is a violation that a check tolerates within a bound, and `odradek sim run\n" +
		"--exemptions` counts its uses. A limit is something that a check does not examine.\n" +
		"`dev/docs/rules_source.go` explains how to describe a new rule.\n\n" +
		"The workload `requests` has no history and checks few rules. An\n" +
		"[application test](../guides/application-testing.md) can also violate `at-least-once`,\n" +
		"`exactly-once`, `order-per-key`, `read-committed`, `commits-reach-the-end` or its own\n" +
		"`check`, which are guarantees of the application.\n")
	for i, subject := range ruleSubjects {
		if len(bySubject[i]) > 0 {
			writeSubject(&out, subject, bySubject[i])
		}
	}
	return out.String(), nil
}

// invariantNames lists the rules that a scenario's condition "violated" can name, one per line.
func invariantNames(root string) (string, error) {
	rules, err := findRules(root)
	var out strings.Builder
	for _, r := range rules {
		if path.Dir(r.file) == "sim/invariants" {
			out.WriteString(r.name + "\n")
		}
	}
	return out.String(), err
}

func writeSubject(out *strings.Builder, subject ruleSubject, rules []*simRule) {
	fmt.Fprintf(out, "\n## %s\n\n", subject.title)
	if subject.intro != "" {
		out.WriteString(subject.intro + "\n\n")
	}
	out.WriteString("| rule | guarantee |\n|---|---|\n")
	var exemptions, limits []string
	for _, r := range rules {
		description := cell(strings.Join(r.description, " "))
		fmt.Fprintf(out, "| [`%s`](../../%s) | %s |\n", r.name, r.file, description)
		for _, e := range r.exemptions {
			exemptions = append(exemptions, fmt.Sprintf("- `%s`, from `%s`: %s\n", e.name, r.name, e.text))
		}
		for _, text := range r.limits {
			limits = append(limits, fmt.Sprintf("- `%s`: %s\n", r.name, text))
		}
	}
	if len(exemptions) > 0 {
		out.WriteString("\nExemptions:\n\n" + strings.Join(exemptions, ""))
	}
	if len(limits) > 0 {
		out.WriteString("\nLimits:\n\n" + strings.Join(limits, ""))
	}
}
