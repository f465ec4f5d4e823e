package admin

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// OutageDiagnosis is the result of DiagnoseOutage.
type OutageDiagnosis struct {
	State OutageState
	// witness is the address of a broker that reported State.
	witness string
	// voters is the size of the voter set. If that is unknown, it is 0 and unreachable names brokers.
	voters      int
	unreachable []string
}

// Summary describes a confirmed outage.
func (d OutageDiagnosis) Summary() string {
	text := "no controller quorum: the broker at " + d.witness + " cannot reach an active controller"
	kind := "voter"
	if d.voters == 0 {
		kind = "broker"
	}
	switch last := len(d.unreachable) - 1; {
	case last == 0:
		text += fmt.Sprintf("; %s %s is unreachable from here", kind, d.unreachable[0])
	case last > 0:
		text += fmt.Sprintf("; %ss %s and %s are unreachable from here",
			kind, strings.Join(d.unreachable[:last], ", "), d.unreachable[last])
	}
	return text
}

// Remedy says how to restore the quorum in a confirmed outage.
func (d OutageDiagnosis) Remedy() string {
	majority := "a majority of the voters"
	if d.voters > 0 {
		majority = fmt.Sprintf("%d of the %d voters", d.voters/2+1, d.voters)
	}
	return majority + " must be running and connected to each other: start them, or check their " +
		`logs; if they are permanently lost, see "Recover from a lost quorum" in docs/operate/recovery.md`
}

// IsOutageSymptom reports whether a lost quorum could have caused an error.
func IsOutageSymptom(err error) bool {
	if shards, ok := errors.AsType[*kadm.ShardErrors](err); ok && len(shards.Errs) > 0 {
		return IsOutageSymptom(shards.Errs[0].Err)
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op.Op == "dial" || op.Timeout()
	}
	return slices.ContainsFunc([]error{context.DeadlineExceeded, kgo.ErrRecordTimeout,
		kerr.RequestTimedOut, kerr.NotController, kerr.LeaderNotAvailable, kerr.NotLeaderForPartition,
		kerr.BrokerNotAvailable, kerr.CoordinatorNotAvailable, kerr.CoordinatorLoadInProgress,
		kerr.NotEnoughReplicas, kerr.NotEnoughReplicasAfterAppend,
	}, func(symptom error) bool { return errors.Is(err, symptom) })
}
