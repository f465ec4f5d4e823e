// Package deploy tests the Compose file, the Helm chart, the alert rules and the dashboard.
//
// The tests render the files with docker-compose and helm, and run each container's command as a
// local process, with its addresses mapped to loopback and its volumes to temporary directories.
// They are skipped unless ODRADEK_TEST_SERVERS=1; `make deploy` runs them.
//
// The tests must never contact a container engine or a Kubernetes cluster. They therefore
// do not cover containers, cluster DNS, evictions, mounted volumes, load balancers, node ports,
// network policies, Argo CD, the Prometheus Operator or the dashboard's appearance. Tiered storage
// uses a mock S3 server, and racks and external access use a mock API server.
//
// Once, outside these tests, Helm 3.19 and 4.2 installed, upgraded, scaled, rolled back and
// reinstalled the chart on the control plane of Kubernetes 1.34, under the restricted Pod Security
// Standard. There was no kubelet: a script ran the pods as local processes.
//
// Read cluster_test.go first. See also docs/start/install.md and docs/operate/kubernetes.md.
package deploy
