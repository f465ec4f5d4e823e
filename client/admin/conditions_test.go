package admin

import (
	"context"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/protocol/dirstate"
)

// reportingBroker responds to DescribeLogDirs.
type reportingBroker struct {
	impaired   dirstate.Report
	conditions dirstate.Conditions
}

func (b reportingBroker) Request(context.Context, kmsg.Request) (kmsg.Response, error) {
	response := kmsg.NewPtrDescribeLogDirsResponse()
	b.impaired.Write(&response.UnknownTags)
	b.conditions.Write(&response.UnknownTags)
	return response, nil
}

func TestHealthReportsConditions(t *testing.T) {
	full, stalled := dirstate.Entry{Name: "/a", State: dirstate.Full},
		dirstate.Entry{Name: "/b", State: dirstate.Stalled}
	for _, c := range []struct {
		broker             reportingBroker
		problems, warnings []string
	}{
		{},
		{broker: reportingBroker{impaired: dirstate.Report{full, stalled}},
			problems: []string{"the disk of broker 1 is full: /a", "broker 1 has a stalled disk: /b"}},
		{broker: reportingBroker{dirstate.Report{full}, dirstate.OutOfInodes},
			problems: []string{"broker 1 has no free inodes for /a"}},
		{broker: reportingBroker{impaired: dirstate.Report{{State: dirstate.Stalled}}},
			problems: []string{"broker 1 cannot apply metadata"}},
		{broker: reportingBroker{conditions: dirstate.OutOfDescriptors | dirstate.StrayLogs},
			problems: []string{"broker 1 is out of file descriptors"},
			warnings: []string{"broker 1 has set logs aside in *-stray directories"}},
		{broker: reportingBroker{conditions: dirstate.ClockDisagrees | dirstate.ClockFarOff},
			problems: []string{"broker 1 " + clockDisagrees}},
		{broker: reportingBroker{conditions: dirstate.RemoteStorageFailing},
			warnings: []string{"broker 1 cannot upload or read some records in remote storage; its log " +
				"has the cause and the remedy"}},
	} {
		h := HealthOf(&kadm.Metadata{Brokers: kadm.BrokerDetails{{NodeID: 1}}})
		if err := h.Brokers[1].probeDirs(t.Context(), c.broker); err != nil {
			t.Fatal(err)
		}
		got := [][]string{summaries(h.Problems()), summaries(h.Warnings())}
		if diff := cmp.Diff([][]string{c.problems, c.warnings}, got); diff != "" {
			t.Errorf("%+v: %s", c.broker, diff)
		}
	}
}

func TestAWrongControllerClockIsAProblem(t *testing.T) {
	h := HealthOf(&kadm.Metadata{})
	h.Quorum.State = &QuorumState{}
	dirstate.WrongClocks{4}.Write(&h.Quorum.State.UnknownTags)
	if got := summaries(h.Problems()); !slices.Contains(got, "controller 4 "+clockDisagrees) {
		t.Errorf("problems: %q", got)
	}
}

func summaries(problems []Problem) (all []string) {
	for _, p := range problems {
		all = append(all, p.Summary)
	}
	return all
}
