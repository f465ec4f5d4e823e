package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"strings"
)

// platform is the image of one architecture.
type platform struct {
	arch string
	tree []entry
}

// The subset of the image JSON used here. Source: the OCI image specification 1.1.
type (
	descriptor struct {
		MediaType   string            `json:"mediaType"`
		Digest      string            `json:"digest"`
		Size        int               `json:"size"`
		Platform    map[string]string `json:"platform,omitempty"`
		Annotations map[string]string `json:"annotations,omitempty"`
	}
	manifest struct {
		SchemaVersion int           `json:"schemaVersion"`
		MediaType     string        `json:"mediaType"`
		Config        *descriptor   `json:"config,omitempty"`
		Layers        []*descriptor `json:"layers,omitempty"`
		Manifests     []*descriptor `json:"manifests,omitempty"`
	}
	// dockerImage is an entry of manifest.json, which Docker's classic image store reads instead of
	// the OCI index.json. That store has one architecture per tag.
	dockerImage struct {
		Config           string
		RepoTags, Layers []string
	}
)

// path returns the name of the blob in the archive.
func (d *descriptor) path() string { return "blobs/" + strings.Replace(d.Digest, ":", "/", 1) }

const mediaType = "application/vnd.oci.image."

// blobs maps archive paths to the parts of an image.
type blobs map[string][]byte

func (b blobs) add(kind string, contents []byte) *descriptor {
	sum := fmt.Sprintf("%x", sha256.Sum256(contents))
	b["blobs/sha256/"+sum] = contents
	return &descriptor{MediaType: mediaType + kind, Digest: "sha256:" + sum, Size: len(contents)}
}

func (b blobs) addJSON(kind string, value any) *descriptor {
	text, err := json.Marshal(value)
	must(err)
	return b.add(kind, text)
}

// ociArchive returns a multi-architecture OCI image as a tar file.
func ociArchive(r release, platforms []platform) []byte {
	all := blobs{"oci-layout": []byte(`{"imageLayoutVersion":"1.0.0"}`)}
	list := manifest{SchemaVersion: 2, MediaType: mediaType + "index.v1+json"}
	var classic []dockerImage
	for _, p := range platforms {
		layer := tarball(r, "", p.tree)
		config := all.addJSON("config.v1+json", imageConfig(r, p.arch, layer))
		stored := all.add("layer.v1.tar+gzip", layer)
		classic = append(classic, dockerImage{Config: config.path(), Layers: []string{stored.path()},
			RepoTags: []string{"odradek:latest-" + p.arch}})
		one := all.addJSON("manifest.v1+json", manifest{SchemaVersion: 2,
			MediaType: mediaType + "manifest.v1+json", Config: config,
			Layers: []*descriptor{stored}})
		one.Platform = map[string]string{"os": "linux", "architecture": p.arch}
		list.Manifests = append(list.Manifests, one)
	}
	whole := all.addJSON("index.v1+json", list)
	whole.Annotations = map[string]string{"org.opencontainers.image.ref.name": "odradek:latest",
		"io.containerd.image.name": "docker.io/library/odradek:latest"}
	index, err := json.Marshal(manifest{SchemaVersion: 2, MediaType: mediaType + "index.v1+json",
		Manifests: []*descriptor{whole}})
	must(err)
	all["index.json"] = index
	classic[0].RepoTags = append(classic[0].RepoTags, "odradek:latest")
	all["manifest.json"], err = json.Marshal(classic)
	must(err)
	var packed bytes.Buffer
	out := tar.NewWriter(&packed)
	for _, name := range sortedKeys(all) {
		must(out.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(all[name])),
			ModTime: r.commitTime, Typeflag: tar.TypeReg}))
		_, err := out.Write(all[name])
		must(err)
	}
	must(out.Close())
	return packed.Bytes()
}

// imageConfig returns the container configuration. The user, port, volumes and command match Apache
// Kafka's image.
func imageConfig(r release, arch string, layer []byte) any {
	type object = map[string]any
	plain, err := gzip.NewReader(bytes.NewReader(layer))
	must(err)
	sum := sha256.New()
	_, err = io.Copy(sum, plain)
	must(err)
	return object{
		"created": r.commitTime, "os": "linux", "architecture": arch,
		"rootfs": object{"type": "layers", "diff_ids": []string{fmt.Sprintf("sha256:%x", sum.Sum(nil))}},
		"config": object{
			"User":         "appuser",
			"ExposedPorts": object{"9092/tcp": object{}},
			"Env":          []string{"PATH=/usr/bin:/bin:/opt/kafka/bin"},
			"Cmd":          []string{"/etc/kafka/docker/run"},
			"WorkingDir":   "/",
			"Volumes": object{"/etc/kafka/secrets": object{}, "/var/lib/kafka/data": object{},
				"/mnt/shared/config": object{}},
			"Labels": object{"org.opencontainers.image.title": "odradek",
				"org.opencontainers.image.version": r.version},
		},
	}
}
