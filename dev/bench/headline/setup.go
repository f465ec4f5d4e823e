package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
)

var errNoKafka = errors.New("set CLASSPATH to Apache Kafka's jars, such as '/opt/kafka/libs/*'")

// describeSetup fails unless Kafka's jars, Java and the Odradek binary are present. dir is where
// the nodes will store their data.
func describeSetup(binary, dir string) (s setup, err error) {
	if s.Kafka, err = kafkaVersion(os.Getenv("CLASSPATH")); err != nil {
		return s, err
	}
	java, err := exec.Command("java", "-version").CombinedOutput()
	if err != nil {
		return s, fmt.Errorf("run java, which Apache Kafka needs: %w", err)
	}
	version, err := exec.Command(binary, "version").Output()
	if err != nil {
		return s, fmt.Errorf("run %s: %w", binary, err)
	}
	if _, err := os.Stat(dir); err != nil {
		return s, err
	}
	if kind := fileSystem(dir); kind == "tmpfs" || kind == "ramfs" {
		return s, fmt.Errorf("%s is in memory (%s); set DIR to a directory on a disk", dir, kind)
	}
	s.Odradek = find(`version (\S+)`, version)
	s.Machine = describeMachine(dir) + ", Java " + find(`version "(\d+)`, java)
	return s, nil
}

var serverJar = regexp.MustCompile(`^kafka_[0-9.]+-([0-9.]+)\.jar$`)

// kafkaVersion returns the version in the name of the server's jar.
func kafkaVersion(classPath string) (string, error) {
	if classPath == "" {
		return "", errNoKafka
	}
	for _, entry := range filepath.SplitList(classPath) {
		paths, _ := filepath.Glob(entry) // an invalid pattern matches nothing
		for _, path := range paths {
			if match := serverJar.FindStringSubmatch(filepath.Base(path)); match != nil {
				return match[1], nil
			}
		}
	}
	return "", fmt.Errorf("%s has no kafka_SCALA-VERSION.jar; %w", classPath, errNoKafka)
}

// describeMachine reports what it cannot determine as unknown.
func describeMachine(dir string) string {
	cpus, _ := os.ReadFile("/proc/cpuinfo")
	memory, _ := os.ReadFile("/proc/meminfo")
	kernel, _ := os.ReadFile("/proc/sys/kernel/osrelease")
	kib, _ := strconv.ParseFloat(find(`MemTotal:\s*(\d+)`, memory), 64)
	return fmt.Sprintf("%d cores of %s, %.0f GiB, %s, Linux %s, Go %s", runtime.NumCPU(),
		find(`model name\s*: (.*)`, cpus), kib/(1<<20), fileSystem(dir),
		find(`(\d+\.\d+)`, kernel), strings.TrimPrefix(runtime.Version(), "go"))
}

func fileSystem(dir string) string {
	mount, _ := exec.Command("findmnt", "--noheadings", "--output", "FSTYPE", "--target", dir).Output()
	return find(`(\S+)`, mount)
}

// find returns the first group of a pattern in text.
func find(pattern string, text []byte) (found string) {
	if match := regexp.MustCompile(pattern).FindSubmatch(text); match != nil {
		found = string(match[1])
	}
	return cmp.Or(found, "unknown")
}
