package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"odradek/dev/bench/streamsbench/internal/workload"
	"odradek/jepsen/measure"
)

// compileGo builds the Go applications and sets appDir, unless --go-apps has set it.
func (b *bench) compileGo(ctx context.Context) error {
	if b.appDir != "" {
		return nil
	}
	b.appDir = b.Dir
	build := exec.CommandContext(ctx, "go", "build", "-o", b.Dir,
		"odradek/dev/bench/streamsbench/internal/...")
	if output, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build the Go applications; run in a checkout, or set --go-apps: %w\n%s",
			err, output)
	}
	return nil
}

func (b *bench) goCommand(dir, store string) []string {
	name := "memoryapp"
	if store == workload.DiskStore {
		name = "diskapp"
	}
	return []string{dir + "/" + name, b.profileDir}
}

// compileJava compiles Queries.java and sets javaCommand. Compiling first keeps javac out of the
// measured JVM.
func (b *bench) compileJava(ctx context.Context) error {
	if b.ClassPath == "" {
		return fmt.Errorf("no class path for Kafka Streams: set --kafka-classpath or $%s, "+
			"or pass --go-only", measure.ClassPathVariable)
	}
	source := filepath.Join(b.Dir, "Queries.java")
	if err := os.WriteFile(source, workload.JavaSource, 0o600); err != nil {
		return err
	}
	javac := exec.CommandContext(ctx, "javac", "-proc:none", "-cp", b.ClassPath, source)
	if output, err := javac.CombinedOutput(); err != nil {
		return fmt.Errorf("compile Queries.java, which needs JDK 25 and the jars of Kafka 4 "+
			"on the class path: %w\n%.1000s", err, output)
	}
	b.javaCommand = b.JavaCommand("-Djava.io.tmpdir="+b.Dir, "-cp", b.Dir+":"+b.ClassPath, "Queries")
	return nil
}
