package admin

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

// unregisterControllerFrom is the first metadata.version with UnregisterController, 4.4-IV2.
const unregisterControllerFrom = 33

// CanUnregisterControllers reports whether the cluster can delete a controller's registration.
func CanUnregisterControllers(ctx context.Context, client *kgo.Client) (bool, error) {
	features, err := DescribeFeatures(ctx, AnyBroker(client))
	return features[MetadataVersion].Level >= unregisterControllerFrom, err
}

// UnregisterController deletes a controller's registration, and reports whether there was one. A
// controller that is still running registers again.
func UnregisterController(ctx context.Context, client *kgo.Client, id int32) (bool, error) {
	op := fmt.Sprint("unregister controller ", id)
	q := kmsg.NewPtrUnregisterControllerRequest()
	q.ControllerID = id
	response, err := q.RequestWith(ctx, AnyBroker(client))
	switch {
	case err != nil:
		return false, wrap(op, err)
	case response.ErrorCode == int16(kafka.ErrControllerIDNotRegistered):
		return false, nil
	}
	return response.ErrorCode == 0, ResponseError(op, response.ErrorCode, response.ErrorMessage)
}
