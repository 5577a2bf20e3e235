package draft

import (
	"cmp"
	"fmt"
	"strings"

	"weir/provision/kafka"
)

// machines writes a list of machine names on one line.
func (l *lines) machines(key string, names []string) error {
	var quoted []string
	for _, name := range names {
		text, err := scalar(name)
		if err != nil {
			return err
		}
		quoted = append(quoted, text)
	}
	if len(names) > 0 {
		fmt.Fprintf(l, "      %s: [%s]\n", key, strings.Join(quoted, ", "))
	}
	return nil
}

// overrides writes the settings in which some brokers differ from the others.
func (l *lines) overrides(all []kafka.Override) error {
	if len(all) > 0 {
		l.WriteString("      # Brokers whose settings differ from those above.\n      overrides:\n")
	}
	for _, o := range all {
		var entry lines
		err := cmp.Or(entry.machines("machines", o.Machines), entry.text("heap", o.Heap), entry.text("jvmOptions", o.JVMOptions))
		if len(o.DataDirs) > 0 {
			err = cmp.Or(err, entry.list("dataDirs", o.DataDirs))
		}
		if err := cmp.Or(err, entry.settingsIn("      config:\n", o.Config)); err != nil {
			return err
		}
		indent := "        - "
		for line := range strings.Lines(entry.String()) {
			l.WriteString(indent + strings.TrimPrefix(line, "      "))
			indent = "          "
		}
	}
	return nil
}
