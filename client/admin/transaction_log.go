package admin

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

const transactionLog = "__transaction_state"

// CheckTransactionLog fails if a partition of the transaction log is offline. ListTransactions
// silently omits the transactional IDs of such a partition, so their transactions would appear to
// hang. The check is skipped if the user is not authorized to describe the topic.
func CheckTransactionLog(ctx context.Context, adm *kadm.Client) error {
	metadata, err := adm.Metadata(ctx, transactionLog)
	if err != nil && !errors.Is(err, kerr.TopicAuthorizationFailed) {
		return wrap("describe topic "+transactionLog, err)
	}
	for _, p := range metadata.Topics[transactionLog].Partitions.Sorted() {
		if p.Leader < 0 {
			return &Error{Op: "query the transaction coordinators", Err: kerr.CoordinatorNotAvailable,
				Detail: fmt.Sprintf("%s partition %d has no leader", transactionLog, p.Partition)}
		}
	}
	return nil
}
