package cluster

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

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
)

const (
	kubernetesTimeout = 30 * time.Second
	// objectBytesMax exceeds the largest object that an API server stores.
	objectBytesMax = 8 << 20
)

// kubernetesAPI reads objects of the core API group from within a pod.
type kubernetesAPI struct {
	getenv func(string) string
	// credentials is the directory of the service account's files.
	credentials string
}

type kubernetesNode struct {
	Metadata struct{ Labels map[string]string }
	Status   struct {
		Addresses []struct{ Type, Address string }
	}
}

type kubernetesService struct {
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

func (a kubernetesAPI) node(ctx context.Context, name string) (n kubernetesNode, err error) {
	err = a.get(ctx, "nodes/"+name, &n)
	return n, err
}

func (a kubernetesAPI) service(ctx context.Context, name string) (s kubernetesService, err error) {
	namespace, err := a.file("namespace")
	if err == nil {
		err = a.get(ctx, "namespaces/"+namespace+"/services/"+name, &s)
	}
	return s, err
}

func (a kubernetesAPI) get(ctx context.Context, path string, object any) error {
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
	failure := &cli.Error{Message: op + ": " + response.Status}
	if response.StatusCode == http.StatusForbidden {
		failure.Hint = "permit that to the pod's service account, or set serviceAccount.createRoles=true"
	}
	return failure
}

func (a kubernetesAPI) request(ctx context.Context, path string) (*http.Response, error) {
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
	return (&http.Client{Transport: transport, Timeout: kubernetesTimeout}).Do(request)
}

func (a kubernetesAPI) file(name string) (string, error) {
	text, _, err := cli.ReadText(nil, filepath.Join(a.credentials, name), cli.ConfigBytesMax)
	return strings.TrimSpace(text), err
}
