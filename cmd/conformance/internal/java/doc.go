// Package java runs Apache Kafka's command-line tools, and Java source files, from a class path.
package java
