package policy

import (
	"weir/provision/kafka"
	"weir/provision/kafka/procedure"
)

// versionSince returns the declared Kafka version, with its protocol capped at the oldest of the previous
// versions. upgraded reports whether some brokers may still be running a different version.
func versionSince(now kafka.Spec, previous []kafka.Spec) (version kafka.Version, upgraded bool, err error) {
	version, _ = kafka.LookUp(now.Version) // Validate has already rejected unknown versions
	for _, old := range previous {
		if err := now.Moved(old); err != nil && len(old.Brokers) > 0 {
			return version, true, err
		}
		if old.Version == now.Version {
			continue
		}
		if old.Mode != now.Mode || (len(old.ZooKeeper) > 0) != (len(now.ZooKeeper) > 0) {
			err = procedure.Check(procedure.Migration, procedure.Upgrade, "VERSION", old.Version)
		} else if now.Mode == kafka.KRaft && len(now.ZooKeeper) > 0 {
			err = procedure.Check(procedure.DualWrite, procedure.Upgrade, "VERSION", old.Version)
		}
		if err != nil {
			return version, true, err
		}
		if v, _ := kafka.LookUp(old.Version); version.Protocol.IsAtLeast(v.Protocol) {
			version.Protocol = v.Protocol
		}
		upgraded = true
	}
	return version, upgraded || len(previous) == 0, nil
}
