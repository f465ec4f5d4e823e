// Command dist builds the release artifacts using only Go: an archive and a Debian package per
// architecture, and a container image.
//
//	go run ./dev/dist                 write to dist/
//	go run ./dev/dist -arch amd64     build one architecture
//	go run ./dev/dist -out DIR
//
//	odradek_VERSION_ARCH.tar.gz       the binaries, systemd unit and shell completions
//	odradek_VERSION_ARCH.deb          the same as a package, with a system user
//	odradek_VERSION_image.tar         a multi-architecture OCI image for podman,
//	                                  docker, skopeo or containerd
//	SHA256SUMS
//
// All formats contain the same file tree (tree.go). Timestamps are set to the commit time, so
// builds are reproducible. Third-party licenses and notices are in /usr/share/doc/odradek/licenses.
//
// The image includes a shell and the utilities used by scripts written for Apache Kafka's image.
// They come from u-root and are built as one binary in a separate module (files/shell.mod), so
// Odradek does not depend on them.
//
// Compose files and Testcontainers start brokers with such scripts. The shell adds 4 MB, whereas a
// base image would need regular updates.
//
// Read main.go first, then tree.go.
package main
