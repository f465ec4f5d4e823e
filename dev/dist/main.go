package main

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

func main() {
	out := flag.String("out", "dist", "the `directory` to write to")
	architectures := flag.String("arch", "amd64,arm64", "`architectures` to build")
	flag.Parse()
	if flag.NArg() > 0 {
		fmt.Fprintf(os.Stderr, "dist takes no arguments, got %q\n", flag.Arg(0))
		os.Exit(2)
	}
	if err := distribute(*out, strings.Split(*architectures, ",")); err != nil {
		fmt.Fprintln(os.Stderr, "dist:", err)
		os.Exit(1)
	}
}

// distribute builds all release artifacts and writes them to out.
func distribute(out string, architectures []string) error {
	r, err := describeRelease()
	if err != nil {
		return err
	}
	work, err := os.MkdirTemp("", "odradek-dist-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	if err := os.MkdirAll(out, 0o755); err != nil {
		return err
	}
	artifacts := map[string][]byte{}
	var images []platform
	for _, arch := range architectures {
		fmt.Fprintf(os.Stderr, "building for %s\n", arch)
		built, err := build(work, arch)
		if err != nil {
			return err
		}
		installed := installedTree(built)
		artifacts[r.fileName(arch, "tar.gz")] = archive(r, installed)
		artifacts[r.fileName(arch, "deb")] = debianPackage(r, arch, installed, file)
		images = append(images, platform{arch, imageTree(built)})
	}
	artifacts[r.fileName("image", "tar")] = ociArchive(r, images)
	return write(out, artifacts)
}

// write writes the artifacts and their checksums to out.
func write(out string, artifacts map[string][]byte) error {
	var sums strings.Builder
	for _, name := range sortedKeys(artifacts) {
		if err := os.WriteFile(filepath.Join(out, name), artifacts[name], 0o644); err != nil {
			return err
		}
		fmt.Fprintf(&sums, "%x  %s\n", sha256.Sum256(artifacts[name]), name)
		fmt.Printf("%s  %.1f MB\n", filepath.Join(out, name), float64(len(artifacts[name]))/1e6)
	}
	return os.WriteFile(filepath.Join(out, "SHA256SUMS"), []byte(sums.String()), 0o644)
}
