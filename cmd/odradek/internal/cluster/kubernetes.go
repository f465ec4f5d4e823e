package cluster

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"strconv"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
)

// With `odradek kubernetes`, the Helm chart's init container looks up a broker's rack and external
// address. The downward API has neither, and the image has no other client that can authenticate to
// the API server.
//
// A subcommand must never succeed without printing a value, and never change an object. See
// docs/operate/kubernetes.md.

// KubernetesCommand returns `odradek kubernetes`. It is hidden, because only the Helm chart runs
// it.
func KubernetesCommand(c *cli.Console) *cobra.Command {
	p := &pod{api: kubernetesAPI{getenv: c.Getenv}}
	lookup := func(use, short string, f func(context.Context, string) (string, error)) *cobra.Command {
		command := &cobra.Command{Use: use, Short: short, Args: cli.Args(1, 1, "the name")}
		command.Flags().StringVar(&p.node, "node", "", "`NAME` of the pod's Kubernetes node")
		command.Flags().StringVar(&p.api.credentials, "credentials", "",
			"`DIR` with the service account's token, ca.crt and namespace")
		command.RunE = func(command *cobra.Command, args []string) error {
			if p.node == "" || p.api.credentials == "" {
				return cli.Usagef("--node and --credentials are required")
			}
			value, err := f(command.Context(), args[0])
			if err == nil {
				_, err = fmt.Fprintln(c.Out, value)
			}
			return err
		}
		return command
	}
	address := lookup("address SERVICE", "Print the external HOST:PORT of a Service", p.address)
	address.Flags().StringVar(&p.host, "host", "", "use this `HOST`, and look up only the port")
	return cli.Group(
		&cobra.Command{Use: "kubernetes", Short: "Look up a pod's rack and address", Hidden: true},
		lookup("label NAME", "Print a label of the pod's node", p.label), address)
}

// pod is the pod in which the command runs.
type pod struct {
	api        kubernetesAPI
	node, host string
}

func (p *pod) label(ctx context.Context, name string) (string, error) {
	n, err := p.api.node(ctx, p.node)
	if err != nil {
		return "", err
	}
	if value := n.Metadata.Labels[name]; value != "" {
		return value, nil
	}
	return "", &cli.Error{
		Message: fmt.Sprintf("find the rack: Kubernetes node %s has no label %s", p.node, name),
		Hint: fmt.Sprintf("run `kubectl label --overwrite node %s %s=RACK`, or change the chart's "+
			"rack.topologyKey", p.node, name)}
}

func (p *pod) address(ctx context.Context, name string) (string, error) {
	s, err := p.api.service(ctx, name)
	if err != nil {
		return "", err
	}
	if len(s.Spec.Ports) != 1 || s.Spec.Type != "NodePort" && s.Spec.Type != "LoadBalancer" {
		return "", fmt.Errorf("service %s is not a NodePort or LoadBalancer with one port", name)
	}
	host, port := p.host, s.Spec.Ports[0].Port
	if s.Spec.Type == "NodePort" {
		if port = s.Spec.Ports[0].NodePort; host == "" {
			if host, err = p.nodeAddress(ctx); err != nil {
				return "", err
			}
		}
	}
	for _, ingress := range s.Status.LoadBalancer.Ingress {
		host = cmp.Or(host, ingress.Hostname, ingress.IP)
	}
	if host == "" {
		return "", &cli.Error{Message: "the load balancer of service " + name + " has no address yet",
			Hint: "the pod retries; if the cluster has no load balancers, set external.type=NodePort"}
	}
	return net.JoinHostPort(host, strconv.Itoa(port)), nil
}

func (p *pod) nodeAddress(ctx context.Context) (string, error) {
	n, err := p.api.node(ctx, p.node)
	if err != nil {
		return "", err
	}
	for _, preferred := range []string{"ExternalIP", "InternalIP"} {
		for _, a := range n.Status.Addresses {
			if a.Type == preferred {
				return a.Address, nil
			}
		}
	}
	return "", &cli.Error{Message: "Kubernetes node " + p.node + " has no IP address",
		Hint: "set the chart's external.host"}
}
