// Package deploy tests the Compose file, the Helm chart, the alert rules and the dashboard.
//
// The tests render the files with docker-compose and helm, and run each container's command as a
// local process, with its addresses mapped to loopback and its volumes to temporary directories.
// They are skipped unless ODRADEK_TEST_SERVERS=1; `make deploy` runs them.
//
// The tests must never contact a container engine or a Kubernetes cluster.
//
// Read cluster_test.go first. See also docs/operate/deployment.md and docs/operate/kubernetes.md.
package deploy
