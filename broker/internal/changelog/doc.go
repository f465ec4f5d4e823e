// Package changelog logs committed metadata changes for operators: broker fencing, leader and ISR
// changes, reassignments, topics, configs and features.
//
// It never logs a value that DescribeConfigs hides, and never visits an unchanged topic. See
// docs/operate/logging.md.
package changelog
