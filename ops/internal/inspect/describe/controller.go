package describe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/message/hint"
	"weir/provision/remote/address"
)

// Controller describes one dedicated controller. Its JSON form is stable: fields are only ever added.
type Controller struct {
	status.Controller
	// Address is the host:port that brokers and other controllers connect to.
	Address string `json:"address"`
	// Leader is the ID of the active controller, or -1 if it is unknown.
	Leader  int32          `json:"leader"`
	Service status.Service `json:"service"`
	// KafkaVersion is the running Kafka version, or otherwise the installed one. It is empty if unknown.
	KafkaVersion string        `json:"kafkaVersion,omitempty"`
	Disks        []status.Disk `json:"disks"`
	Problems     []string      `json:"problems,omitempty"`
}

// FindController resolves a controller ID or machine name to the machine of a dedicated controller.
func FindController(s *opsconn.Session, name string) (machine string, err error) {
	if s.Cluster.Kafka == nil {
		return "", opsconn.ErrNoKafka
	}
	declared := s.Cluster.Kafka.Controllers
	switch {
	case declared == nil && s.IsKRaft():
		return "", hint.Wrap(errors.New("the cluster runs in combined mode and has no dedicated controllers"),
			"use `ops describe broker ID`")
	case declared == nil:
		return "", errors.New("the stack has no dedicated controllers")
	}
	var known []string
	for _, machine := range slices.Sorted(maps.Keys(declared.Members)) {
		id := strconv.Itoa(int(declared.Members[machine]))
		if name == machine || name == id {
			return machine, nil
		}
		known = append(known, fmt.Sprintf("%s (%s)", id, machine))
	}
	return "", fmt.Errorf("unknown controller %q (available: %s)", name, strings.Join(known, ", "))
}

// InspectController describes the dedicated controller on machine, which must have one.
func InspectController(ctx context.Context, s *opsconn.Session, machine string) Controller {
	return controllerOf(status.Collect(ctx, s), machine, s.Cluster.Kafka.Controllers.Port, s.Cluster.Kafka.Controllers.DataDir)
}

func controllerOf(found status.Status, machine string, port int, dir string) Controller {
	c := Controller{Leader: -1, Disks: []status.Disk{}}
	for _, one := range found.Kafka.Controllers {
		if one.Machine == machine {
			c.Controller = one
		}
		if one.State == "leader" {
			c.Leader = one.ID
		}
	}
	for _, m := range found.Machines {
		if m.Name != machine {
			continue
		}
		c.Address, c.KafkaVersion = address.WithPort(m.Address, port), m.KafkaVersion
		for _, d := range m.Disks {
			if d.Path == dir {
				c.Disks = append(c.Disks, d)
			}
		}
		c.Service, _ = m.Service(inventory.ControllerService)
		if !m.Reachable {
			c.Problems = append(c.Problems, fmt.Sprintf("machine %s is unreachable: %s", m.Name, m.Cause()))
		}
	}
	if !c.Works && len(c.Problems) == 0 {
		c.Problems = append(c.Problems, fmt.Sprintf("controller %d: %s", c.ID, c.State))
	}
	return c
}

// WriteController writes c as human-readable text.
func WriteController(w io.Writer, c Controller, style table.Style) error {
	t := fields(style)
	role, behind := c.State, "unknown"
	switch {
	case c.State == "leader":
		role = "leader"
	case c.Works && c.Leader >= 0:
		role = fmt.Sprintf("follower (leader is %d)", c.Leader)
	}
	if c.BehindSeconds != nil {
		behind = table.Seconds(*c.BehindSeconds)
	}
	t.Row("controller", fmt.Sprintf("%d on %s: %s", c.ID, c.Machine, role))
	t.Row("address", c.Address)
	t.Row("service", service(c.Service))
	t.Row("lag", behind)
	t.Row("version", cmp.Or(c.KafkaVersion, "unknown"))
	for _, d := range c.Disks {
		t.Row("directory", fmt.Sprintf("%s: %s free of %s", d.Path, table.Bytes(d.FreeBytes), table.Bytes(d.TotalBytes)))
	}
	_, err := t.WriteTo(w)
	return err
}
