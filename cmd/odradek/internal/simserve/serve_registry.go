package simserve

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/schemas"
	"odradek/schema"
	"odradek/schema/serde"
	"odradek/sim/apprun/labregistry"
)

// registryOptions are --registry and --schema.
type registryOptions struct {
	enabled bool
	specs   []string
	// files is the parsed form of specs.
	files []schemaFile
}

type schemaFile struct {
	subject, path string
	definition    schema.Definition
}

// seedRegistry is the schema registry of one seed.
type seedRegistry struct {
	*labregistry.Registry // nil without --registry
	url                   string
}

func (o *serveOptions) registerRegistry() {
	o.flags.BoolVar(&o.registry.enabled, "registry", false,
		"serve a schema registry, which also encodes the input and decodes the output")
	o.flags.StringArrayVar(&o.registry.specs, "schema", nil,
		"register a schema, as `SUBJECT=FILE`; implies --registry, and may be repeated")
}

// parseSchemas reads the files of --schema, and checks them and the input before any seed starts.
func (s *serveSetup) parseSchemas() error {
	o := &s.registry
	if len(o.specs) == 0 {
		return nil
	}
	if s.flags.Changed("registry") && !o.enabled {
		return errors.New("--schema requires the registry; omit --registry=false")
	}
	o.enabled = true
	for _, spec := range o.specs {
		subject, path, _ := strings.Cut(spec, "=")
		if subject == "" || path == "" {
			return fmt.Errorf("--schema %.300q: expected SUBJECT=FILE, such as orders-value=order.avsc",
				spec)
		}
		if slices.Contains(s.check.Inputs, subject) {
			return fmt.Errorf("--schema: the subject of the values in %[1]s is %[1]s-value", subject)
		}
		definition, err := schemas.ReadFile(nil, path, "")
		if err != nil {
			return &cli.Error{Message: "--schema: " + err.Error(),
				Hint: "pass an .avsc file, a .proto file, or a JSON Schema that has $schema"}
		}
		o.files = append(o.files, schemaFile{subject, path, definition})
	}
	registry, err := o.newRegistry()
	if err != nil {
		return err
	}
	if s.plan == nil || s.flags.Changed("setup") { // --setup can register later versions
		return nil
	}
	_, _, err = s.plan.Encode(registry)
	return err
}

// newRegistry returns a registry that has the schemas of --schema.
func (o *registryOptions) newRegistry() (*labregistry.Registry, error) {
	registry := labregistry.New("pass JSON records that fit with --records-file")
	for _, f := range o.files {
		if err := registry.Register(f.subject, f.definition); err != nil {
			return nil, &cli.Error{Message: fmt.Sprintf("--schema: %s: %v", f.path, err),
				Hint: "to set a type or references, run `odradek schemas register` in --setup"}
		}
	}
	return registry, nil
}

// inputFiles returns the files that no output may overwrite.
func (o *registryOptions) inputFiles() (files []cli.OutputFile) {
	for _, f := range o.files {
		files = append(files, cli.OutputFile{Flag: "--schema", Path: f.path})
	}
	return files
}

// serveRegistry starts the seed's registry, if it has one.
func (r *seedRun) serveRegistry() (stop func(), err error) {
	if !r.registry.enabled {
		return func() {}, nil
	}
	registry, err := r.registry.newRegistry()
	if err != nil {
		return nil, err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("serve the schema registry: %w", err)
	}
	r.schemas = seedRegistry{registry, "http://" + listener.Addr().String()}
	// There are no timeouts, because a fault can pause the application in the middle of a request.
	server := &http.Server{Handler: registry}
	go func() {
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			r.abort(fmt.Errorf("serve the schema registry: %w", err))
		}
	}()
	return func() { server.Close() }, nil
}

// environment returns the variables that select the registry. They clear the credentials of the
// user's real one.
func (r seedRegistry) environment() []string {
	if r.Registry == nil {
		return nil
	}
	return []string{
		cli.RegistryURLVariable + "=" + r.url,
		cli.RegistryUserVariable + "=",
		cli.RegistryPasswordVariable + "=",
	}
}

// explain adds a hint to the error of an application that may have expected encoded input.
func (r seedRegistry) explain(err error, inputs []string) error {
	if r.Registry == nil {
		return err
	}
	for _, topic := range inputs {
		if subject := serde.Subject(topic, false); !r.Has(subject) {
			return fmt.Errorf("%w\nhint: the values in %s are not encoded, because the registry has no "+
				"schema for them; to add one, pass --schema %s=FILE", err, topic, subject)
		}
	}
	return err
}
