package main

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"maps"
	"path"
	"slices"
	"strings"
)

// entry is a file, symbolic link or directory in a file tree.
type entry struct {
	path string // relative; ends in a slash for a directory
	mode int64
	// link is the target of a symbolic link.
	link     string
	contents []byte
	// owner is both the UID and the GID.
	owner int
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// installedTree returns the files of the archive and the Debian package.
func installedTree(p programs) []entry {
	return append([]entry{
		{path: "usr/bin/odradek", mode: 0o755, contents: p.odradek},
		{path: "usr/bin/odradekd", mode: 0o755, contents: p.odradekd},
		{path: "etc/odradek/server.properties", mode: 0o640, contents: file("server.properties")},
		{path: "usr/lib/systemd/system/odradek.service", mode: 0o644, contents: file("odradek.service")},
		{path: "usr/share/bash-completion/completions/odradek", mode: 0o644,
			contents: p.completions["bash"]},
		{path: "usr/share/zsh/vendor-completions/_odradek", mode: 0o644, contents: p.completions["zsh"]},
		{path: "usr/share/fish/vendor_completions.d/odradek.fish", mode: 0o644,
			contents: p.completions["fish"]},
	}, p.licenses...)
}

// imageUser is the UID that Apache Kafka's image runs as. Volumes that Kafka has written belong to
// this user.
const imageUser = 1000

// imageTree returns the container image's file system, laid out like Apache Kafka's image.
func imageTree(p programs) []entry {
	tree := []entry{
		{path: "usr/bin/odradek", mode: 0o755, contents: p.odradek},
		{path: "usr/bin/odradekd", mode: 0o755, contents: p.odradekd},
		{path: "usr/bin/programs", mode: 0o755, contents: p.shell},
		{path: "etc/kafka/docker/run", mode: 0o777, link: "/usr/bin/odradek"},
		{path: "usr/bin/nc", mode: 0o755, contents: []byte("#!/bin/sh\nnetcat \"$@\"\n")},
		{path: "etc/passwd", mode: 0o644, contents: file("passwd")},
		{path: "etc/group", mode: 0o644, contents: file("group")},
		{path: "etc/ssl/certs/ca-certificates.crt", mode: 0o644, contents: rootCertificates()},
		{path: licenseDir + "ca-certificates/NOTICE", mode: 0o644, contents: file("roots-notice")},
		{path: "tmp/", mode: 0o1777},
		{path: "home/appuser/", mode: 0o755, owner: imageUser},
		{path: "var/lib/kafka/data/", mode: 0o775, owner: imageUser},
		// Not a declared volume: an anonymous one would be lost while a named log volume survives.
		{path: "var/lib/kafka/data-remote/", mode: 0o775, owner: imageUser},
		{path: "mnt/shared/config/", mode: 0o775, owner: imageUser},
		{path: "etc/kafka/secrets/", mode: 0o775, owner: imageUser},
		{path: "bin", mode: 0o777, link: "usr/bin"},
	}
	for _, name := range append(shellPrograms(), "sh", "bash") {
		tree = append(tree, entry{path: "usr/bin/" + name, mode: 0o777, link: "programs"})
	}
	for _, tool := range []string{"broker-api-versions", "configs", "console-consumer",
		"console-producer", "consumer-groups", "get-offsets", "log-dirs", "topics"} {
		tree = append(tree, entry{path: "opt/kafka/bin/kafka-" + tool + ".sh", mode: 0o777,
			link: "/usr/bin/odradek"})
	}
	return slices.Concat(tree, p.licenses, p.shellLicenses)
}

// tarball returns a gzipped tar archive of a tree, including parent directories.
func tarball(r release, prefix string, tree []entry) []byte {
	var packed bytes.Buffer
	compressed, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	out := tar.NewWriter(compressed)
	for _, e := range withParents(tree) {
		header := &tar.Header{Name: prefix + e.path, Mode: e.mode, Linkname: e.link,
			Size: int64(len(e.contents)), ModTime: r.commitTime, Uid: e.owner, Gid: e.owner,
			Typeflag: tar.TypeReg, Format: tar.FormatGNU}
		switch {
		case e.link != "":
			header.Typeflag = tar.TypeSymlink
		case strings.HasSuffix(e.path, "/"):
			header.Typeflag = tar.TypeDir
		}
		must(out.WriteHeader(header))
		_, err := out.Write(e.contents)
		must(err)
	}
	must(out.Close())
	must(compressed.Close())
	return packed.Bytes()
}

// withParents returns the sorted tree with any missing parent directories added.
func withParents(tree []entry) []entry {
	known := map[string]entry{}
	for _, e := range tree {
		known[e.path] = e
	}
	for _, e := range tree {
		for dir := path.Dir(strings.TrimSuffix(e.path, "/")); dir != "."; dir = path.Dir(dir) {
			if _, ok := known[dir+"/"]; !ok {
				known[dir+"/"] = entry{path: dir + "/", mode: 0o755}
			}
		}
	}
	return slices.SortedFunc(maps.Values(known), func(a, b entry) int {
		return cmp.Compare(a.path, b.path)
	})
}

// must panics on an error. It is for in-memory writers, which cannot fail.
func must(err error) {
	if err != nil {
		panic(err)
	}
}

// archive returns the .tar.gz artifact, with the tree under one top-level directory.
func archive(r release, tree []entry) []byte {
	return tarball(r, "odradek-"+r.version+"/", tree)
}
