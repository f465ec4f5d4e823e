package server_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/dev/testkit/suite"
	"odradek/sim"
)

// electUnclean requests an unclean election, as `odradek cluster recover` does.
func (r *diskRig) electUnclean() kafka.ErrorCode {
	r.cluster.WaiveCommittedRecords("orders")
	response := r.call(r.controller(), &kmsg.ElectLeadersRequest{Version: 2, ElectionType: 1,
		TimeoutMillis: 1000,
		Topics:        []kmsg.ElectLeadersRequestTopic{{Topic: "orders", Partitions: []int32{0}}}})
	return kafka.ErrorCode(response.(*kmsg.ElectLeadersResponse).Topics[0].Partitions[0].ErrorCode)
}

// expectEmptyStart checks that the partition stays offline until an operator accepts its loss, and
// then keeps new records.
func (r *diskRig) expectEmptyStart() {
	r.t.Helper()
	r.expectOffline()
	if code := r.electUnclean(); code != kafka.None {
		r.t.Fatalf("the unclean election fails with %v: %+v", code, r.partition())
	}
	clear(r.acknowledged)
	r.expectOnline()
	r.await("the leader reports its recovery",
		func() bool { return r.partition().RecoveryState == record.Recovered })
	r.produce()
	if len(r.acknowledged) != 1 {
		r.t.Fatal("the partition rejects records")
	}
	r.losePower()
	r.start()
	r.expectOnline()
}

// Each loss happens twice, because accepting one must not accept the next.
func TestLostLogStartsEmptyOnlyAfterAnUncleanElection(t *testing.T) {
	suite.LongOnly(t)
	removeDir := func(r *diskRig, _ int) {
		for _, d := range r.node.Disks() {
			d.RemoveAll(ordersDir)
		}
	}
	replaceDisk := func(r *diskRig, home int) {
		r.node.LogDirs[home] = r.node.AddDisk(r.node.LogDirs[home].Path + "-new")
	}
	removeDisk := func(r *diskRig, home int) {
		r.node.LogDirs = slices.Delete(slices.Clone(r.node.LogDirs), home, home+1)
	}
	replaceVolume := func(r *diskRig, _ int) {
		r.emptyDisk(r.node)
	}
	one, three := []string{"/a"}, []string{"/a", "/b", "/c"}
	for _, c := range []struct {
		name string
		rigOptions
		lose func(r *diskRig, home int)
	}{
		{"volume", rigOptions{cluster: true}, replaceVolume},
		{"directory", rigOptions{cluster: true}, removeDir},
		{"replaced disk", rigOptions{cluster: true, dataDirs: three}, replaceDisk},
		{"removed disk", rigOptions{cluster: true, dataDirs: three}, removeDisk},
		{"standalone directory", rigOptions{}, removeDir},
		{"standalone directory on several disks", rigOptions{dataDirs: three}, removeDir},
		{"standalone only data disk", rigOptions{dataDirs: one}, replaceDisk},
		{"standalone replaced disk", rigOptions{dataDirs: three}, replaceDisk},
		{"standalone removed disk", rigOptions{dataDirs: three}, removeDisk},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newDiskRig(t, c.rigOptions)
			r.create()
			r.expectOnline()
			r.produce()
			for _, stop := range []func(){r.stop, r.losePower} {
				home := r.home()
				stop()
				c.lose(r, home)
				r.start()
				r.expectEmptyStart()
			}
		})
	}
}

// A partition that is marked as lost returns with its directory.
func TestRestoredDirectoryNeedsNoElection(t *testing.T) {
	for _, o := range []rigOptions{{}, {cluster: true}, {dataDirs: []string{"/a", "/b"}}} {
		r := newDiskRig(t, o)
		r.create()
		r.expectOnline()
		r.produce()
		home := sim.LogDir{Disk: r.node.Disk()}
		if o.dataDirs != nil {
			home = r.node.LogDirs[r.home()]
		}
		r.stop()
		restore := backUpDir(home.Disk, ordersDir)
		home.Disk.RemoveAll(ordersDir)
		r.start()
		r.expectOffline()
		r.stop()
		restore()
		r.start()
		r.expectOnline()
	}
}

func TestAllReplicasLost(t *testing.T) {
	r := newDiskRig(t, rigOptions{cluster: true})
	r.create()
	r.assign(rigTimeout, 1, 2)
	r.produce()
	r.stop()
	r.peer.Kill()
	r.node.Disk().RemoveAll(ordersDir)
	r.peer.Disk().RemoveAll(ordersDir)
	r.startNode(r.peer)
	r.start()
	r.expectEmptyStart()
	r.await("the ISR is complete", func() bool { return len(r.partition().ISR) == 2 })
}

// A replica with records is better than an empty log.
func TestUncleanElectionPrefersAnOutdatedReplicaToALostOne(t *testing.T) {
	r := newDiskRig(t, rigOptions{cluster: true})
	r.create()
	r.assign(rigTimeout, 1, 2)
	r.produce()
	r.stop()
	r.peer.Kill()
	r.peer.Disk().RemoveAll(ordersDir)
	r.startNode(r.peer)
	r.start()
	r.expectOffline()
	r.electUnclean()
	r.expectOnline()
	if strings.Contains(r.messages.String(), "replacing a lost log") {
		t.Error("a replica has started empty")
	}
}
