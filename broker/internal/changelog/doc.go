// Package changelog logs what a committed change of the metadata means to an operator: brokers
// that are fenced, leaders and ISRs that change, reassignments, topics, configs and features.
//
// What it must never do: log a value that DescribeConfigs hides, or visit an unchanged topic.
//
// Read changelog.go first. The page is docs/logging.md.
package changelog
