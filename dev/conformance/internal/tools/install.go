package tools

import (
	"context"
	"crypto/sha256"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Python is Debian's interpreter, for which the python3-* packages are installed.
const Python = "/usr/bin/python3"

// The Go clients are built in a separate module, so that this one does not depend on them.
var (
	//go:embed go.mod.txt
	goMod []byte
	//go:embed go.sum.txt
	goSum []byte
)

// BuildOdradek builds the odradek binary in dir and returns its path.
func BuildOdradek(ctx context.Context, dir string) (string, error) {
	binary := filepath.Join(dir, "odradek")
	_, err := Output(ctx, nil, "go", "build", "-o", binary, "odradek/cmd/odradek")
	return binary, err
}

// BuildGoProgram builds a program that uses sarama or kafka-go, and returns its path. The sources
// are files in dir whose names end in ".go.txt".
func BuildGoProgram(ctx context.Context, dir string, sources ...string) (string, error) {
	module, err := os.MkdirTemp(dir, "module-")
	if err != nil {
		return "", err
	}
	err = errors.Join(os.WriteFile(filepath.Join(module, "go.mod"), goMod, 0o600),
		os.WriteFile(filepath.Join(module, "go.sum"), goSum, 0o600))
	for _, source := range sources {
		err = errors.Join(err, os.Rename(filepath.Join(dir, source),
			filepath.Join(module, strings.TrimSuffix(source, ".txt"))))
	}
	if err != nil {
		return "", err
	}
	binary := filepath.Join(module, "client")
	_, err = Output(ctx, nil, "go", "build", "-C", module, "-o", binary, ".")
	return binary, err
}

// InstallKafkaJS installs kafkajs if it is missing. It returns the command that runs script.
func InstallKafkaJS(ctx context.Context, script string) ([]string, error) {
	return installNodePackages(ctx, script, "kafkajs@2.2.4")
}

// InstallNodeSerializers is like InstallKafkaJS, for the schema registry clients of Confluent and
// KafkaJS.
func InstallNodeSerializers(ctx context.Context, script string) ([]string, error) {
	return installNodePackages(ctx, script,
		"@confluentinc/schemaregistry@1.10.1", "@kafkajs/confluent-schema-registry@4.1.0")
}

// InstallPythonSerializers is like InstallKafkaJS, for Confluent's Python serializers. Debian's are
// too old.
func InstallPythonSerializers(ctx context.Context, script string) ([]string, error) {
	if err := installPythonModule(ctx, "python3-pip", "pip"); err != nil {
		return nil, err
	}
	const requirement = "confluent-kafka[avro,protobuf,json]==2.16.2"
	home, err := installCached(ctx, requirement, Python, "-m", "pip", "install", "--quiet",
		"--no-compile", requirement, "--target")
	// -S hides Debian's packages.
	return []string{"env", "PYTHONPATH=" + home, Python, "-S", script}, err
}

// InstallPythonRequirements installs the packages of a requirements.txt if they are missing. It
// returns the directory for PYTHONPATH.
func InstallPythonRequirements(ctx context.Context, path string) (string, error) {
	if err := installPythonModule(ctx, "python3-pip", "pip"); err != nil {
		return "", err
	}
	requirements, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	return installCached(ctx, string(requirements), Python, "-m", "pip", "install", "--quiet",
		"--no-compile", "--requirement", path, "--target")
}

func installNodePackages(ctx context.Context, script string, packages ...string) ([]string, error) {
	if !Exists("node") || !Exists("npm") {
		return nil, fmt.Errorf("%s: node or npm not found in PATH", packages[0])
	}
	home, err := installCached(ctx, strings.Join(packages, " "), "npm", slices.Concat(
		[]string{"install", "--no-audit", "--no-fund", "--ignore-scripts"}, packages,
		[]string{"--prefix"})...)
	return []string{"env", "NODE_PATH=" + filepath.Join(home, "node_modules"),
		"KAFKAJS_NO_PARTITIONER_WARNING=1", "node", script}, err
}

// installCached returns a directory in the user's cache that has the named packages. If there is
// none, it runs the installer with the directory as its last argument.
func installCached(
	ctx context.Context, name, installer string, arguments ...string,
) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}
	sum := sha256.Sum256([]byte(name))
	home := filepath.Join(cache, "odradek-conformance", fmt.Sprintf("%x", sum[:8]))
	complete := filepath.Join(home, "installed")
	if _, err := os.Stat(complete); err == nil {
		return home, nil
	}
	if err := os.RemoveAll(home); err != nil { // left by an interrupted installation
		return "", err
	}
	if _, err := Output(ctx, nil, installer, append(arguments, home)...); err != nil {
		return "", fmt.Errorf("%s cannot be installed: %w", name, err)
	}
	return home, os.WriteFile(complete, nil, 0o600)
}

// InstallKcat installs kcat if it is missing.
func InstallKcat(ctx context.Context) error {
	return installDebian(ctx, "kcat", func() bool { return Exists("kcat") })
}

// InstallKcatKerberos installs kcat and Cyrus SASL's GSSAPI plug-in if they are missing.
func InstallKcatKerberos(ctx context.Context) error {
	if err := InstallKcat(ctx); err != nil {
		return err
	}
	return installDebian(ctx, "libsasl2-modules-gssapi-mit", func() bool {
		multiarch, _ := filepath.Glob("/usr/lib/*/sasl2/libgssapiv2.so*") // the patterns are valid
		others, _ := filepath.Glob("/usr/lib*/sasl2/libgssapiv2.so*")
		return len(multiarch)+len(others) > 0
	})
}

// InstallJDK installs Java and its compiler if they are missing.
func InstallJDK(ctx context.Context) error {
	return installDebian(ctx, "default-jdk-headless", func() bool { return Exists("javac") })
}

// InstallMaven installs Maven if it is missing.
func InstallMaven(ctx context.Context) error {
	return installDebian(ctx, "maven", func() bool { return Exists("mvn") })
}

// InstallKafkaPython installs kafka-python if it is missing.
func InstallKafkaPython(ctx context.Context) error {
	return installPythonModule(ctx, "python3-kafka", "kafka")
}

// InstallConfluentKafka installs the Python binding of librdkafka if it is missing.
func InstallConfluentKafka(ctx context.Context) error {
	return installPythonModule(ctx, "python3-confluent-kafka", "confluent_kafka")
}

func installPythonModule(ctx context.Context, debianPackage, module string) error {
	return installDebian(ctx, debianPackage, func() bool {
		_, err := Output(ctx, nil, Python, "-c", "import "+module)
		return err == nil
	})
}

// installDebian installs a Debian package unless installed reports that it is present.
func installDebian(ctx context.Context, name string, installed func() bool) error {
	if installed() {
		return nil
	}
	if !Exists("apt-get") {
		return fmt.Errorf("%s is not installed, and there is no apt-get to install it with", name)
	}
	if os.Geteuid() != 0 {
		return fmt.Errorf("%s is not installed; run `apt-get install %s` as root", name, name)
	}
	_, err := Output(ctx, nil, "apt-get", "install", "-y", "-q", name)
	if err != nil {
		// A fresh machine has no package lists. Download them and retry.
		if _, err = Output(ctx, nil, "apt-get", "update", "-q"); err == nil {
			_, err = Output(ctx, nil, "apt-get", "install", "-y", "-q", name)
		}
	}
	if err != nil {
		return fmt.Errorf("%s cannot be installed: %w", name, err)
	}
	if !installed() {
		return fmt.Errorf("%s was installed, and does not run", name)
	}
	return nil
}
