package records

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/schema"
	"odradek/schema/serde"
)

const orderFlag = "oneof-fields-last"

// orderKeys gives Protobuf keys the order of fields that the flag selects, or else the topic's.
func (o *produce) orderKeys(ctx context.Context, command *cobra.Command, client *kgo.Client) {
	search := admin.KeySearch{Client: client, Topic: o.topic, Timeout: o.Timeout}
	keys := &serde.KeyEncoder{Search: search.Find,
		Chosen: command.Flags().Changed(orderFlag), OneofsLast: o.oneofsLast}
	o.keys.appendKey = func(prefix []byte, m schema.Message, document []byte) ([]byte, error) {
		key, err := keys.Append(ctx, prefix, m, document)
		if errors.Is(err, serde.ErrKeyOrder) {
			return nil, fmt.Errorf("%v; pass --%s for the bytes and partitions of release 0.4 and Go "+
				"clients, or --%[2]s=false for those of Java and Python clients", err, orderFlag)
		}
		if keys.HasBegun {
			o.notes.reordered.Store(true)
		}
		return key, err
	}
}
