package kubernetes

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"time"

	"odradek/cmd/odradek/internal/cli/clierr"
	"odradek/cmd/odradek/internal/cli/textfile"
)

const (
	requestTimeout = 30 * time.Second
	// objectBytesMax exceeds the largest object that an API server stores.
	objectBytesMax = 8 << 20
)

// api reads objects of the core API group from within a pod.
type api struct {
	getenv func(string) string
	// credentials is the directory of the service account's files.
	credentials string
}

type node struct {
	Metadata struct{ Labels map[string]string }
	Status   struct {
		Addresses []struct{ Type, Address string }
	}
}

type service struct {
	Spec struct {
		Type  string
		Ports []struct{ Port, NodePort int }
	}
	Status struct {
		LoadBalancer struct {
			Ingress []struct{ Hostname, IP string }
		}
	}
}

func (a api) node(ctx context.Context, name string) (n node, err error) {
	err = a.get(ctx, "nodes/"+name, &n)
	return n, err
}

func (a api) service(ctx context.Context, name string) (s service, err error) {
	namespace, err := a.file("namespace")
	if err == nil {
		err = a.get(ctx, "namespaces/"+namespace+"/services/"+name, &s)
	}
	return s, err
}

func (a api) get(ctx context.Context, path string, object any) error {
	op := "get " + path + " from the Kubernetes API"
	response, err := a.request(ctx, path)
	if err != nil {
		// The cause is not wrapped, because clierr's hints for network errors are about brokers.
		return fmt.Errorf("%s: %v", op, err)
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusOK {
		return clierr.Wrap(op, json.NewDecoder(io.LimitReader(response.Body, objectBytesMax)).
			Decode(object))
	}
	failure := &clierr.Error{Message: op + ": " + response.Status}
	if response.StatusCode == http.StatusForbidden {
		failure.Hint = "permit that to the pod's service account, or set serviceAccount.createRoles=true"
	}
	return failure
}

func (a api) request(ctx context.Context, path string) (*http.Response, error) {
	host, port := a.getenv("KUBERNETES_SERVICE_HOST"), a.getenv("KUBERNETES_SERVICE_PORT")
	if host == "" || port == "" {
		return nil, errors.New("KUBERNETES_SERVICE_HOST or _PORT is not set; run the command in a pod")
	}
	token, err := a.file("token")
	if err != nil {
		return nil, err
	}
	authority, err := a.file("ca.crt")
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(authority)) {
		return nil, fmt.Errorf("ca.crt in %s has no certificate", a.credentials)
	}
	address := url.URL{Scheme: "https", Host: net.JoinHostPort(host, port), Path: "/api/v1/" + path}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address.String(), nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+token)
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}
	return (&http.Client{Transport: transport, Timeout: requestTimeout}).Do(request)
}

func (a api) file(name string) (string, error) {
	text, _, err := textfile.Read(nil, filepath.Join(a.credentials, name), textfile.ConfigBytesMax)
	return strings.TrimSpace(text), err
}
