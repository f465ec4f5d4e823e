package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"odradek/core/metadata/config"
)

func sample() (release, programs) {
	return release{"1.2.3", time.Unix(1_700_000_000, 0).UTC()}, programs{
		odradek: []byte("the tools"), odradekd: []byte("the broker"), shell: []byte("the shell"),
		completions: map[string][]byte{"bash": []byte("b"), "zsh": []byte("z"), "fish": []byte("f")},
		licenses:    []entry{{path: "usr/share/doc/odradek/licenses/m", contents: []byte("l")}},
	}
}

// unpack reads a gzipped tar archive. It maps each name to its mode and its link target or
// contents.
func unpack(t *testing.T, packed []byte) map[string]string {
	t.Helper()
	plain, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}
	found := map[string]string{}
	for in := tar.NewReader(plain); ; {
		header, err := in.Next()
		if errors.Is(err, io.EOF) {
			return found
		}
		if err != nil {
			t.Fatal(err)
		}
		contents, err := io.ReadAll(in)
		if err != nil {
			t.Fatal(err)
		}
		found[header.Name] = fmt.Sprintf("%o %s%s", header.Mode, header.Linkname, contents)
	}
}

// The test parses the ar format directly: each member has a length and starts at an even offset.
func TestDebianPackage(t *testing.T) {
	r, p := sample()
	made := debianPackage(r, "arm64", installedTree(p), file)
	rest, ok := bytes.CutPrefix(made, []byte("!<arch>\n"))
	if !ok {
		t.Fatalf("begins with %q", made[:8])
	}
	members := map[string][]byte{}
	for len(rest) > 0 {
		header := string(rest[:60])
		size, err := strconv.Atoi(strings.TrimSpace(header[48:58]))
		if err != nil || header[58:] != "`\n" {
			t.Fatalf("header %q: %v", header, err)
		}
		members[strings.TrimSpace(header[:16])] = rest[60 : 60+size]
		rest = rest[60+size+size%2:]
	}
	if got := string(members["debian-binary"]); got != "2.0\n" {
		t.Errorf("debian-binary is %q", got)
	}
	config := unpack(t, members["data.tar.gz"])["./etc/odradek/server.properties"]
	if !strings.HasPrefix(config, "640 ") {
		t.Errorf("the configuration is not private: %.3s", config)
	}
	about := unpack(t, members["control.tar.gz"])
	if !strings.Contains(about["./control"], "Version: 1.2.3\nArchitecture: arm64\n") {
		t.Errorf("control is %q", about["./control"])
	}
	if !strings.HasPrefix(about["./postinst"], "755 #!/bin/sh") {
		t.Errorf("postinst is %q", about["./postinst"])
	}
	for name, want := range map[string]string{"odradek": "the tools", "odradekd": "the broker"} {
		if got := unpack(t, members["data.tar.gz"])["./usr/bin/"+name]; got != "755 "+want {
			t.Errorf("%s is %q", name, got)
		}
	}
}

// The systemd unit's ExecStartPost command must write the file that its EnvironmentFile names, with
// a setting that makes later starts require initialized log directories.
func TestUnitRequiresInitializedDirectoriesAfterTheFirstStart(t *testing.T) {
	dir := t.TempDir()
	unit := string(file("odradek.service"))
	unit = strings.NewReplacer("/etc/odradek", dir, "$$", "$").Replace(unit)
	script := regexp.MustCompile(`(?m)^ExecStartPost=-\+/bin/sh -c '(.*)'$`).FindStringSubmatch(unit)
	environment := regexp.MustCompile(`(?m)^EnvironmentFile=-(.*)$`).FindStringSubmatch(unit)
	if output, err := exec.Command("sh", "-c", script[1]).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	text, err := os.ReadFile(environment[1])
	if err != nil {
		t.Fatal(err)
	}
	static, _, err := config.Load(config.Sources{Environment: strings.Fields(string(text))})
	if err != nil {
		t.Fatal(err)
	}
	if node, err := config.StaticLayers(static).Node(); err != nil || !node.RequireInitializedDirs {
		t.Errorf("%q does not require initialized directories (error: %v)", text, err)
	}
}

