package connectapi

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
)

// responseBytesMax limits the body of a response.
const responseBytesMax = 64 << 20

// Client calls the REST API of a worker. A rejected request returns an *Error.
type Client struct {
	// URL is the worker's base URL, without credentials.
	URL string
	// User and Password, if User is set, are sent with HTTP basic authentication.
	User, Password string
	// Transport defaults to http.DefaultTransport.
	Transport http.RoundTripper
}

// Connectors returns the configuration and status of every connector, by name.
func (c *Client) Connectors(ctx context.Context) (map[string]Connector, error) {
	return get[map[string]Connector](ctx, c, "/connectors?expand=info&expand=status&counters=true")
}

// Config returns the settings of a connector. Odradek's workers mask secrets.
func (c *Client) Config(ctx context.Context, name string) (Config, error) {
	return get[Config](ctx, c, Path(name)+"/config")
}

// Status returns the state of a connector and its tasks.
func (c *Client) Status(ctx context.Context, name string) (Status, error) {
	return get[Status](ctx, c, Path(name)+"/status?counters=true")
}

// Create creates a connector, and fails if the name is in use.
func (c *Client) Create(ctx context.Context, request CreateRequest) error {
	return c.do(ctx, http.MethodPost, "/connectors", request, nil)
}

// Put replaces the settings of a connector, or creates it.
func (c *Client) Put(ctx context.Context, name string, config Config) error {
	return c.do(ctx, http.MethodPut, Path(name)+"/config", config, nil)
}

// Delete deletes a connector, but not its offsets.
func (c *Client) Delete(ctx context.Context, name string) error {
	return c.do(ctx, http.MethodDelete, Path(name), nil, nil)
}

// Pause asks a connector's tasks to pause.
func (c *Client) Pause(ctx context.Context, name string) error {
	return c.do(ctx, http.MethodPut, Path(name)+"/pause", nil, nil)
}

// Resume asks a paused or stopped connector to run.
func (c *Client) Resume(ctx context.Context, name string) error {
	return c.do(ctx, http.MethodPut, Path(name)+"/resume", nil, nil)
}

// Stop asks a connector to shut down its tasks.
func (c *Client) Stop(ctx context.Context, name string) error {
	return c.do(ctx, http.MethodPut, Path(name)+"/stop", nil, nil)
}

// Restart restarts a connector and its tasks, or only those that have failed.
func (c *Client) Restart(ctx context.Context, name string, onlyFailed bool) error {
	path := fmt.Sprintf("%s/restart?includeTasks=true&onlyFailed=%t", Path(name), onlyFailed)
	return c.do(ctx, http.MethodPost, path, nil, nil)
}

// RestartTask restarts one task.
func (c *Client) RestartTask(ctx context.Context, name string, task int) error {
	return c.do(ctx, http.MethodPost, fmt.Sprintf("%s/tasks/%d/restart", Path(name), task), nil, nil)
}

// Offsets returns the committed offsets of a connector.
func (c *Client) Offsets(ctx context.Context, name string) (Offsets, error) {
	return get[Offsets](ctx, c, Path(name)+"/offsets")
}

// AlterOffsets changes some offsets of a stopped connector.
func (c *Client) AlterOffsets(ctx context.Context, name string, offsets Offsets) error {
	return c.do(ctx, http.MethodPatch, Path(name)+"/offsets", offsets, nil)
}

// ResetOffsets deletes all offsets of a stopped connector.
func (c *Client) ResetOffsets(ctx context.Context, name string) error {
	return c.do(ctx, http.MethodDelete, Path(name)+"/offsets", nil, nil)
}

// Plugins lists the worker's connectors, converters, transforms and predicates.
func (c *Client) Plugins(ctx context.Context) ([]Plugin, error) {
	return get[[]Plugin](ctx, c, "/connector-plugins?connectorsOnly=false")
}

// Settings returns the settings of a plugin.
func (c *Client) Settings(ctx context.Context, class string) ([]Setting, error) {
	return get[[]Setting](ctx, c, "/connector-plugins/"+escape(class)+"/config")
}

// Validate checks a configuration without storing it. A plugin may connect to the hosts in it.
func (c *Client) Validate(ctx context.Context, config Config) (result Validation, err error) {
	path := "/connector-plugins/" + escape(config["connector.class"]) + "/config/validate"
	err = c.do(ctx, http.MethodPut, path, config, &result)
	return result, err
}

// Path returns the URL path of a connector.
func Path(name string) string { return "/connectors/" + escape(name) }

// escape turns a name into one URL path segment. It also escapes "." and "..", which would
// otherwise be resolved as relative paths.
func escape(name string) string {
	if name == "." || name == ".." {
		return strings.Repeat("%2E", len(name))
	}
	return url.PathEscape(name)
}

func get[T any](ctx context.Context, c *Client, path string) (result T, err error) {
	err = c.do(ctx, http.MethodGet, path, nil, &result)
	return result, err
}

func (c *Client) do(ctx context.Context, method, path string, body, result any) error {
	var encoded bytes.Buffer
	if body != nil {
		if err := json.NewEncoder(&encoded).Encode(body); err != nil {
			return err
		}
	}
	target := strings.TrimRight(c.URL, "/") + path
	request, err := http.NewRequestWithContext(ctx, method, target, &encoded)
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	if c.User != "" {
		request.SetBasicAuth(c.User, c.Password)
	}
	client := http.Client{Transport: c.Transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(http.MaxBytesReader(nil, response.Body, responseBytesMax))
	if response.StatusCode >= http.StatusMultipleChoices {
		var failure Error
		if Decode(text, &failure) != nil || failure.Message == "" {
			return StatusError(response.StatusCode)
		}
		return &Error{Code: response.StatusCode, Message: failure.Message}
	}
	if err == nil && result != nil {
		err = Decode(text, result)
	}
	if err != nil {
		return fmt.Errorf("read the response of %s: %w", c.URL, err)
	}
	return nil
}
