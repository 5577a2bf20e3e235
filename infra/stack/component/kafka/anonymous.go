package kafka

import (
	"slices"

	"weir/infra/stack/component"
	"weir/infra/stack/config"
)

// checkAnonymous requires kafka.allowAnonymous for a cluster that other hosts can use without credentials. It also
// warns about an unnecessary one, which would let a later edit open the cluster.
func checkAnonymous(c config.Config, w *component.Warnings) {
	const path = "kafka.allowAnonymous"
	k := c.Kafka
	open := c.KafkaSpec().AdmitsAnonymous()
	exposed := slices.ContainsFunc(c.Machines, func(m config.Machine) bool { return !m.Container })
	switch {
	case k.AllowAnonymous && !open:
		w.Network.Add(path, "has no effect, because clients must authenticate; remove it")
	case open && exposed && !k.AllowAnonymous && !k.Plain:
		w.Unsafe.Add(path, "is required, because clients can connect without credentials; "+
			"add allowAnonymous: true under kafka, or secure the cluster (docs/security.md)")
	}
}
