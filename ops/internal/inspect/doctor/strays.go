package doctor

import (
	"context"
	"slices"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/kafka/data/storage"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// Strays records advice for each installed broker that has stray directories, because nothing else frees their space.
func (r *Report) Strays(ctx context.Context, s *opsconn.Session, machines []status.Machine) {
	ctx, cancel := timeout.Limit(ctx, machineTimeout)
	defer cancel()
	found, errs := parallel.Try(machines, func(m status.Machine) (storage.Strays, error) {
		if !slices.ContainsFunc(m.Services, func(v status.Service) bool { return v.Component == inventory.KafkaService && v.Load == "loaded" }) {
			return nil, nil
		}
		all, err := storage.BrokerDisk(s.On(m.Name), "", s.Cluster.Kafka.LogDirs(m.Name)).Strays(ctx)
		return slices.DeleteFunc(all, storage.Stray.OfCanary), err // the next rolling restart deletes those
	})
	for i, m := range machines {
		if errs[i] != nil {
			r.Skip("machine", m.Name, "cannot look for stray directories: "+errs[i].Error())
		} else if len(found[i]) > 0 {
			r.Advise("machine", m.Name, "the broker has "+found[i].String()+", which Kafka never deletes",
				"run `ops disk free "+m.Name+"`, which checks each one and prompts (docs/data.md#stray-directories)")
		}
	}
}
