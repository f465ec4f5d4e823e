package deploy

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"odradek/dev/testkit/suite"
	"odradek/netio/certs"
)

// manifest is a Kubernetes object of any kind, reduced to the fields that the tests read.
type manifest struct {
	// All is the complete object.
	All      any
	Kind     string
	Rules    []struct{ Resources []string }
	Subjects []struct{ Name string }
	Metadata struct{ Name, Namespace string }
	Data     map[string]string
	Spec     struct {
		Replicas, MaxUnavailable         int
		ServiceName, PodManagementPolicy string
		PublishNotReadyAddresses         bool
		Type                             string
		Selector                         map[string]any
		Ports                            []struct {
			TargetPort     string
			Port, NodePort int
		}
		Ingress             any
		Groups              any
		PodMetricsEndpoints []struct {
			Relabelings []struct{ Replacement string }
		}
		Template struct {
			Metadata struct{ Labels, Annotations map[string]string }
			Spec     podSpec
		}
	}
}

type podSpec struct {
	ServiceAccountName         string
	InitContainers, Containers []containerSpec
	TopologySpreadConstraints  []struct{ TopologyKey, WhenUnsatisfiable string }
	Volumes                    []struct {
		Name      string
		ConfigMap struct{ Name string }
		Projected any
		Secret    struct {
			SecretName string
			Items      []struct{ Key, Path string }
		}
	}
}

type containerSpec struct {
	Command []string
	Env     []struct {
		Name, Value string
		ValueFrom   struct {
			FieldRef         struct{ FieldPath string }
			ResourceFieldRef struct{ Resource string }
			ConfigMapKeyRef  struct{ Name, Key string }
			SecretKeyRef     struct{ Name, Key string }
		}
	}
	Ports []struct {
		Name          string
		ContainerPort json.Number
	}
	VolumeMounts                  []struct{ Name, MountPath string }
	LivenessProbe, ReadinessProbe struct {
		HTTPGet struct{ Path, Port, Scheme string }
	}
}

// release holds the manifests of a Helm release, keyed by KIND/NAME.
type release map[string]manifest

// render runs helm template for the release odradek in the namespace data.
func render(t *testing.T, args ...string) release { return renderChart(t, "./helm", args...) }

func renderChart(t *testing.T, chart string, args ...string) release {
	text := run(t, "helm", append([]string{"template", "odradek", chart, "-n", "data"}, args...)...)
	r := release{}
	for decoder := yaml.NewDecoder(strings.NewReader(text)); ; {
		var document any
		err := decoder.Decode(&document)
		if err == io.EOF {
			return r
		}
		suite.NoError(t, err)
		// via JSON, which matches camelCase keys without struct tags
		encoded, err := json.Marshal(document)
		suite.NoError(t, err)
		m := manifest{All: document}
		suite.NoError(t, json.Unmarshal(encoded, &m))
		name := m.Metadata.Name
		if m.Kind == "Job" {
			name = name[:strings.LastIndex(name, "-")] // without its hash
		}
		r[m.Kind+"/"+name] = m
	}
}

// cluster creates the pods of the StatefulSet, with one CPU each.
func (r release) cluster(t *testing.T) *cluster {
	c := newCluster(t)
	r.apply(c)
	return c
}

// apply replaces the cluster's pods, which must be stopped. They keep their addresses and volumes.
func (r release) apply(c *cluster) {
	set := r["StatefulSet/odradek"]
	pod, service := set.Spec.Template.Spec, r["Service/"+set.Spec.ServiceName].Metadata
	domain := service.Name + "." + service.Namespace + ".svc.cluster.local"
	c.nodes = nil
	for i := range set.Spec.Replicas {
		host := fmt.Sprint(set.Metadata.Name, "-", i, ".", domain)
		c.nodes = append(c.nodes, r.container(c, host, pod, pod.Containers[0]))
	}
	for _, port := range []string{":9092", ":9094"} {
		c.addresses[domain+port] = c.nodes[0].localize(port)
	}
}

// container creates a container of a pod. The pod NAME is on the Kubernetes node machine-of-NAME.
func (r release) container(c *cluster, host string, pod podSpec, spec containerSpec) *container {
	n, ports := &container{cluster: c, host: host, command: spec.Command}, map[string]string{}
	for _, p := range spec.Ports {
		ports[p.Name] = p.ContainerPort.String()
		n.expose(ports[p.Name])
		c.addresses[host+":"+p.Name] = c.addresses[host+":"+ports[p.Name]]
	}
	live, ready := spec.LivenessProbe.HTTPGet, spec.ReadinessProbe.HTTPGet
	n.live = cmp.Or(strings.ToLower(live.Scheme), "http") + "://:" + ports[live.Port] + live.Path
	n.ready = cmp.Or(strings.ToLower(ready.Scheme), "http") + "://:" + ports[ready.Port] + ready.Path
	name, _, _ := strings.Cut(host, ".")
	fields := map[string]string{
		"metadata.name": name, "spec.nodeName": "machine-of-" + name, "requests.cpu": "1"}
	var references []string
	for _, e := range spec.Env {
		from := e.ValueFrom
		value := cmp.Or(strings.NewReplacer(references...).Replace(e.Value),
			fields[from.FieldRef.FieldPath], fields[from.ResourceFieldRef.Resource],
			r["ConfigMap/"+from.ConfigMapKeyRef.Name].Data[from.ConfigMapKeyRef.Key],
			r["Secret/"+from.SecretKeyRef.Name].Data[from.SecretKeyRef.Key])
		references = append(references, "$("+e.Name+")", value)
		n.env = append(n.env, e.Name+"="+value)
	}
	dirs, files := map[string]string{}, r.files(pod)
	for _, m := range spec.VolumeMounts {
		dirs[m.Name] = n.mount(m.Name, m.MountPath)
	}
	for volume, dir := range dirs {
		for file, text := range files[volume] {
			// Other pods mount the brokers' settings too, but lack their ports.
			if file != "server.properties" || ports["metrics"] != "" {
				writeFile(c.t, dir, file, n.localize(text))
			}
		}
	}
	return n
}

// files returns the contents of a pod's volumes. The entry Projected stands for API credentials.
func (r release) files(pod podSpec) map[string]map[string]string {
	files := map[string]map[string]string{}
	for _, v := range pod.Volumes {
		switch secret := r["Secret/"+v.Secret.SecretName].Data; {
		case v.Projected != nil:
			files[v.Name] = r["Projected"].Data
		case v.Secret.Items != nil:
			files[v.Name] = map[string]string{}
			for _, item := range v.Secret.Items {
				files[v.Name][item.Path] = secret[item.Key]
			}
		case secret != nil:
			files[v.Name] = secret
		default:
			files[v.Name] = r["ConfigMap/"+v.ConfigMap.Name].Data
		}
	}
	return files
}

// addCertificates adds the Secrets certificates (for the subject node), console and registry.
func (r release) addCertificates(t *testing.T) {
	authority, err := certs.NewAuthority("test", time.Now().Add(24*time.Hour))
	suite.NoError(t, err)
	for secret, subject := range map[string]string{
		"certificates": "node", "console": "console", "registry": "registry"} {
		issued, err := authority.Issue(subject, "127.0.0.1")
		suite.NoError(t, err)
		r["Secret/"+secret] = manifest{Data: map[string]string{
			"ca.crt": authority.Certificate, "tls.crt": issued.Certificate, "tls.key": issued.Key}}
	}
}