// The test reads the image like a container engine. It follows digests from the index and verifies
// each blob's size and checksum.
func TestImage(t *testing.T) {
	r, p := sample()
	made := ociArchive(r, []platform{{"amd64", imageTree(p)}, {"arm64", imageTree(p)}})
	parts := map[string][]byte{}
	for in := tar.NewReader(bytes.NewReader(made)); ; {
		header, err := in.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		if parts[header.Name], err = io.ReadAll(in); err != nil {
			t.Fatal(err)
		}
	}
	blob := func(d *descriptor) []byte {
		sum, _ := strings.CutPrefix(d.Digest, "sha256:")
		contents := parts["blobs/sha256/"+sum]
		if len(contents) != d.Size || fmt.Sprintf("%x", sha256.Sum256(contents)) != sum {
			t.Fatalf("%s has %d bytes, not %d", d.Digest, len(contents), d.Size)
		}
		return contents
	}
	read := func(text []byte) (m manifest) {
		if err := json.Unmarshal(text, &m); err != nil {
			t.Fatal(err)
		}
		return m
	}
	var classic []dockerImage
	if err := json.Unmarshal(parts["manifest.json"], &classic); err != nil {
		t.Fatal(err)
	}
	for i, one := range read(blob(read(parts["index.json"]).Manifests[0])).Manifests {
		image := read(blob(one))
		var config struct {
			Architecture string
			Config       struct{ Cmd []string }
		}
		if err := json.Unmarshal(blob(image.Config), &config); err != nil {
			t.Fatal(err)
		}
		if config.Architecture != one.Platform["architecture"] {
			t.Errorf("%s is said to be %v", config.Architecture, one.Platform)
		}
		tree := unpack(t, blob(image.Layers[0]))
		if !bytes.Equal(parts[classic[i].Config], blob(image.Config)) ||
			!bytes.Equal(parts[classic[i].Layers[0]], blob(image.Layers[0])) {
			t.Errorf("manifest.json differs from the index: %v", classic[i])
		}
		if !x509.NewCertPool().AppendCertsFromPEM([]byte(tree["etc/ssl/certs/ca-certificates.crt"])) {
			t.Error("the image has no root certificates")
		}
		for path, want := range map[string]string{
			"usr/bin/odradek": "755 the tools", "usr/bin/odradekd": "755 the broker",
			"var/lib/kafka/data/":           "775 ",
			"opt/kafka/bin/kafka-topics.sh": "777 /usr/bin/odradek", "usr/bin/sh": "777 programs",
			strings.TrimPrefix(config.Config.Cmd[0], "/"): "777 /usr/bin/odradek",
		} {
			if diff := cmp.Diff(want, tree[path]); diff != "" {
				t.Errorf("%s: %s", path, diff)
			}
		}
	}
}

// The same commit yields identical bytes.
func TestReproducible(t *testing.T) {
	r, p := sample()
	if !bytes.Equal(archive(r, installedTree(p)), archive(r, installedTree(p))) {
		t.Error("two archives of the same tree differ")
	}
}

func TestLicensesIncludeNoticesAndNestedFiles(t *testing.T) {
	texts, err := licenses("", nil, "go.yaml.in/yaml/v3", "github.com/go-jose/go-jose/v4")
	if err != nil {
		t.Fatal(err)
	}
	tree := unpack(t, tarball(release{}, "", texts))
	for _, name := range []string{"go/LICENSE", "go.yaml.in/yaml/v3/NOTICE",
		"github.com/go-jose/go-jose/v4/LICENSE", "github.com/go-jose/go-jose/v4/json/LICENSE"} {
		if !strings.Contains(tree[licenseDir+name], "Copyright") {
			t.Errorf("%s is not among %v", name, sortedKeys(tree))
		}
	}
}
