// Package protocols has the variants of Kafka's protocol that a scenario can select with its
// variant statement: earlier designs, and alternatives. To add one, write a file like majority.go,
// and list it in All. See docs/lab/your-own-rule.md.
package protocols
