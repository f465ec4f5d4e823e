package admin

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

const transactionLog = "__transaction_state"

// CheckTransactionLog fails if a partition of the transaction log is offline. No broker then lists
// its transactional IDs or reports an error, so their transactions would appear to hang. A user who
// may not describe the topic gets no check.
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
