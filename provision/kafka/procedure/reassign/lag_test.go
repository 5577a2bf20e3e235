package reassign

import (
	"testing"
	"time"

	"weir/provision/fleet/progress"
	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
)

func TestBatch_StallAndItsCause(t *testing.T) {
	// The partition has three replicas, and a fourth while it moves. Broker 0 leads.
	v := view(4, []int32{0, 1, 3, 2})
	m := Move{Topic: "t", From: []int32{0, 1, 2}, To: []int32{0, 1, 3}}
	for _, c := range []struct {
		name string
		// written and copied are in MiB per second; retention deletes 500 MiB of the leader's log once.
		written, copied, rate int64
		retention             bool
		stalled               bool
		throttle              int
	}{
		{name: "catching up", written: 2, copied: 4, rate: 10},
		{name: "growing but falling behind", written: 4, copied: 2, rate: 10, stalled: true, throttle: 18},
		{name: "retention is not progress", written: 4, copied: 2, rate: 10, retention: true, stalled: true, throttle: 18},
		{name: "idle with a generous throttle", rate: 10, stalled: true},
		{name: "unthrottled", written: 4, copied: 2, stalled: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			start := time.Unix(0, 0)
			meter := progress.NewMeter(start, progress.StallTimeout)
			monitor := loadMonitor{window: meter.Window()}
			disk := func(mib int64) adminapi.Disk {
				return adminapi.Disk{Partitions: map[rawrequest.Partition]adminapi.Replica{m.partition(): {Bytes: mib * mebibyte}}}
			}
			for second := range int64(31) {
				leader := 1000 + second*c.written
				if c.retention && second > 29 {
					leader -= 500
				}
				now, status := start.Add(time.Duration(second)*time.Second), batchStatus{
					pending: 1, disks: map[int32]adminapi.Disk{0: disk(leader), 3: disk(second * c.copied)},
					copies: []replicaCopy{{logKey{m.partition(), 0, false}, logKey{m.partition(), 3, false}}},
					flows:  throttledFlows(v, []Move{m}, nil),
				}
				meter.Record(now, []progress.Work{status.work()})
				monitor.add(now, status)
			}
			cause, throttle := monitor.diagnose("", c.rate*mebibyte)
			if meter.Stalled() != c.stalled || throttle != c.throttle {
				t.Errorf("stalled %t, throttle %d (%s); want %t, %d", meter.Stalled(), throttle, cause, c.stalled, c.throttle)
			}
		})
	}
}

func TestThrottledFlows_WildcardCountsEveryPartition(t *testing.T) {
	declared := []inventory.Topic{{Name: "t", Config: map[string]string{adminapi.LeaderReplicas: "*"}}}
	flows := throttledFlows(view(3, []int32{0, 1, 2}, []int32{0, 1}), nil, declared)
	if len(flows) != 2 || flows[0].readers != 2 || flows[1].readers != 1 {
		t.Errorf("got %+v, want the followers of both partitions", flows)
	}
}

func TestDiskStatus_BrokerDownIsNotDone(t *testing.T) {
	status := diskStatus(nil, []DiskMove{{Broker: 1, Topic: "t", From: "/a", To: "/b"}})
	if status.pending != 1 || status.blocker != "broker 1 is down" {
		t.Errorf("got %+v, want a pending move and the broker", status)
	}
}
