package deploy

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// manifest is a Kubernetes object of any kind, reduced to the fields that the tests read.
type manifest struct {
	Kind     string
	Metadata struct{ Name, Namespace string }
	Data     map[string]string
	Spec     struct {
		Replicas, MaxUnavailable         int
		ServiceName, PodManagementPolicy string
		PublishNotReadyAddresses         bool
		Groups                           any
		PodMetricsEndpoints              []struct {
			Relabelings []struct{ Replacement string }
		}
		Template struct {
			Metadata any
			Spec     podSpec
		}
	}
}

type podSpec struct {
	Containers []struct {
		Command []string
		Env     []struct {
			Name, Value string
			ValueFrom   struct {
				FieldRef         struct{ FieldPath string }
				ResourceFieldRef struct{ Resource string }
			}
		}
		Ports []struct {
			Name          string
			ContainerPort json.Number
		}
		VolumeMounts                  []struct{ Name, MountPath string }
		LivenessProbe, ReadinessProbe struct{ HTTPGet struct{ Path, Port string } }
	}
	Volumes []struct {
		Name      string
		ConfigMap struct{ Name string }
		Secret    struct{ SecretName string }
	}
}

// release holds the manifests of a Helm release, keyed by KIND/NAME.
type release map[string]manifest

// render runs helm template for the release odradek in the namespace data.
func render(t *testing.T, args ...string) release {
	text := run(t, "helm", append([]string{"template", "odradek", "./helm", "-n", "data"}, args...)...)
	r := release{}
	for decoder := yaml.NewDecoder(strings.NewReader(text)); ; {
		var document any
		err := decoder.Decode(&document)
		if err == io.EOF {
			return r
		}
		check(t, err)
		// via JSON, which matches camelCase keys without struct tags
		encoded, err := json.Marshal(document)
		check(t, err)
		var m manifest
		check(t, json.Unmarshal(encoded, &m))
		r[m.Kind+"/"+m.Metadata.Name] = m
	}
}

// cluster creates the pods of the StatefulSet, with one CPU each.
func (r release) cluster(t *testing.T) *cluster {
	c, set := newCluster(t), r["StatefulSet/odradek"]
	pod, service := set.Spec.Template.Spec, r["Service/"+set.Spec.ServiceName].Metadata
	spec, ports := pod.Containers[0], map[string]string{}
	for _, p := range spec.Ports {
		ports[p.Name] = p.ContainerPort.String()
	}
	files := map[string]map[string]string{}
	for _, v := range pod.Volumes {
		if files[v.Name] = r["ConfigMap/"+v.ConfigMap.Name].Data; v.Secret.SecretName != "" {
			files[v.Name] = r["Secret/"+v.Secret.SecretName].Data
		}
	}
	for i := range set.Spec.Replicas {
		name := fmt.Sprint(set.Metadata.Name, "-", i)
		n := c.add(fmt.Sprintf("%s.%s.%s.svc.cluster.local", name, service.Name, service.Namespace),
			slices.Collect(maps.Values(ports))...)
		live, ready := spec.LivenessProbe.HTTPGet, spec.ReadinessProbe.HTTPGet
		n.live = "http://:" + ports[live.Port] + live.Path
		n.ready = "http://:" + ports[ready.Port] + ready.Path
		n.command = spec.Command
		fields := map[string]string{"metadata.name": name, "requests.cpu": "1"}
		var references []string
		for _, e := range spec.Env {
			value := cmp.Or(strings.NewReplacer(references...).Replace(e.Value),
				fields[e.ValueFrom.FieldRef.FieldPath], fields[e.ValueFrom.ResourceFieldRef.Resource])
			references = append(references, "$("+e.Name+")", value)
			n.env = append(n.env, e.Name+"="+value)
		}
		dirs := map[string]string{}
		for _, m := range spec.VolumeMounts {
			dirs[m.Name] = n.mount(m.MountPath)
		}
		for volume, dir := range dirs {
			for file, text := range files[volume] {
				writeFile(t, dir, file, n.localize(text))
			}
		}
	}
	return c
}
