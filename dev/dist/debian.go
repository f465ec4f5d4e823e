package main

import (
	"bytes"
	"crypto/md5"
	"fmt"
	"strings"
)

// debianPackage returns a deb(5) archive. Its three members are the format version, the control
// files and the file tree. script returns a maintainer script.
func debianPackage(r release, arch string, tree []entry, script func(name string) []byte) []byte {
	size := 0
	var sums strings.Builder
	for _, e := range tree {
		size += len(e.contents)
		fmt.Fprintf(&sums, "%x  %s\n", md5.Sum(e.contents), e.path)
	}
	control := strings.NewReplacer("VERSION", r.version, "ARCHITECTURE", arch,
		"SIZE", fmt.Sprint(size>>10)).Replace(string(file("control")))
	controlFiles := []entry{
		{path: "control", mode: 0o644, contents: []byte(control)},
		{path: "md5sums", mode: 0o644, contents: []byte(sums.String())},
		{path: "conffiles", mode: 0o644, contents: []byte("/etc/odradek/server.properties\n")},
	}
	for _, name := range []string{"postinst", "prerm", "postrm"} {
		controlFiles = append(controlFiles, entry{path: name, mode: 0o755, contents: script(name)})
	}
	var out bytes.Buffer
	out.WriteString("!<arch>\n")
	for _, member := range []struct {
		name     string
		contents []byte
	}{
		{"debian-binary", []byte("2.0\n")},
		{"control.tar.gz", tarball(r, "./", controlFiles)},
		{"data.tar.gz", tarball(r, "./", tree)},
	} {
		fmt.Fprintf(&out, "%-16s%-12d%-6d%-6d%-8o%-10d`\n", member.name, r.commitTime.Unix(),
			0, 0, 0o100644,
			len(member.contents))
		out.Write(member.contents)
		if len(member.contents)%2 == 1 {
			out.WriteByte('\n')
		}
	}
	return out.Bytes()
}
