package admin

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// Clients send a per-broker config change to that broker. The controller cannot read the broker's
// files, so the broker validates key stores before forwarding the request. Source: Kafka,
// ConfigAdminManager.

// forwardWithTLS is forward for a node with TLS listeners. A resource with an invalid key store is
// removed from the request and fails with INVALID_REQUEST.
//
//sim:unreached the simulator has no TLS
func (h *Handler) forwardWithTLS(t *task.Task, q *session.Request) kmsg.Response {
	switch body := q.Body.(type) {
	case *kmsg.AlterConfigsRequest:
		return h.alterWithTLS(t, q.Caller, body)
	case *kmsg.IncrementalAlterConfigsRequest:
		return h.alterIncrementallyWithTLS(t, q.Caller, body)
	}
	return h.cluster.SendToController(t, q.Caller, q.Body)
}

//sim:unreached the simulator has no TLS
func (h *Handler) alterWithTLS(t *task.Task, caller *kafka.Caller,
	body *kmsg.AlterConfigsRequest) kmsg.Response {
	var rejected []kmsg.AlterConfigsResponseResource
	isOwn := func(r kmsg.AlterConfigsRequestResource) bool {
		return h.isOwnResource(r.ResourceType, r.ResourceName)
	}
	if at := slices.IndexFunc(body.Resources, isOwn); at >= 0 {
		trial := *body
		trial.Resources, trial.ValidateOnly = body.Resources[at:at+1], false
		records, _ := controller.AlterConfigs(controller.ViewOf(h.Context), caller, &trial)
		trial.ValidateOnly = true
		tried, ok := h.cluster.SendToController(t, caller, &trial).(*kmsg.AlterConfigsResponse)
		if !ok || len(tried.Resources) != 1 {
			return nil
		}
		if r := &tried.Resources[0]; !h.checkKeystores(t, records, &r.ErrorCode, &r.ErrorMessage) {
			rejected, body.Resources = tried.Resources, slices.DeleteFunc(body.Resources, isOwn)
		}
	}
	response := h.cluster.SendToController(t, caller, body)
	if altered, ok := response.(*kmsg.AlterConfigsResponse); ok {
		altered.Resources = append(altered.Resources, rejected...)
	}
	return response
}

//sim:unreached the simulator has no TLS
func (h *Handler) alterIncrementallyWithTLS(t *task.Task, caller *kafka.Caller,
	body *kmsg.IncrementalAlterConfigsRequest) kmsg.Response {
	var rejected []kmsg.IncrementalAlterConfigsResponseResource
	isOwn := func(r kmsg.IncrementalAlterConfigsRequestResource) bool {
		return h.isOwnResource(r.ResourceType, r.ResourceName)
	}
	if at := slices.IndexFunc(body.Resources, isOwn); at >= 0 {
		trial := *body
		trial.Resources, trial.ValidateOnly = body.Resources[at:at+1], false
		records, _ := controller.IncrementalAlterConfigs(controller.ViewOf(h.Context), caller, &trial)
		trial.ValidateOnly = true
		tried, ok := h.cluster.SendToController(t, caller, &trial).(*kmsg.IncrementalAlterConfigsResponse)
		if !ok || len(tried.Resources) != 1 {
			return nil
		}
		if r := &tried.Resources[0]; !h.checkKeystores(t, records, &r.ErrorCode, &r.ErrorMessage) {
			rejected, body.Resources = tried.Resources, slices.DeleteFunc(body.Resources, isOwn)
		}
	}
	response := h.cluster.SendToController(t, caller, body)
	if altered, ok := response.(*kmsg.IncrementalAlterConfigsResponse); ok {
		altered.Resources = append(altered.Resources, rejected...)
	}
	return response
}

//sim:unreached the simulator has no TLS
func (h *Handler) isOwnResource(kind kmsg.ConfigResourceType, name string) bool {
	return kind == kmsg.ConfigResourceTypeBroker && name == strconv.Itoa(int(h.Node.NodeID))
}

// checkKeystores reports whether this broker's config records are valid, and sets code and message
// if not. On entry, code holds the controller's validation result. If that is an error, no file is
// opened, so an unauthorized caller cannot probe the broker's files.
//
//sim:unreached the simulator has no TLS
func (h *Handler) checkKeystores(t *task.Task, records []record.Record, code *int16,
	message **string) bool {
	if *code != 0 {
		return false
	}
	layers := controller.ViewOf(h.Context).Layers()
	altered := alteredSettings{layers.Broker, records}
	layers.Broker = altered
	for _, listener := range h.Node.TLSListeners() {
		if !altered.touches(config.ListenerSetting(listener, "ssl.")) {
			continue
		}
		var err error
		settings := layers.TLS(listener)
		h.World.OnWorker(t, func() { err = h.keystores.Check(listener, settings) })
		if err != nil {
			*code = int16(kafka.ErrInvalidRequest)
			*message = kmsg.StringPtr(fmt.Sprintf("listener %s: %v", listener, err))
			return false
		}
	}
	return true
}

// alteredSettings overlays ConfigRecords on a broker's settings.
type alteredSettings struct {
	before  config.Overrides
	records []record.Record
}

// Get implements config.Overrides.
//
//sim:unreached the simulator has no TLS
func (a alteredSettings) Get(name string) (string, bool) {
	for _, r := range a.records {
		if change, ok := r.(*record.ConfigRecord); ok && change.Name == name {
			if change.Value == nil {
				return "", false
			}
			return *change.Value, true
		}
	}
	return a.before.Get(name)
}

//sim:unreached the simulator has no TLS
func (a alteredSettings) touches(prefix string) bool {
	return slices.ContainsFunc(a.records, func(r record.Record) bool {
		change, ok := r.(*record.ConfigRecord)
		return ok && strings.HasPrefix(change.Name, prefix)
	})
}

// Keystores validates TLS settings before they are stored.
type Keystores interface {
	Check(listener string, settings config.TLS) error
}
