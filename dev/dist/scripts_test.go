package main

import (
	"crypto/md5"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
)

func TestFirstInstallationStartsNothing(t *testing.T) {
	m := newMachine(t)
	if out := m.dpkg("-i", m.build("2", "files")); !strings.Contains(out, "enable --now odradek") {
		t.Errorf("the output does not say how to start the service: %s", out)
	}
	m.expect("installation", "inactive disabled")
}

func TestUpgradeRestartsOnlyARunningService(t *testing.T) {
	suite.LongOnly(t)
	for _, from := range []string{"testdata/released", "files"} {
		m := newMachine(t)
		older, newer := m.build("1", from), m.build("2", "files")
		for before, after := range map[string]string{
			"active enabled":        "active enabled +",
			"activating enabled":    "active enabled +",
			"active disabled":       "active disabled +",
			"active enabled 0":      "active enabled +",
			"active enabled 104":    "active enabled +",
			"active enabled 101":    "active enabled",
			"active masked-runtime": "active masked-runtime",
			"inactive enabled":      "inactive enabled",
			"inactive disabled":     "inactive disabled",
			"inactive masked":       "inactive masked",
			"failed enabled":        "failed enabled",
		} {
			m.set("inactive disabled")
			m.dpkg("-i", older)
			m.set(before)
			m.dpkg("-i", newer)
			m.expect("upgrade from "+from+" with "+before, after)
		}
	}
}

func TestRemoval(t *testing.T) {
	suite.LongOnly(t)
	m := newMachine(t)
	for before, after := range map[string]string{
		"active enabled":     "inactive disabled",
		"active masked":      "inactive masked",
		"active enabled 101": "active disabled",
	} {
		m.dpkg("-i", m.build("2", "files"))
		m.set(before)
		m.dpkg("--purge", "odradek")
		m.expect("removal with "+before, after)
	}
}

// If both the package and the administrator have changed a conffile, dpkg asks which to keep, and
// an unattended upgrade fails.
func TestConfigurationFileIsAsReleased(t *testing.T) {
	const released = "a4f717210362459d73f0640e6900997f"
	if fmt.Sprintf("%x", md5.Sum(file("server.properties"))) != released {
		t.Error("files/server.properties has changed, so upgrades would prompt")
	}
}

// machine is a scratch root for dpkg. The maintainer scripts' paths are moved into it, and the
// commands with which they change the system are replaced.
type machine struct {
	t    *testing.T
	root string
}

func newMachine(t *testing.T) machine {
	if _, err := exec.LookPath("dpkg"); err != nil {
		t.Skip("needs dpkg")
	}
	m := machine{t, t.TempDir()}
	m.write("var/lib/dpkg/status", "")
	m.write("run/systemd/system/unit", "")
	m.write("stubs/systemctl", m.read("testdata/systemctl"))
	for _, name := range []string{"useradd", "install", "chgrp"} {
		m.write("stubs/"+name, "#!/bin/sh\n")
	}
	m.set("inactive disabled")
	return m
}

// set takes the results of is-active and is-enabled, and optionally the status of policy-rc.d.
func (m machine) set(state string) {
	fields := strings.Fields(state)
	m.write("active", fields[0]+"\n")
	m.write("enabled", fields[1]+"\n")
	m.write("starts", "")
	suite.NoError(m.t, os.RemoveAll(m.root+"/usr/sbin/policy-rc.d"))
	if len(fields) > 2 {
		m.write("usr/sbin/policy-rc.d", "#!/bin/sh\nexit "+fields[2])
	}
}

func (m machine) expect(action, want string) {
	state := m.read(m.root+"/active") + m.read(m.root+"/enabled") + m.read(m.root+"/starts")
	if got := strings.Join(strings.Fields(state), " "); got != want {
		m.t.Errorf("%s: the service is %q, want %q", action, got, want)
	}
}

// build returns the path of a package that has the maintainer scripts in dir.
func (m machine) build(version, dir string) string {
	r, p := sample()
	r.version = version
	paths := regexp.MustCompile(`/(etc|run|var|usr)/`)
	m.write(version+".deb", string(debianPackage(r, "all", installedTree(p), func(name string) []byte {
		return paths.ReplaceAll([]byte(m.read(dir+"/"+name)), []byte(m.root+"$0"))
	})))
	return filepath.Join(m.root, version+".deb")
}

func (m machine) dpkg(args ...string) string {
	dpkg := exec.Command("dpkg", append([]string{"--root", m.root, "--log", m.root + "/log",
		"--force-script-chrootless,not-root,bad-path,unsafe-io"}, args...)...)
	dpkg.Env = []string{"PATH=" + m.root + "/stubs:" + os.Getenv("PATH")}
	out, err := dpkg.CombinedOutput()
	if err != nil {
		m.t.Fatalf("%s: %v\n%s", dpkg, err, out)
	}
	return string(out)
}

func (m machine) read(path string) string {
	text, err := os.ReadFile(path)
	suite.NoError(m.t, err)
	return string(text)
}

func (m machine) write(name, text string) {
	path := filepath.Join(m.root, name)
	suite.NoError(m.t, os.MkdirAll(filepath.Dir(path), 0o755))
	suite.NoError(m.t, os.WriteFile(path, []byte(text), 0o755))
}
