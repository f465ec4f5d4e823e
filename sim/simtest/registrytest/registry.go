package registrytest

import (
	"errors"
	"net/http"
	"net/http/httptest"

	"odradek/schema"
	"odradek/sim/apprun"
	"odradek/sim/apprun/labregistry"
	"odradek/sim/simtest"
	"odradek/sim/simtest/internal/control"
)

// Registry is the schema registry of one seed. Its methods are safe for concurrent use.
type Registry struct {
	schemas *labregistry.Registry
	control control.Func
}

// New adds an empty registry to a cluster. Call it once, before [simtest.Cluster.Check].
func New(c *simtest.Cluster) *Registry {
	r := &Registry{
		schemas: labregistry.New("set Pipeline.Records to JSON records that fit"),
		control: control.From(c.Context()),
	}
	_ = r.control(func(run *apprun.Run) error { // an error fails the run
		return run.Do(func() error {
			if run.Codec != nil {
				return errors.New("the cluster already has a schema registry; call registrytest.New once")
			}
			run.Codec = r.schemas
			return nil
		})
	})
	return r
}

// URL returns the registry's address. Only [Registry.Client] can reach it.
func (r *Registry) URL() string {
	return "http://127.0.0.1:0" // no real server has this port
}

// Client returns an HTTP client that passes every request to the registry, in memory.
func (r *Registry) Client() *http.Client {
	return &http.Client{Transport: transport{r.schemas}}
}

// Register adds a schema to a subject. The type is "AVRO", "PROTOBUF" or "JSON". An error also
// fails the run. For a schema with references, use the REST API.
func (r *Registry) Register(subject, schemaType, text string) error {
	return r.control(func(*apprun.Run) error {
		return r.schemas.Register(subject, schema.Definition{Type: schema.Type(schemaType), Text: text})
	})
}

// transport calls the handler on the client's goroutine, and takes no virtual time.
type transport struct{ handler http.Handler }

// RoundTrip implements http.RoundTripper.
func (t transport) RoundTrip(request *http.Request) (*http.Response, error) {
	received := request.Clone(request.Context())
	received.Host = "127.0.0.1" // the application may have any URL
	if received.Body == nil {
		received.Body = http.NoBody
	}
	defer received.Body.Close()
	if err := request.Context().Err(); err != nil {
		return nil, err
	}
	recorder := httptest.NewRecorder()
	t.handler.ServeHTTP(recorder, received)
	response := recorder.Result()
	response.Request = request
	return response, nil
}
