package spark

import (
	"fmt"

	"weir/infra/stack/component"
	"weir/infra/stack/config"
	"weir/infra/stack/validate"
	"weir/provision/machine/systemd"
	"weir/provision/spark"
)

// Validate implements [component.Component].
func (Component) Validate(c *validate.Checker) {
	s := c.Config.Spark
	if s.Master == "" && len(c.Config.Machines) > 0 {
		s.Master = c.Config.Machines[0].Name
	}
	c.MachineRef("spark.master", s.Master)
	for i, name := range s.Workers {
		c.MachineRef(fmt.Sprintf("spark.workers[%d]", i), name)
	}
	if len(s.Workers) == 0 {
		for _, m := range c.Config.Machines {
			s.Workers = append(s.Workers, m.Name)
		}
	}
	if s.Cores < 0 {
		c.Add("spark.cores", "must be greater than 0, got %d; omit it to use all CPU cores", s.Cores)
	}
	systemd.CheckHeap("spark.memory", s.Memory, &c.Problems)
	c.Settings("spark.config", s.Config, nil)
}

// ValidateSpec implements [component.Server].
func (Component) ValidateSpec(c *validate.Checker) {
	c.AddSpecProblems(validate.Section{Key: "spark"}, spark.Validate(Spec(*c.Config)))
}

// Warn does nothing, because the component has no warnings.
func (Component) Warn(config.Config, *component.Warnings) {}
