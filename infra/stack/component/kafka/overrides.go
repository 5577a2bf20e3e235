package kafka

import (
	"fmt"
	"slices"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/carry"
	"weir/infra/stack/config"
	"weir/infra/stack/validate"
	"weir/infra/weir"
	"weir/provision/kafka"
)

func overridePath(i int) string { return fmt.Sprintf("kafka.overrides[%d]", i) }

// checkOverrides checks the machines and the reserved settings of each override. Package kafka checks the values.
func checkOverrides(c *validate.Checker, k *config.Kafka) {
	managed := managedSettingsOf(k)
	managed["log.dir"], managed["log.dirs"] = "dataDirs", "dataDirs"
	for i, o := range k.Overrides {
		for n, name := range o.Machines {
			c.MachineRef(fmt.Sprintf("%s.machines[%d]", overridePath(i), n), name)
		}
		c.Settings(overridePath(i)+".config", o.Config, managed)
	}
}

// excludeFromOverrides removes machines from the overrides, and drops the overrides that lose their last machine.
func excludeFromOverrides(k *config.Kafka, excluded func(string) bool) {
	var kept []config.Override
	for _, o := range k.Overrides {
		listed := len(o.Machines)
		if o.Machines = slices.DeleteFunc(o.Machines, excluded); len(o.Machines) > 0 || listed == 0 {
			kept = append(kept, o)
		}
	}
	k.Overrides = kept
}

// overridesInput returns the "overrides" input.
func overridesInput(all []kafka.Override) weir.KafkaOverrideArrayInput {
	var list weir.KafkaOverrideArray
	for _, o := range all {
		args := weir.KafkaOverrideArgs{Machines: pulumi.ToStringArray(o.Machines)}
		carry.Copy(&args, o)
		list = append(list, args)
	}
	return list
}

// dataDirsByMachine returns the log directories of the brokers that do not use the cluster-wide ones.
func dataDirsByMachine(spec kafka.Spec) (all map[string][]string) {
	for _, b := range spec.Brokers {
		if dirs := spec.LogDirs(b.Machine); !slices.Equal(dirs, spec.Layout.DataDirs()) {
			if all == nil {
				all = map[string][]string{}
			}
			all[b.Machine] = dirs
		}
	}
	return all
}

// recoveredOverrides converts the overrides of individual machines to entries of the stack file.
func recoveredOverrides(each []kafka.Override) (all []config.Override) {
	for _, o := range kafka.GroupOverrides(each) {
		var entry config.Override
		carry.Copy(&entry, o)
		all = append(all, entry)
	}
	return all
}
