package admin

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/metadata/config"
)

// rejectCordons removes the resources with an invalid cordoned.log.dirs from a request, because the
// controller does not know a broker's directories. It returns a function that adds their errors to
// the controller's response.
func (h *Handler) rejectCordons(request kmsg.Request) (complete func(kmsg.Response)) {
	var rejected []kmsg.AlterConfigsResponseResource
	rejects := func(kind kmsg.ConfigResourceType, broker, name string, value *string) bool {
		if kind != kmsg.ConfigResourceTypeBroker || broker == "" || name != config.CordonedLogDirs ||
			value == nil {
			return false
		}
		r := kmsg.AlterConfigsResponseResource{ResourceType: kind, ResourceName: broker}
		r.ErrorCode, r.ErrorMessage = controller.ViewOf(h.Context).CheckCordonRequest(broker, *value)
		if r.ErrorCode != 0 {
			rejected = append(rejected, r)
		}
		return r.ErrorCode != 0
	}
	switch q := request.(type) {
	case *kmsg.AlterConfigsRequest:
		q.Resources = slices.DeleteFunc(q.Resources, func(r kmsg.AlterConfigsRequestResource) bool {
			return slices.ContainsFunc(r.Configs, func(c kmsg.AlterConfigsRequestResourceConfig) bool {
				return rejects(r.ResourceType, r.ResourceName, c.Name, c.Value)
			})
		})
	case *kmsg.IncrementalAlterConfigsRequest:
		q.Resources = slices.DeleteFunc(q.Resources,
			func(r kmsg.IncrementalAlterConfigsRequestResource) bool {
				return slices.ContainsFunc(r.Configs,
					func(c kmsg.IncrementalAlterConfigsRequestResourceConfig) bool {
						adds := c.Op == kmsg.IncrementalAlterConfigOpSet ||
							c.Op == kmsg.IncrementalAlterConfigOpAppend
						return adds && rejects(r.ResourceType, r.ResourceName, c.Name, c.Value)
					})
			})
	}
	return func(response kmsg.Response) {
		switch r := response.(type) {
		case *kmsg.AlterConfigsResponse:
			r.Resources = append(r.Resources, rejected...)
		case *kmsg.IncrementalAlterConfigsResponse:
			for _, one := range rejected {
				r.Resources = append(r.Resources, kmsg.IncrementalAlterConfigsResponseResource(one))
			}
		}
	}
}
